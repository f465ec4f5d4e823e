package index

import (
	"odradek/core/assert"
	"odradek/core/kafka"
)

const (
	// tailFirst is how many marks a tail begins with, tailMax how many it grows
	// to while what is not yet flushed needs them. Both are powers of two.
	tailFirst = 16
	tailMax   = 1024
)

// Boundary is the start of a batch.
type Boundary struct {
	Base     kafka.Offset
	Position int64
}

// Tail remembers where the last batches of the active segment begin, so that
// those who read what was just written need no index and no file. It is a ring.
// Invariant: its batches have no gaps between them, so each ends where the next begins.
type Tail struct {
	ring  []Boundary
	first int
	count int
}

// At returns the start of batch i, where 0 is the oldest.
func (r *Tail) At(i int) Boundary { return r.ring[(r.first+i)&(len(r.ring)-1)] }

// Clear forgets everything: the next batch does not follow the last one in the same file.
func (r *Tail) Clear() { r.first, r.count = 0, 0 }

// Add remembers a batch. Marks below needed may be forgotten, the others only
// when there are tailMax of them.
func (r *Tail) Add(m Boundary, needed kafka.Offset) {
	assert.That(r.count == 0 || r.At(r.count-1).Base < m.Base, "tail entries are in offset order")
	if r.count == len(r.ring) {
		if len(r.ring) == 0 || len(r.ring) < tailMax && r.At(1).Base > needed {
			r.grow()
		} else {
			r.first = (r.first + 1) & (len(r.ring) - 1)
			r.count--
		}
	}
	r.ring[(r.first+r.count)&(len(r.ring)-1)] = m
	r.count++
}

func (r *Tail) grow() {
	grown := make([]Boundary, max(tailFirst, 2*len(r.ring)))
	for i := range r.count {
		grown[i] = r.At(i)
	}
	r.ring, r.first = grown, 0
}

// Find returns the number of the batch that holds offset, -1 if it is not among
// those remembered.
func (r *Tail) Find(offset kafka.Offset) int {
	low, high := -1, r.count-1
	for low < high {
		middle := (low + high + 1) / 2
		if r.At(middle).Base <= offset {
			low = middle
		} else {
			high = middle - 1
		}
	}
	return low
}

// Boundary returns where batch i begins, end for the one behind the last.
func (r *Tail) Boundary(i int, end Boundary) Boundary {
	if i == r.count {
		return end
	}
	return r.At(i)
}

// Floor returns the number of the last boundary that is neither above limit nor
// above upTo, -1 if that is not among those remembered.
func (r *Tail) Floor(limit int64, upTo kafka.Offset, end Boundary) int {
	low, high := -1, r.count
	for low < high {
		middle := (low + high + 1) / 2
		if m := r.Boundary(middle, end); m.Position <= limit && m.Base <= upTo {
			low = middle
		} else {
			high = middle - 1
		}
	}
	return low
}
