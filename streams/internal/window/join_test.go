package window

import (
	"bytes"
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"odradek/dev/testkit/suite"
)

// pairer is a Joiner for values whose first byte identifies the record.
type pairer struct {
	id        byte     // ID of the current record
	partners  []string // partners of the current record
	unmatched string
}

func (p *pairer) Matched(_ Side, other []byte, time int64) {
	p.partners = append(p.partners, fmt.Sprintf("%c@%d", other[0], time))
}

func (p *pairer) Unmatched(Side) { p.unmatched += string(p.id) }

func (p *pairer) Closed(_ Side, _, value []byte, _ int64) {
	p.unmatched += string(value[:1])
}

type joinInput struct {
	id      byte
	side    Side
	key     string
	time    int64
	matched bool // found a partner before being emitted as unmatched
}

// joinModel is a nested-loop join.
type joinModel struct {
	JoinSpec
	inputs []*joinInput // sorted by time
	newest [2]int64
}

func (m *joinModel) add(in *joinInput, emitted []byte) (partners []string) {
	for _, other := range m.inputs {
		near := other.time-in.time <= m.Reach[in.side] && in.time-other.time <= m.Reach[other.side]
		age := m.newest[other.side] - other.time
		retained := age <= m.Reach[other.side]+m.Grace || age < m.size()+m.Grace
		if other.side != in.side && other.key == in.key && near && retained {
			partners = append(partners, fmt.Sprintf("%c@%d", other.id, max(in.time, other.time)))
			in.matched = true
			other.matched = other.matched || !slices.Contains(emitted, other.id)
		}
	}
	m.newest[in.side] = max(m.newest[in.side], in.time)
	m.inputs = append(m.inputs, in)
	slices.SortStableFunc(m.inputs, func(a, b *joinInput) int { return int(a.time - b.time) })
	return partners
}

// unmatched returns the outer records without a partner whose windows end before time.
func (m *joinModel) unmatched(time int64) (ids string) {
	for _, in := range m.inputs {
		if m.Outer[in.side] && !in.matched && in.time+m.Reach[in.side] < time {
			ids += string(in.id)
		}
	}
	return sorted(ids)
}

func TestJoinMatchesModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		millis := rapid.Int64Range(0, 20)
		m := &joinModel{JoinSpec: JoinSpec{
			Reach: [2]int64{millis.Draw(t, "before"), millis.Draw(t, "after")},
			Outer: rapid.SampledFrom([][2]bool{{}, {Left: true}, {true, true}}).Draw(t, "outer"),
			Grace: millis.Draw(t, "grace"),
		}}
		d, p, observed := newLoggedStore(), &pairer{}, int64(0)
		j := NewJoin(m.JoinSpec, d.Store, p)
		for id := byte('0'); id < 'z'; id++ {
			in := &joinInput{id: id, side: Side(rapid.IntRange(0, 1).Draw(t, "side"))}
			in.key, in.time = drawRecord(t, observed)
			size := rapid.SampledFrom([]int{1, 200, 2 * chunkBytesMax}).Draw(t, "size")
			d.Savepoint()
			*p = pairer{id: id, unmatched: p.unmatched}
			saved := *p
			_, err := j.Process(in.side, []byte(in.key), bytes.Repeat([]byte{id}, size), in.time)
			suite.NoError(t, err)
			switch rapid.IntRange(0, 12).Draw(t, "action") {
			case 4:
				d.restore(t)
				j = NewJoin(m.JoinSpec, d.Store, p)
			case 5:
				d.Rollback()
				*p = saved
				continue
			}
			observed = max(observed, in.time)
			equal(t, "partners", m.add(in, []byte(p.unmatched)), p.partners)
			early := bytes.Trim([]byte(p.unmatched), m.unmatched(observed-m.Grace))
			equal(t, "emitted too early", "", string(early))
		}
		suite.NoError(t, j.Advance(observed))
		overdue := bytes.Trim([]byte(m.unmatched(observed-m.Grace)), p.unmatched)
		equal(t, "not emitted on idle input", "", string(overdue))
		suite.NoError(t, j.Advance(farFuture))
		equal(t, "unmatched", m.unmatched(farFuture), sorted(p.unmatched))
		d.restore(t)
		equal(t, "entries after expiry", 2, d.entries())
	})
}
