package log

import (
	"bytes"
	"hash/crc32"
	"slices"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log/internal/batchfile"
	"odradek/core/log/internal/index"
	"odradek/core/log/internal/segment"
	"odradek/core/task"
)

// A lost or misdirected write can leave blocks of another segment in a file. Nothing in a batch
// names its partition, so a foreign batch passes verification if its offsets and leader epoch fit.
//
// In the middle of a file that does not matter, because foreign blocks begin within a batch, whose
// CRC fails. But every segment starts with a batch, so foreign blocks at the start of a file are a
// valid chain of batches, which breaks only where they end:
//
//	|<------ foreign blocks ------>|<------ own blocks ------
//	[ batch ][ batch ][ batch ][ ba ch ]?????[ batch ][ batch ]
//	                           ^ break
//
// Verification of a replicated log therefore looks ahead from the start of a segment. If the chain
// breaks in a way that a flipped bit does not explain, the batches before the break count as
// corrupt too, unless the offset index confirms them.
//
// If the chain does not break, the scrub can still notice that the segment lacks the batch that it
// has recorded as its newest. The whole segment then counts as corrupt.

const (
	errForeign  defect = "the first blocks may belong to another file"
	errReplaced defect = "the batch with the highest timestamp has been replaced by another"
)

// recordReplaced records all of a segment as corrupt.
func (l *Log) recordReplaced(s *segment.Segment) {
	l.record(s, &Corruption{File: s.Name, Offset: s.Base, Length: s.Size, End: s.Next,
		Cause: errReplaced})
}

// refreshNewest scans a segment for its newest batch if a repair has shown that the recorded one
// does not exist. Its timestamp then came from a corrupt header or a foreign batch, and would make
// the scrub report the intact segment as replaced. The caller holds the maintenance lock.
func refreshNewest(t *task.Task, s *segment.Segment, c *Corruption, good []batch.Batch) {
	if s.MaxTimestampOffset < c.Offset || s.MaxTimestampOffset >= c.End ||
		slices.ContainsFunc(good, func(b batch.Batch) bool {
			return b.LastOffset() == s.MaxTimestampOffset && batchfile.MaxTimestamp(b) == s.MaxTimestamp
		}) {
		return
	}
	newest, offset := kafka.NoTimestamp, s.Base
	for end := int64(0); end < s.Size; { // batches may be appended during a scan
		from := end
		end = s.Size
		if s.Scan(t, from, func(b segment.Scanned) error {
			if timestamp := batchfile.MaxTimestamp(b.Batch); timestamp > newest {
				newest, offset = timestamp, b.Batch.LastOffset()
			}
			return nil
		}) != nil {
			return // a read or the scrub reports the error
		}
	}
	s.MaxTimestamp, s.MaxTimestampOffset = newest, offset
	s.Rewrites++ // an audit that began during the scan has the old values
}

// checkStart records the start of the segment as corrupt if it may be foreign. It examines only the
// bytes of the verifier's first read.
func (v *verifier) checkStart() error {
	if !v.log.config.Replicated || v.Position > 0 || v.end.Position < batch.HeaderSize ||
		v.segment.CorruptionAt(0) != nil {
		return nil
	}
	data, err := v.bytesAt(0, batch.HeaderSize)
	if err != nil {
		return unlessDefect(err)
	}
	at := chainBreak(data, v.end.Position)
	if at == 0 {
		return nil
	}
	if confirmed, err := v.isIndexedBefore(at); confirmed || err != nil {
		return err
	}
	h, _, err := v.header(at)
	if err := unlessDefect(err); err != nil {
		return err
	}
	return v.isolateThrough(at, h, errForeign)
}

func unlessDefect(err error) error {
	if isDefect(err) {
		return nil
	}
	return err
}

// isIndexedBefore reports whether the first entry of the offset index matches an intact batch that
// starts before a position.
func (v *verifier) isIndexedBefore(position int64) (bool, error) {
	first, err := v.lookUp(func(x *index.Offsets) (int64, error) { return x.After(0) })
	if err != nil || first <= 0 || first >= position {
		return false, err
	}
	h, err := v.check(index.Boundary{Base: v.Base, Position: first})
	return err == nil && v.follows(h, first), unlessDefect(err)
}

// chainBreak returns the position at which the chain of batches in data breaks, or 0. data is the
// start of a segment of the given size.
func chainBreak(data []byte, size int64) int64 {
	for at := int64(0); at+batch.HeaderSize <= int64(len(data)); {
		rest := batch.Batch(data[at:])
		if length := checksummedSize(rest); length > 0 {
			at += length
			continue
		}
		next := at + rest.SizeInHeader()
		switch {
		case rest.Magic() != batch.MagicV2 || next < at+batch.HeaderSize || next > size:
			return at
		case next+batch.HeaderSize > int64(len(data)):
			return 0 // the chain reaches the end of data
		case bytes.Count(data[next:][:batch.HeaderSize], []byte{0}) == batch.HeaderSize:
			return 0 // blocks were zeroed, starting within this batch
		case batch.Batch(data[next:]).Magic() != batch.MagicV2:
			return at
		}
		at = next // the damage is confined to one batch
	}
	return 0
}

// checksummedSize returns the size of the batch at the start of data, if its CRC matches with the
// stored length or with one bit of the length flipped. Otherwise it returns 0.
func checksummedSize(data batch.Batch) int64 {
	length := uint32(data.SizeInHeader() - batch.PrefixSize)
	for bit := range 33 {
		size := batch.PrefixSize + int64(length^uint32(uint64(1)<<bit>>1))
		if size >= batch.HeaderSize && size <= int64(len(data)) && data.CRC() ==
			crc32.Checksum(data[checksummedFrom:size], crc32.MakeTable(crc32.Castagnoli)) {
			return size
		}
	}
	return 0
}

// followsForeign reports whether a corrupt range starts with the header of another batch than the
// peer's, in the middle of a block. That block came from a log with batches of the same size, so
// the batches before the range are foreign too, and overwriting the range would not repair the log.
func followsForeign(c *Corruption, stored, good batch.Batch) bool {
	if c.Position%env.BlockSize == 0 || len(stored) < batch.HeaderSize ||
		stored.Magic() != batch.MagicV2 || stored.BaseOffset() != good.BaseOffset() {
		return false
	}
	wrongBytes := 0
	for difference := stored.CRC() ^ good.CRC(); difference != 0; difference >>= 8 {
		if byte(difference) != 0 {
			wrongBytes++
		}
	}
	return wrongBytes > 1 && stored.CRC() != 0
}
