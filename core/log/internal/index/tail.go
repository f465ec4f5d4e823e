package index

import (
	"odradek/core/assert"
	"odradek/core/kafka"
)

const (
	// tailFirst is the initial capacity of a Tail, which grows up to tailMax to cover the unflushed
	// batches. Both constants are powers of two.
	tailFirst = 16
	tailMax   = 1024
)

// Boundary is the offset and file position at which a batch starts.
type Boundary struct {
	Base     kafka.Offset
	Position int64
}

// Tail is a ring with the boundaries of the active segment's newest batches, so that reads at the
// end of the log need no index or file access. Invariant: there is no offset gap between its
// batches.
type Tail struct {
	ring  []Boundary
	first int
	count int
}

// At returns the start of batch i, where 0 is the oldest.
func (t *Tail) At(i int) Boundary { return t.ring[(t.first+i)&(len(t.ring)-1)] }

// Clear empties the ring. Call it if the next batch will not directly follow the last one.
func (t *Tail) Clear() { t.first, t.count = 0, 0 }

// Add appends a batch boundary. needed is the lowest offset that the ring should still cover. If
// the ring is full, it evicts its oldest batch, unless that batch has offsets at or above needed:
// then the ring grows instead, up to tailMax.
func (t *Tail) Add(m Boundary, needed kafka.Offset) {
	assert.That(t.count == 0 || t.At(t.count-1).Base < m.Base, "tail entries are in offset order")
	if t.count == len(t.ring) {
		if len(t.ring) == 0 || len(t.ring) < tailMax && t.At(1).Base > needed {
			t.grow()
		} else {
			t.first = (t.first + 1) & (len(t.ring) - 1)
			t.count--
		}
	}
	t.ring[(t.first+t.count)&(len(t.ring)-1)] = m
	t.count++
}

func (t *Tail) grow() {
	grown := make([]Boundary, max(tailFirst, 2*len(t.ring)))
	for i := range t.count {
		grown[i] = t.At(i)
	}
	t.ring, t.first = grown, 0
}

// Find returns the index of the batch that contains an offset, or -1 if the offset precedes the
// ring's oldest batch.
func (t *Tail) Find(offset kafka.Offset) int {
	low, high := -1, t.count-1
	for low < high {
		middle := (low + high + 1) / 2
		if t.At(middle).Base <= offset {
			low = middle
		} else {
			high = middle - 1
		}
	}
	return low
}

// Boundary returns the start of batch i, or end if i is one past the last batch.
func (t *Tail) Boundary(i int, end Boundary) Boundary {
	if i == t.count {
		return end
	}
	return t.At(i)
}

// Floor returns the index of the last boundary with a position <= limit and an offset <= upTo, or
// -1 if the ring has none. end is the boundary after the last batch.
func (t *Tail) Floor(limit int64, upTo kafka.Offset, end Boundary) int {
	low, high := -1, t.count
	for low < high {
		middle := (low + high + 1) / 2
		if m := t.Boundary(middle, end); m.Position <= limit && m.Base <= upTo {
			low = middle
		} else {
			high = middle - 1
		}
	}
	return low
}
