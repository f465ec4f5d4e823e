package salvage

import (
	"bytes"
	"slices"

	"odradek/core/batch"
	"odradek/core/kafka"
)

// Positions in a batch. The CRC covers everything from bodyAt on.
const lengthAt, bodyAt = 8, 21

// Range is what is known about the offsets of a corrupt range.
type Range struct {
	// IsComplete is set if the other replica has returned all its batches of the range.
	IsComplete bool
	// FirstEpoch and LastEpoch are the leader epochs of its first and last offset.
	FirstEpoch, LastEpoch kafka.LeaderEpoch
}

// mayLack reports whether a batch of an epoch may be missing from the other replica's copies.
func (r Range) mayLack(epoch kafka.LeaderEpoch) bool {
	return !r.IsComplete && r.FirstEpoch <= epoch && epoch <= r.LastEpoch
}

// Identify returns intact versions of the batches in stored, a corrupt range of a log, or nil if it
// cannot identify them all. copies are another replica's batches in offset order, and may have
// missing or extra batches. Equal offsets and sizes are therefore not enough: the intact part of
// stored must identify each batch.
//
// A producer's retry can store the same batch twice, and only the base offset and the leader epoch
// tell the two apart. A result that corrects those fields is therefore certain only if no other
// copy fits as well, and none that would fit can be missing.
func Identify(stored []byte, copies []batch.Batch, r Range) (found []batch.Batch, isCertain bool) {
	found = firstMatch(stored, copies)
	rest := batch.Batch(stored)
	for _, b := range found {
		if b.BaseOffset() != rest.BaseOffset() || b.LeaderEpoch() != rest.LeaderEpoch() {
			others := slices.DeleteFunc(slices.Clone(copies),
				func(c batch.Batch) bool { return c.BaseOffset() == b.BaseOffset() })
			if r.mayLack(rest.LeaderEpoch()) || firstMatch(stored, others) != nil {
				return found, false
			}
		}
		rest = rest[len(b):]
	}
	return found, found != nil
}

// firstMatch is like Identify, but takes the first copy that fits.
func firstMatch(stored []byte, copies []batch.Batch) (found []batch.Batch) {
	rest := stored
	for _, b := range copies {
		if len(b) <= len(rest) && resembles(rest[:len(b)], b) {
			found, rest = append(found, b), rest[len(b):]
		}
	}
	if len(rest) > 0 {
		return nil
	}
	return found
}

// resembles reports whether stored is a corrupt version of a batch of the same size.
func resembles(stored, b batch.Batch) bool {
	if stored.BaseOffset() != b.BaseOffset() {
		return hasSimilarOffset(stored, b) && bytes.Equal(stored[lengthAt:], b[lengthAt:])
	}
	return stored.CRC() == b.CRC() || bytes.Equal(stored[bodyAt:], b[bodyAt:])
}

// hasSimilarOffset reports whether the base offsets of two batches differ in at most one byte.
func hasSimilarOffset(a, b batch.Batch) bool {
	wrong := 0
	for i := range lengthAt {
		if a[i] != b[i] {
			wrong++
		}
	}
	return wrong <= 1
}
