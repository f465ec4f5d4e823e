package stage

import (
	"fmt"
	"slices"

	"odradek/lab/scenario"
)

// messageFilter selects messages. An empty direction and a zero id match all.
type messageFilter struct {
	kind, direction string
	from, to        Selection
	id              int
}

var raftKinds = []string{
	scenario.RaftFetch, "vote", "begin-quorum-epoch", "end-quorum-epoch", "fetch-snapshot",
}

func (t *Traffic) newFilter(s *scenario.Statement) (f *messageFilter, err error) {
	f = &messageFilter{kind: s.Get("kind"), direction: s.Get("direction")}
	if f.from, err = t.selectEnd(s, "from"); err != nil {
		return nil, err
	}
	if f.to, err = t.selectEnd(s, "to"); err != nil {
		return nil, err
	}
	if !s.Has("id") {
		return f, nil
	}
	f.id = s.Int("id")
	messages := t.list()
	i := slices.IndexFunc(messages, f.matches)
	if i < 0 {
		return nil, fmt.Errorf("message %d is not in flight; see show messages", f.id)
	}
	if first := blocker(messages[:i], messages[i]); first != 0 && s.Name == "step" {
		return nil, fmt.Errorf("message %d cannot overtake message %d on its connection", f.id, first)
	}
	return f, nil
}

func (t *Traffic) selectEnd(s *scenario.Statement, field string) (Selection, error) {
	if !s.Has(field) {
		return t.stage.Select("all")
	}
	return t.stage.Select(s.List(field)...)
}

func (f *messageFilter) matches(m *message) bool {
	return (f.id == 0 || f.id == m.id) && f.includes(m.kind(), m.direction()) &&
		f.from(m.From) && f.to(m.To)
}

func (f *messageFilter) includes(kind, direction string) bool {
	if f.direction != "" && f.direction != direction {
		return false
	}
	isRaft := f.kind == scenario.RaftMessage && slices.Contains(raftKinds, kind)
	return f.kind == scenario.AnyMessage || f.kind == kind || isRaft
}

// covers reports whether f matches every message between the machines that other matches.
func (f *messageFilter) covers(other *messageFilter, machines []*Machine) bool {
	for _, m := range machines {
		if (other.from(m) && !f.from(m)) || (other.to(m) && !f.to(m)) {
			return false
		}
	}
	return f.includes(other.kind, other.direction)
}
