package simulation

import (
	"bytes"
	"errors"
	"maps"
	"slices"
	"strings"

	"odradek/client/gateway"
	"odradek/schema"
	"odradek/schema/registry/state"
)

type schemaID struct {
	context string
	id      int
}

// observe checks an ID that a response or a committed record has. An ID keeps its schema for the
// whole run, whatever happens to the topic.
func (r *run) observe(subject string, id int, text string) {
	context, _ := schema.SplitSubject(subject)
	key := schemaID{context, id}
	if earlier, known := r.meanings[key]; known && earlier != text {
		r.fail(ruleID, "ID %d of context %q was %s, and is now %s", id, context, earlier, text)
	}
	r.meanings[key], r.highest[context] = text, max(r.highest[context], id)
}

// replayCommits returns every state that the main topic has had, in order.
func (r *run) replayCommits() (history []string) {
	m, current := newModel(), r.inheritedIn
	for _, record := range r.inherited {
		m.apply(r, record)
	}
	history = append(history, m.String())
	misnamed := false // current is the ID of the previous topic
	for _, c := range r.bed.Committed() {
		d, ok := c.Note.(*decision)
		if !ok {
			continue // maintenance
		}
		records := c.Records[gateway.TopicPartition{Topic: topic}]
		// Loading an empty topic needs no fetch, so a stale broker can give it its predecessor's ID.
		// The offset of the first record shows that it is a new one.
		restarts := records[0].Offset == 0 && history[len(history)-1] != ""
		if restarts || (d.topic != current && !misnamed) {
			m = newModel()
			history = append(history, m.String())
		}
		misnamed = restarts && d.topic == current
		current = d.topic
		if want := history[len(history)-1]; d.content != want {
			r.fail(ruleChecked, "%s decided on\n%sinstead of\n%s", c.Process.Name, d.content, want)
		}
		r.replayCommit(m, d, records)
		d.position = len(history)
		history = append(history, m.String())
	}
	return history
}

// replayCommit applies a transaction, and checks each request's effect after its last record.
func (r *run) replayCommit(m *model, d *decision, records []gateway.Record) {
	pending := d.changes
	for _, record := range records {
		m.apply(r, record)
		if len(pending) == 0 || !bytes.Equal(record.Key, pending[0].last.Key) ||
			!bytes.Equal(record.Value, pending[0].last.Value) {
			continue
		}
		q := pending[0].request
		if q.commits++; q.commits == 1 && !q.tookEffect(m) {
			r.fail(ruleOnce, "a %s request for %s has left\n%s", q.name, q.subject, m)
		}
		pending = pending[1:]
	}
}

func (r *run) checkOutcome(q *request) {
	want := 0
	switch {
	case !q.returned || errors.Is(q.Err, schema.ErrUnavailable) &&
		strings.Contains(q.Err.Error(), "may have taken effect"):
		want = min(q.commits, 1)
	case q.Err == nil && q.changes:
		want = 1
	}
	if q.commits != want {
		r.fail(ruleOnce, "a %s request returned %v, and was committed %d times",
			q.name, q.Err, q.commits)
	}
}

// checkRead requires a committed state that is not older than the writes that preceded the read.
func (r *run) checkRead(history []string, read read) {
	position := 0
	for _, d := range read.after {
		position = max(position, d.position)
	}
	switch {
	case !slices.Contains(history, read.content):
		r.fail(ruleRead, "%s has read a state that was never committed:\n%s", read.by, read.content)
	case !slices.Contains(history[position:], read.content):
		r.fail(ruleFresh, "%s lacks an acknowledged write:\n%s", read.by, read.content)
	}
}

// reload loads what compaction has left of a topic, which must have every context's highest ID.
func (r *run) reload(name string) *state.State {
	p := gateway.TopicPartition{Topic: name}
	s, records := state.New(state.Options{}), r.bed.Reread(p)
	for _, record := range records {
		err := s.Apply(state.Record{Key: record.Key, Value: record.Value, Offset: record.Offset})
		if err != nil {
			r.fail(ruleReplay, "the record at offset %d of %s is skipped: %v", record.Offset, name, err)
		}
	}
	for _, context := range slices.Sorted(maps.Keys(r.highest)) {
		if got, want := s.HighestID(context), r.highest[context]; got < want {
			r.fail(ruleID, "the highest ID of context %q in %s is %d, not %d", context, name, got, want)
		}
	}
	for _, old := range r.bed.Records(p) {
		if bytes.Contains(old.Key, []byte(`"SCHEMA"`)) && !slices.ContainsFunc(records,
			func(kept gateway.Record) bool { return kept.Offset == old.Offset }) {
			if r.reached["compacted.schema"]++; old.Value == nil {
				r.reached["compacted.tombstone"]++
			}
		}
	}
	return s
}

// Write checks a warning or an error in an instance's log.
func (s *server) Write(line []byte) (int, error) {
	switch text := string(line); {
	case strings.Contains(text, "loading the schemas again"):
		s.reached["reload"]++
	case strings.Contains(text, "has lost schemas") && s.deleted:
		s.reached[lossLogged]++
	case strings.Contains(text, "has fewer schemas"): // a reload can follow a permanent deletion
	default:
		_, message, _ := strings.Cut(text, "msg=")
		s.fail(ruleLog, "%s has logged %s", s.process.Name, message)
	}
	return len(line), nil
}
