package log

import (
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/log/internal/batchfile"
	"odradek/core/log/internal/digest"
	"odradek/core/log/internal/index"
	"odradek/core/log/internal/segment"
	"odradek/core/task"
)

// The CRC does not cover a batch's base offset, and after compaction its neighbours do not
// determine it either. Nor does a peer's copy, because a producer's retry can store equal batches
// at two offsets. Only the digest does, and it locates a single flipped bit.

const errMoved defect = "wrong base offset"

// movedBatch is a batch with a flipped bit in its base offset.
type movedBatch struct {
	// from is the end of the previous batch, and to the right end of this one.
	from, to index.Boundary
	// base is the right base offset.
	base kafka.Offset
}

// CorrectOffset checks the base offsets in stored, the bytes of a corrupt range, against the
// digests, and reverses a flipped bit in them. It reports whether they are then known to be right.
// It waits for the disk, and does not change the log.
func (l *Log) CorrectOffset(t *task.Task, c *Corruption, stored []byte) bool {
	s := segment.Of(c.stored())
	if !l.isValid(l.cursorAt(s)) || s.CorruptionAt(c.Position) != c.stored() {
		return false
	}
	end := c.Position + c.Length
	v := verifier{log: l, task: t}
	err := v.with(s, func() error {
		for at := c.Position; at < end; {
			sp := v.spanAt(at)
			moved, err := v.findMoved(sp)
			if err != nil {
				return err
			}
			if moved != nil && c.Position <= moved.from.Position && moved.to.Position <= end {
				batch.Batch(stored[moved.from.Position-c.Position:]).SetBaseOffset(moved.base)
			}
			at = sp.to.Position
		}
		return nil
	})
	return err == nil
}

// locateMoved returns the corrupt ranges of a span that differs from its digest only in base
// offsets.
func (v *verifier) locateMoved(sp span, found *survey) ([]*Corruption, error) {
	moved, err := v.lookAhead(sp).findMoved(sp)
	switch {
	case moved != nil:
		return []*Corruption{corruptRange(moved.from, moved.to, errMoved)}, nil
	case !isDefect(err):
		return nil, err
	case len(found.invalid) > 0:
		return nil, nil // isolate records them, and the span is compared again after their repair
	}
	return []*Corruption{corruptRange(sp.from, sp.to, errMoved)}, nil
}

// findMoved returns the batch whose correction makes a span match its digest, or nil if the span
// matches already. It returns a defect if there is no such batch.
func (v *verifier) findMoved(sp span) (*movedBatch, error) {
	if !sp.IsKnown() {
		return nil, errMoved
	}
	_, sum, err := v.divide(sp.positions())
	if err != nil || sum == sp.Sum {
		return nil, err
	}
	for at := sp.from; at.Position < sp.to.Position; {
		h, err := v.header(at.Position)
		if unlessDefect(err) != nil || h.Size < batch.HeaderSize {
			return nil, err
		}
		after := index.Boundary{Base: sp.to.Base, Position: at.Position + h.Size}
		if after.Position < sp.to.Position {
			next, err := v.header(after.Position)
			if unlessDefect(err) != nil {
				return nil, err
			}
			after.Base = next.Base
		}
		if moved := unflip(h, at, after, sp.Sum-sum); moved != nil {
			return moved, nil
		}
		at = index.Boundary{Base: h.Next, Position: after.Position}
	}
	return nil, errMoved
}

// unflip looks for a bit of a base offset whose reversal leaves the batch between its neighbours,
// and adds missing to its digest.
func unflip(h batchfile.Header, from, to index.Boundary, missing digest.Sum) *movedBatch {
	want := digest.Of(from.Position, h).Sum + missing
	offsets := h.Next - h.Base
	for bit := range 64 {
		fixed := h
		fixed.Base ^= 1 << bit
		fits := offsets > 0 && from.Base <= fixed.Base && fixed.Base <= to.Base-offsets
		if fits && digest.Of(from.Position, fixed).Sum == want {
			to.Base = fixed.Base + offsets
			return &movedBatch{from: from, to: to, base: fixed.Base}
		}
	}
	return nil
}
