package log

import (
	"errors"
	"slices"

	"odradek/core/assert"
	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/internal/fileio"
	"odradek/core/kafka"
	"odradek/core/log/internal/batchfile"
	"odradek/core/log/internal/digest"
	"odradek/core/log/internal/index"
	"odradek/core/log/internal/segment"
	"odradek/core/task"
)

// A lost or misdirected write can leave blocks of another segment in a file. Their batches are
// foreign: each may be valid, with fitting offsets and leader epoch. Only the segment's digests
// (package digest) expose them. A digest covers a span of up to several megabytes, so only readers
// that go through whole spans compare it. A consumer's read does not; see ReadChecked.
//
// A span also differs from its digest if one header is corrupt, and the batches around that must
// stay readable. Invalid batches are therefore repaired first. A span that differs although all of
// its batches are valid is corrupt as a whole.
//
// A log without digests gets them from the scan at startup or from the next scrub, and so accepts
// the foreign batches that it has by then. The digests of a discarded State are no evidence,
// because Apache Kafka may have replaced batches by others of the same size.
//
// foreign_repair.go compares a repair with the digests.

const (
	errForeign defect = "the batches are not the ones that were written"
	// comparisonsMax is the number of sequential readers for which a log remembers a comparison.
	comparisonsMax = 4
)

// span is a digest.Span with both of its boundaries.
type span struct {
	from, to index.Boundary
	digest.Digest
}

func (sp span) positions() digest.Range {
	return digest.Range{From: sp.from.Position, End: sp.to.Position}
}

// spanAt returns the span that contains a position, given a segment's base offset and spans.
func spanAt(base kafka.Offset, spans *digest.Spans, position int64) span {
	i := spans.Find(position)
	own := spans.At(i)
	found := span{from: index.Boundary{Base: base},
		to: index.Boundary{Base: own.Next, Position: own.End}, Digest: own.Digest}
	if i > 0 {
		previous := spans.At(i - 1)
		found.from = index.Boundary{Base: previous.Next, Position: previous.End}
	}
	return found
}

// comparison records that a span was compared, so that a reader which needs several reads for it
// compares it once. It is valid while the segment's Rewrites equals rewrites.
type comparison struct {
	segment  *segment.Segment
	rewrites int
	// Range and sum describe the span at that time. It may have grown since.
	digest.Range
	sum digest.Sum
}

// compareDigests compares the spans that overlap a range, for a caller that reads it without
// Verify. It returns a corrupt range in those spans, or a read error. It skips a segment that is
// being truncated or is no longer part of the log.
func (l *Log) compareDigests(t *task.Task, s *segment.Segment, r digest.Range) error {
	r.End = min(r.End, s.Size)
	if r.From >= r.End || !l.isValid(l.cursorAt(s)) {
		return nil
	}
	compared := digest.Range{From: spanAt(s.Base, &s.Spans, r.From).from.Position, End: r.From}
	v := verifier{log: l, task: t}
	err := v.with(s, func() (err error) {
		for err == nil && compared.End < r.End {
			compared.End, err = v.compareAt(compared.End)
		}
		return err
	})
	if errors.Is(err, ErrInterrupted) {
		return l.compareDigests(t, s, r)
	}
	for _, c := range s.CorruptionsWithin(compared) {
		if c.End > l.LocalStartOffset() {
			return c
		}
	}
	return err
}

// compareAt compares the span that contains a reader's position with its digest, and records the
// corrupt ranges if they differ. It returns the position after the span.
func (v *verifier) compareAt(position int64) (end int64, _ error) {
	sp := spanAt(v.segment.Base, &v.spans, position)
	earlier := v.earlierComparison(sp, position)
	if !sp.IsKnown() || earlier.End == sp.to.Position {
		return sp.to.Position, nil
	}
	var sum digest.Sum
	err := fileio.Reread(func() (err error) {
		sum, err = v.within(sp).sum(digest.Range{From: earlier.End, End: sp.to.Position})
		return err
	})
	switch {
	case errors.Is(err, env.ErrIO) && position > sp.from.Position:
		err = nil // a bad sector must not stop a reader that starts after it
	case isDefect(err), err == nil && earlier.sum+sum != sp.Sum:
		err = v.within(sp).recordMismatch(sp)
	}
	if err != nil {
		return position, err
	}
	v.log.remember(comparison{v.segment, earlier.rewrites, sp.positions(), sp.Sum})
	return sp.to.Position, nil
}

// earlierComparison returns the part of a span that a reader at a position need not compare, which
// may be empty. A reader that enters a span compares all of it, unless it only retries a read of a
// corrupt segment.
func (v *verifier) earlierComparison(sp span, position int64) comparison {
	s, from := v.segment, sp.from.Position
	if position > from || s.IsCorrupt() {
		for _, c := range v.log.integrity.comparisons {
			if c.segment == s && c.rewrites == s.Rewrites && c.From == from && c.End <= sp.to.Position {
				return c
			}
		}
	}
	return comparison{segment: s, rewrites: s.Rewrites, Range: digest.Range{From: from, End: from}}
}

