package salvage

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"reflect"
	"slices"

	"odradek/core/batch"
	"odradek/core/kafka"
)

// Positions in a batch. The CRC covers everything from bodyAt on.
const lengthAt, crcAt, bodyAt = 8, 17, 21

// Range is what is known about the offsets of a corrupt range.
type Range struct {
	// IsComplete is set if the other replica has returned all its batches of the range.
	IsComplete bool
	// HasRightOffsets is set if the stored base offsets are known to be right.
	HasRightOffsets bool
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
// tell the two apart. Those fields are therefore corrected only if no other copy fits as well, and
// none that would fit can be missing. A base offset that is known to be right settles both.
func Identify(stored []byte, copies []batch.Batch, r Range) []batch.Batch {
	found := firstMatch(stored, copies)
	rest := batch.Batch(stored)
	for _, b := range found {
		if r.HasRightOffsets {
			if b.BaseOffset() != rest.BaseOffset() {
				return nil
			}
		} else if b.BaseOffset() != rest.BaseOffset() || b.LeaderEpoch() != rest.LeaderEpoch() {
			others := slices.DeleteFunc(slices.Clone(copies),
				func(c batch.Batch) bool { return c.BaseOffset() == b.BaseOffset() })
			if r.mayLack(rest.LeaderEpoch()) || firstMatch(stored, others) != nil {
				return nil
			}
		}
		rest = rest[len(b):]
	}
	return found
}

// firstMatch is like Identify, but takes the first copy that fits.
func firstMatch(stored []byte, copies []batch.Batch) (found []batch.Batch) {
	rest := stored
	for _, b := range copies {
		if len(b) <= len(rest) && resembles(rest[:len(b)], b) {
			found, rest = append(found, b), rest[len(b):]
		}
	}
	if len(rest) == 0 {
		return found
	}
	if b := restoreCompacted(stored, copies); b != nil {
		return []batch.Batch{b}
	}
	return nil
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

// restoreCompacted restores a corrupt batch that compaction has rewritten here but not on the other
// replica. The other replica's version cannot replace the batch, because that could resurrect
// deleted keys. Instead, if only one byte is wrong, the CRC locates that byte. Every record of the
// corrected batch is then checked against the other replica's version.
func restoreCompacted(stored batch.Batch, copies []batch.Batch) batch.Batch {
	if len(stored) < batch.HeaderSize {
		return nil
	}
	for _, c := range corrections(stored) {
		fixed := slices.Clone(stored)
		fixed[c.at] ^= c.mask
		for _, b := range copies {
			isRestIntact := c.mask == 0 && b.LeaderEpoch() == stored.LeaderEpoch()
			if b.BaseOffset() != stored.BaseOffset() && (!isRestIntact || stored.RecordCount() == 0) {
				// Match a copy with a different base offset only if the rest of stored is intact and has
				// records to compare.
				continue
			}
			copy(fixed, b[:crcAt])
			binary.BigEndian.PutUint32(fixed[lengthAt:], uint32(len(fixed)-batch.PrefixSize))
			if hasSimilarOffset(stored, b) && fixed.Check() == nil && isSubset(fixed, b) {
				return fixed
			}
		}
	}
	return nil
}

// correction is the bits to flip in one byte.
type correction struct {
	at   int
	mask byte
}

// corrections lists the changes of at most one byte after which a batch matches its CRC. A CRC is
// linear, so the XOR of the stored and the computed CRC is the CRC of the error alone. Reversing
// the CRC computation byte by byte reduces that value to a single byte at the position of the
// error.
func corrections(b batch.Batch) (all []correction) {
	table := crc32.MakeTable(crc32.Castagnoli)
	difference := b.CRC() ^ crc32.Checksum(b[bodyAt:], table)
	if difference == 0 {
		return []correction{{}}
	}
	for i := range bodyAt - crcAt {
		if shift := 24 - 8*i; difference&^(0xff<<shift) == 0 {
			all = append(all, correction{crcAt + i, byte(difference >> shift)})
		}
	}
	var byTop [256]byte
	for i, entry := range table {
		byTop[entry>>24] = byte(i)
	}
	for at := len(b) - 1; at >= bodyAt; at-- {
		i := byTop[difference>>24]
		if difference = (difference^table[i])<<8 | uint32(i); difference <= 0xff {
			all = append(all, correction{at, byte(difference)})
		}
	}
	return all
}

// isSubset reports whether compacting whole could have produced part.
func isSubset(part, whole batch.Batch) bool {
	if part.LastOffset() != whole.LastOffset() || part.ProducerID() != whole.ProducerID() ||
		part.ProducerEpoch() != whole.ProducerEpoch() || part.BaseSequence() != whole.BaseSequence() ||
		part.IsTransactional() != whole.IsTransactional() || part.IsControl() != whole.IsControl() {
		return false
	}
	limits := batch.Limits{SkipAbove: batch.LargeRecordBytes}
	some, all := part.Records(limits), whole.Records(limits)
	for some.Next() {
		want, found := absolute(part, some.Record()), false
		for !found && all.Next() {
			found = reflect.DeepEqual(want, absolute(whole, all.Record()))
		}
		if !found {
			return false
		}
	}
	return some.Err() == nil
}

// absolute returns a record with its absolute timestamp in TimestampDelta. Compaction changes a
// batch's base timestamp when it sets a delete horizon.
func absolute(b batch.Batch, r batch.Record) batch.Record {
	r.TimestampDelta = int64(b.Timestamp(r))
	return r
}
