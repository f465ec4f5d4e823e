package state

import (
	"bytes"
	"errors"
	"fmt"
)

// copyEvidence is how many displaced records in a row show that a topic is a copy.
const copyEvidence = 3

// sequence follows the seq field of Redpanda's keys. A Redpanda node sets it to the offset at which
// it expects the record. If the record lands later, it has lost a race and does not count.
//
// In a copy of the topic the offsets differ, and that rule would discard everything. There a record
// counts if its seq is above all earlier ones. A topic is a copy if a record precedes its seq, or
// if several records in a row follow theirs although no earlier record has claimed it. One such
// record proves nothing, because compaction may have removed the winner of its race.
type sequence struct {
	next           int64       // above the seq of every record that counts
	held           []sequenced // they count if the topic turns out to be a copy
	copied         bool
	copiedRecorded bool // a record states it, because compaction can remove the evidence
}

type sequenced struct {
	key
	seq int64
	Record
}

func (s *State) applySequenced(r sequenced) error {
	q := &s.foreign.sequence
	if r.Type == keySchema && (r.seq != r.Offset || r.seq < q.next) {
		// Decoding reserves the ID. If the record does count, applying it removes the conflict.
		if e, err := s.decodeEntry(r.key, r.Value); err == nil {
			s.foreign.conflicts.set(r.key.String(), conflict{r.key, e.id})
		}
	}
	switch {
	case r.seq < q.next:
	case q.copied || r.seq == r.Offset:
		q.next, q.held = r.seq+1, nil
		return s.apply(r.key, r.Value)
	case len(q.held) > 0 && r.seq <= q.held[len(q.held)-1].seq:
	default:
		r.Key, r.Value = nil, bytes.Clone(r.Value)
		if q.held = append(q.held, r); r.seq > r.Offset || len(q.held) == copyEvidence {
			return s.acceptCopy()
		}
		return fmt.Errorf("its seq is %d, so it counts only if later records show that the topic is "+
			"a copy with other offsets", r.seq)
	}
	return fmt.Errorf("its seq is %d, so it lost a race between Redpanda's nodes", r.seq)
}

func (s *State) acceptCopy() (err error) {
	q := &s.foreign.sequence
	held := q.held
	q.copied, q.held = true, nil
	for _, r := range held {
		q.next = r.seq + 1
		err = errors.Join(err, s.apply(r.key, r.Value))
	}
	return err
}
