package log

import (
	"errors"
	"slices"

	"odradek/core/batch"
	"odradek/core/log/internal/batchfile"
	"odradek/core/log/internal/digest"
	"odradek/core/task"
)

// errDigestsDropped means that a repair can continue once the log's State is durable.
var errDigestsDropped = errors.New("the digests of the corrupt range were dropped")

// patch describes the copies that a repair would write to one span.
type patch struct {
	span span
	digest.Range
	sum digest.Sum
}

// patchesOf divides the copies of a corrupt range, which have its length, among the spans.
func patchesOf(c *Corruption, copies []batch.Batch) (all []patch) {
	s, at := c.Segment(), c.Position
	for _, b := range copies {
		if len(all) == 0 || at >= all[len(all)-1].span.to.Position {
			all = append(all, patch{span: spanAt(s.Base, &s.Spans, at), From: at})
		}
		last := &all[len(all)-1]
		last.sum += digest.Of(at, batchfile.ReadHeader(b)).Sum
		at += int64(len(b))
		last.End = at
	}
	return all
}

// checkCopies rejects copies that fill a span, or cross its end, and differ from its digest. If
// they replace only a part, the rest of the span may be at fault, and the next comparison decides.
//
// Each replica compacts on its own, so a copy from a compacted log may differ and yet be right. The
// digests are then dropped.
func (l *Log) checkCopies(c *Corruption, copies []batch.Batch) error {
	differs := func(p patch) bool {
		fills := p.Range == p.span.positions()
		return p.span.IsKnown() && (p.End > p.span.to.Position || (fills && p.sum != p.span.Sum))
	}
	if !slices.ContainsFunc(patchesOf(c, copies), differs) {
		return nil
	}
	s := c.Segment()
	if !l.config.Compact && l.compaction.firstDirty <= s.Base {
		return ErrDifferentCopy
	}
	s.Spans.Discard(digest.Range{From: c.Position, End: c.Position + c.Length})
	l.integrity.digestsDropped = true
	return nil
}

// Confirms reports whether the digests prove that copies are the batches of a corrupt range. That
// holds even if their source cannot vouch for them, as a backup of a log with gaps cannot.
func (l *Log) Confirms(t *task.Task, c *Corruption, copies []batch.Batch) (matches bool) {
	var length int64
	for _, b := range copies {
		length += int64(len(b))
	}
	if length != c.Length || !slices.Contains(l.Corruptions(), c) {
		return false
	}
	patches := patchesOf(c, copies)
	v := verifier{log: l, task: t}
	err := v.with(c.Segment(), func() error {
		for _, p := range patches {
			if err := v.compareWith(p); err != nil {
				return err
			}
		}
		return nil
	})
	return err == nil
}

// compareWith fails unless a span would match its digest after a patch.
func (v *verifier) compareWith(p patch) error {
	if !p.span.IsKnown() {
		return errForeign
	}
	before, err := v.sum(digest.Range{From: p.span.from.Position, End: p.From})
	if err != nil {
		return err
	}
	after, err := v.sum(digest.Range{From: p.End, End: p.span.to.Position})
	if err == nil && before+p.sum+after != p.span.Sum {
		return errForeign
	}
	return err
}
