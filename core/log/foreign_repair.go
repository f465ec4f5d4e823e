package log

import (
	"errors"
	"slices"

	"odradek/core/batch"
	"odradek/core/log/internal/batchfile"
	"odradek/core/log/internal/digest"
	"odradek/core/log/internal/segment"
	"odradek/core/task"
)

// errDigestsDropped means that a repair can continue once the log's State is durable.
var errDigestsDropped = errors.New("the digests of the corrupt range were dropped")

// checkCopies compares the digests of a segment with what it would hold after a repair.
//
// A copy that differs is rejected if it fills a span. If it does not, the rest of the span may be
// at fault, and the next verification decides. However, each replica compacts on its own, so a copy
// from a compacted log may differ and yet be right. The digests are then dropped, unless they are
// the evidence that the rest of the span has foreign batches.
func (l *Log) checkCopies(t *task.Task, c *Corruption, copies []batch.Batch) error {
	s := segment.Of(c.stored())
	end := c.Position + c.Length
	mayBeCompacted := l.config.Compact || l.compaction.firstDirty > s.Base
	v := verifier{log: l, task: t}
	return v.with(s, func() error {
		for at := c.Position; at < end; {
			sp := v.spanAt(at)
			copied := piece{from: at, end: at}
			for ; len(copies) > 0 && copied.end < sp.to.Position; copies = copies[1:] {
				copied.sum += digest.Of(copied.end, batchfile.ReadHeader(copies[0])).Sum
				copied.end += int64(len(copies[0]))
			}
			at = copied.end
			fillsSpan := copied.from == sp.from.Position && copied.end >= sp.to.Position
			if !sp.IsKnown() || !(fillsSpan || mayBeCompacted) {
				continue
			}
			matches, err := v.matchesWith(sp, copied)
			if err != nil {
				return err
			}
			if matches {
				continue
			}
			if !mayBeCompacted {
				return ErrDifferentCopy
			}
			found, err := v.lookAhead(sp).survey()
			if err != nil {
				return err
			}
			if fillsSpan || found.explains(sp.Sum) || copied.end > sp.to.Position {
				s.Spans.Forget(digest.Range{From: c.Position, End: end})
				l.integrity.digestsDropped = true
				return nil
			}
		}
		return nil
	})
}

// Confirms reports whether a digest proves that copies are the batches of a corrupt range. That
// holds even if their source cannot vouch for them, as a backup of a log with gaps cannot.
func (l *Log) Confirms(t *task.Task, c *Corruption, copies []batch.Batch) (matches bool) {
	copied := piece{from: c.Position, end: c.Position}
	for _, b := range copies {
		copied.sum += digest.Of(copied.end, batchfile.ReadHeader(b)).Sum
		copied.end += int64(len(b))
	}
	if copied.end != c.Position+c.Length || !slices.Contains(l.Corruptions(), c) {
		return false
	}
	v := verifier{log: l, task: t}
	err := v.with(segment.Of(c.stored()), func() (err error) {
		if sp := v.spanAt(c.Position); sp.IsKnown() && copied.end <= sp.to.Position {
			matches, err = v.matchesWith(sp, copied)
		}
		return err
	})
	return matches && err == nil
}

// matchesWith reports whether a span would match its digest if it had a piece.
func (v *verifier) matchesWith(sp span, p piece) (bool, error) {
	_, before, err := v.divide(digest.Range{From: sp.from.Position, End: p.from})
	if err != nil {
		return false, unlessDefect(err)
	}
	_, after, err := v.divide(digest.Range{From: p.end, End: sp.to.Position})
	return err == nil && before+p.sum+after == sp.Sum, unlessDefect(err)
}
