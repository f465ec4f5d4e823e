package salvage

import (
	"bytes"

	"odradek/core/batch"
)

// Positions in a batch. The CRC covers everything from bodyAt on.
const lengthAt, bodyAt = 8, 21

// Identify returns intact versions of the batches in stored, a corrupt range of a log, or nil if it
// cannot identify them all. copies are another replica's batches in offset order, and may have
// missing or extra batches. Equal offsets and sizes are therefore not enough: the intact part of
// stored must identify each batch.
//
// A producer's retry can store the same batch twice, and only the base offset and the leader epoch
// tell the two apart. A result that corrects those fields is therefore not certain, and needs other
// evidence, such as the log's digests.
func Identify(stored []byte, copies []batch.Batch) (found []batch.Batch, isCertain bool) {
	rest := batch.Batch(stored)
	isCertain = true
	for _, b := range copies {
		if len(b) > len(rest) || !resembles(rest[:len(b)], b) {
			continue
		}
		if b.BaseOffset() != rest.BaseOffset() || b.LeaderEpoch() != rest.LeaderEpoch() {
			isCertain = false
		}
		found = append(found, b)
		rest = rest[len(b):]
	}
	if len(rest) > 0 {
		return nil, false
	}
	return found, isCertain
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
