package log

import (
	"slices"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/log/internal/batchfile"
	"odradek/core/log/internal/index"
	"odradek/core/log/internal/segment"
	"odradek/core/task"
)

// Batches that an earlier release has written have no digests until the scrub has read their
// segment. Meanwhile two timestamps in the State are the only evidence of foreign batches: that of
// the first batch, and the highest one. A truncation rereads both from headers that may be corrupt,
// so a mismatch counts only together with other damage.
//
// A log without a State gets its digests from the scan at startup, and so accepts the foreign
// batches that it has by then. The digests of a discarded State are no evidence, because Apache
// Kafka may have replaced batches by others of the same size.

const errReplaced defect = "the batch with the highest timestamp has been replaced by another"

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

// checkStart records the start of a segment without digests as corrupt, if it has another first
// timestamp and a corrupt batch follows within one step.
func (v *verifier) checkStart() error {
	s := v.segment
	if !v.comparesDigests || v.Position > 0 || v.end.Position == 0 || v.spans.At(0).IsKnown() ||
		s.FirstTimestamp == kafka.NoTimestamp || s.CorruptionAt(0) != nil {
		return nil
	}
	first, err := v.header(0)
	if err != nil || first.Timestamp == s.FirstTimestamp {
		return unlessDefect(err)
	}
	for at := v.Boundary; at.Position < min(v.end.Position, verifyStepBytes); {
		h, err := v.check(at)
		if isDefect(err) {
			return v.isolateThrough(at.Position, h, errForeign)
		}
		if err != nil {
			return err
		}
		at = index.Boundary{Base: h.Next, Position: at.Position + h.Size}
	}
	return nil
}
