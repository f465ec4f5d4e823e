package sharepartition

import (
	"slices"

	"odradek/core/assert"
	"odradek/core/kafka"
)

// Write is an update of the stored state.
type Write struct {
	Start kafka.Offset
	// Finished is the number of finished offsets from Start on.
	Finished int64
	// Ranges are the changes from Start on, in ascending order.
	Ranges []Range
}

// Dirty reports whether there are changes that are not yet part of any write, or a write was
// requested.
func (p *Partition) Dirty() bool { return p.dirty || p.requested }

// RequestWrite makes the partition dirty until the next BeginWrite, even if nothing has changed.
func (p *Partition) RequestWrite() { p.requested = true }

// BeginWrite returns a write with all changes since the previous one. The caller must either retry
// it until it succeeds and then call EndWrite, or discard the partition. The result is valid until
// EndWrite.
func (p *Partition) BeginWrite() *Write {
	assert.That(!p.writing, "one state write is in flight at a time")
	p.writing, p.dirty, p.requested = true, false, false
	w := &p.write
	*w = Write{Start: p.start, Finished: p.counts.Finished, Ranges: w.Ranges[:0]}
	for i := range p.spans {
		s := &p.spans[i]
		if s.First == w.Start && s.State.final() {
			w.Start, w.Finished = s.End, w.Finished-s.Len()
		} else if s.durability == dirty {
			w.Ranges = append(w.Ranges, s.Range)
		}
		if s.durability == dirty {
			s.durability = inWrite
		}
	}
	return w
}

// EndWrite records that the write is durable, and advances the start offset.
func (p *Partition) EndWrite() {
	assert.That(p.writing, "a state write is in flight")
	p.writing, p.start = false, p.write.Start
	if n := len(p.write.Ranges); n > 0 {
		p.storedEnd = max(p.storedEnd, p.write.Ranges[n-1].End)
	}
	p.spans = slices.Delete(p.spans, 0, p.find(p.start))
	for i := range p.spans {
		if s := &p.spans[i]; s.durability == inWrite {
			s.durability = clean
		}
	}
	p.commit()
}

// Matches reports whether a state read from the share coordinator has the start and end offsets
// that this partition has stored. No write may be in flight. The check detects that the group was
// deleted and recreated, even if its state epoch is the same as before.
func (p *Partition) Matches(start kafka.Offset, stored []Range) bool {
	end := start
	for _, r := range stored {
		end = max(end, r.End)
	}
	return start == p.start && end == max(p.start, p.storedEnd)
}
