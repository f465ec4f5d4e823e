package shadowlog

import (
	"bytes"

	"odradek/core/assert"
	"odradek/core/batch"
	"odradek/core/coordinator"
	"odradek/core/kafka"
)

// Reloadable is a state machine that can compare itself with one that is loaded from its log.
type Reloadable interface {
	// VerifyReload passes a new, private machine to replay, and asserts that it then responds like the
	// receiver. It is called between steps, and has no effect on the receiver or its environment.
	VerifyReload(m coordinator.Moment, replay func(coordinator.Machine))
}

// Log is a sequence of records and transaction markers. The zero value is empty.
type Log struct {
	entries []entry
	bytes   int
}

type entry struct {
	key, value []byte
	// producer is kafka.NoProducerID outside a transaction.
	producer          kafka.ProducerID
	marker, committed bool
}

// Len returns the number of records and markers.
func (l *Log) Len() int { return len(l.entries) }

// Bytes returns the size of the keys and values.
func (l *Log) Bytes() int { return l.bytes }

// Write appends the records of a decision.
func (l *Log) Write(d coordinator.Decision) {
	producer := kafka.NoProducerID
	if d.Producer != nil {
		producer = d.Producer.ID
	}
	for _, r := range d.Records {
		l.add(entry{key: r.AppendKey(nil), value: r.AppendValue(nil), producer: producer})
	}
}

// WriteBatch appends a copy of the contents of a valid batch.
func (l *Log) WriteBatch(b batch.Batch) {
	if b.IsControl() {
		if _, kind, ok := batch.ReadEnd(b); ok {
			l.End(b.ProducerID(), kind == batch.Commit)
		}
		return
	}
	producer := kafka.NoProducerID
	if b.IsTransactional() {
		producer = b.ProducerID()
	}
	records := b.Records(batch.Limits{})
	for records.Next() {
		r := records.Record()
		l.add(entry{key: bytes.Clone(r.Key), value: bytes.Clone(r.Value), producer: producer})
	}
	assert.That(records.Err() == nil, "a coordinator's batch can be read")
}

// End appends a transaction marker.
func (l *Log) End(producer kafka.ProducerID, committed bool) {
	l.add(entry{producer: producer, marker: true, committed: committed})
}

func (l *Log) add(e entry) {
	l.entries = append(l.entries, e)
	l.bytes += len(e.key) + len(e.value)
}

// Replay applies the log to an empty machine. The caller then calls its Loaded method.
func (l *Log) Replay(machine coordinator.Machine) {
	transactional, _ := machine.(coordinator.Transactional)
	for _, e := range l.entries {
		if e.marker {
			if transactional != nil {
				transactional.ApplyEnd(e.producer, e.committed)
			}
			continue
		}
		r, err := machine.Parse(e.key, e.value)
		assert.That(err == nil, "a coordinator can parse its own records")
		switch {
		case r == nil:
		case transactional != nil && e.producer != kafka.NoProducerID:
			transactional.ApplyOpen(e.producer, r)
		default:
			machine.Apply(r)
		}
	}
}

// Forms is the number of forms that a compacted topic's log is checked in.
const Forms = 4

// Form returns the log as written, compacted, compacted without tombstones, or with only its older
// part compacted, for i from 0 to Forms-1.
func (l *Log) Form(i int) Log {
	switch i {
	case 0:
		return *l
	case 1:
		return l.Compacted(l.Len(), false)
	case 2:
		return l.Compacted(l.Len(), true)
	}
	return l.Compacted(l.Len()*3/4, true)
}

// Verify compares a machine with a reload from each form of its log.
func (l *Log) Verify(live Reloadable, m coordinator.Moment) {
	for i := range Forms {
		form := l.Form(i)
		live.VerifyReload(m, form.Replay)
	}
}