// remember adds a comparison. It replaces that of the same or previous span, or else the oldest.
func (l *Log) remember(c comparison) {
	all := slices.DeleteFunc(l.integrity.comparisons, func(old comparison) bool {
		return old.segment == c.segment && (old.From == c.From || old.End == c.From)
	})
	if len(all) == comparisonsMax {
		all = slices.Delete(all, 0, 1)
	}
	l.integrity.comparisons = append(all, c)
}

// within returns another verifier, which is confined to a span and compares no digests.
func (v *verifier) within(sp span) *verifier {
	inner := &verifier{cursor: v.cursor, log: v.log, task: v.task, end: sp.to}
	inner.Boundary = sp.from
	return inner
}

// sum returns the sum of the fingerprints of the batches in a range. It checks nothing but the
// lengths in their headers.
func (v *verifier) sum(r digest.Range) (sum digest.Sum, _ error) {
	for at := r.From; at < r.End; {
		if at+batch.HeaderSize > r.End {
			return 0, errLength
		}
		raw, err := v.bytesAt(at, batch.HeaderSize)
		if err != nil {
			return 0, err
		}
		h := batchfile.ReadHeader(raw[:batch.HeaderSize])
		if h.Size < batch.HeaderSize || at+h.Size > r.End {
			return 0, errLength
		}
		sum += digest.Of(at, h).Sum
		at += h.Size
	}
	return sum, nil
}

// recordMismatch records the corrupt ranges of a span that differs from its digest. The verifier
// must be confined to that span.
//
// If the span has invalid batches, its valid ones stay readable, with two exceptions. The digest
// identifies the first and the last batch, and so exposes foreign ones at either end. And an
// unreplicated log may wait long for a repair, so it also gives up those between two invalid ones,
// which is what a misdirected write leaves.
func (v *verifier) recordMismatch(sp span) error {
	var startsForeign, endsForeign bool
	v.visit = func(position int64, h batchfile.Header) {
		found := digest.Of(position, h)
		if position == sp.from.Position {
			startsForeign = found.First != sp.First
		}
		if position+h.Size == sp.to.Position {
			endsForeign = found.Last != sp.Last
		}
	}
	if err := v.advance(sp.from.Base, sp.to.Position-sp.from.Position); err != nil {
		return err
	}
	s, from, to := v.segment, sp.from, sp.to
	invalid := s.CorruptionsWithin(sp.positions())
	if n := len(invalid); n > 0 && invalid[n-1].End <= v.log.LocalStartOffset() && !endsForeign {
		var err error
		if endsForeign, err = v.differsApartFrom(sp, invalid[n-1]); err != nil {
			return err
		}
	}
	if !v.log.isValid(&v.cursor) {
		return ErrInterrupted
	}
	if len(invalid) > 0 && !startsForeign {
		from = invalid[0].Start()
	}
	if len(invalid) > 0 && !endsForeign {
		to = invalid[len(invalid)-1].After()
	}
	if len(invalid) == 0 || startsForeign || endsForeign || !v.log.config.Replicated {
		c := &Corruption{File: s.Name, Position: from.Position, Length: to.Position - from.Position,
			Offset: from.Base, End: to.Base, Cause: errForeign}
		s.Absorb(c)
		v.log.record(s, c)
	}
	corrupt := s.CorruptionsWithin(sp.positions())
	assert.That(len(corrupt) > 0, "a span that differs from its digest has a corrupt range")
	for _, c := range corrupt {
		c.SuspectFrom = min(c.SuspectFrom, sp.from.Base)
	}
	return nil
}

// differsApartFrom reports whether a span has other CRCs than its digest, and not just because of
// the header of one invalid batch. Such a batch is never repaired once it is deleted, so the span
// cannot wait for that. It returns false if a corrupt length leaves the question open.
func (v *verifier) differsApartFrom(sp span, invalid *Corruption) (bool, error) {
	if errors.Is(invalid.Cause, errForeign) {
		return false, nil // its batches explain any difference, and deleting them is the remedy
	}
	sum, err := v.sum(sp.positions())
	if err != nil || sum.Content() == sp.Sum.Content() {
		return false, unlessDefect(err)
	}
	h, err := v.header(invalid.Position)
	if err != nil {
		return false, unlessDefect(err)
	}
	sum -= digest.Of(invalid.Position, h).Sum
	h.CRC, err = v.checksum(digest.Range{From: invalid.Position, End: invalid.Position + h.Size})
	sum += digest.Of(invalid.Position, h).Sum
	return err == nil && sum.Content() != sp.Sum.Content(), unlessDefect(err)
}
