package segment

import (
	"fmt"
	"slices"

	"odradek/core/kafka"
	"odradek/core/log/internal/batchfile"
	"odradek/core/log/internal/digest"
	"odradek/core/log/internal/index"
	"odradek/core/task"
)

// Corruption is a range of a segment that does not hold what was written.
type Corruption struct {
	// File is the segment's file.
	File string
	// Position and Length are in bytes. The range starts and ends at batch boundaries.
	Position, Length int64
	// Offset is the end offset of the batch before the range, and End the base offset of the batch
	// after it.
	Offset, End kafka.Offset
	// Cause is the failed check.
	Cause error
	// SuspectFrom is Offset, or the start of the range's span if that differs from its digest. The
	// valid batches from there on are readable, but may be those of another log. A reader that stores
	// what it reads should wait for the repair, as it must at the range anyway.
	SuspectFrom kafka.Offset

	segment *Segment
	// deleted is set when the whole range is below the log start offset.
	deleted bool
}

// Error implements error.
func (c *Corruption) Error() string {
	return fmt.Sprintf("%v: %s at byte %d, offsets %d to %d: %v", batchfile.ErrCorrupt, c.File,
		c.Position, c.Offset, c.End-1, c.Cause)
}

// Unwrap returns batchfile.ErrCorrupt.
func (c *Corruption) Unwrap() error { return batchfile.ErrCorrupt }

// Start returns the boundary before the range.
func (c *Corruption) Start() index.Boundary {
	return index.Boundary{Base: c.Offset, Position: c.Position}
}

// After returns the boundary after the range.
func (c *Corruption) After() index.Boundary {
	return index.Boundary{Base: c.End, Position: c.Position + c.Length}
}

// Segment returns the segment that contains the range.
func (c *Corruption) Segment() *Segment { return c.segment }

// IsCorrupt reports whether the segment has a known corrupt range.
func (s *Segment) IsCorrupt() bool { return len(s.corrupt) > 0 }

// AddCorruption records a corrupt range. It returns false if the range overlaps a known one.
func (s *Segment) AddCorruption(c *Corruption, logStartOffset kafka.Offset) bool {
	at := 0
	for at < len(s.corrupt) && s.corrupt[at].After().Position <= c.Position {
		at++
	}
	if at < len(s.corrupt) && s.corrupt[at].Position < c.After().Position {
		return false
	}
	c.segment = s
	c.deleted = c.End <= logStartOffset
	c.SuspectFrom = c.Offset
	s.corrupt = slices.Insert(s.corrupt, at, c)
	return true
}

// Absorb extends a new corrupt range by the known ones that it overlaps, and discards those. If one
// of them contains c, it changes nothing.
func (s *Segment) Absorb(c *Corruption) {
	first := s.CorruptionAt(c.Position)
	last := s.CorruptionAt(c.After().Position - 1)
	if first != nil && first == last {
		return
	}
	end := c.After()
	if first != nil {
		c.Position, c.Offset = first.Position, first.Offset
	}
	if last != nil {
		end = last.After()
	}
	c.Length, c.End = end.Position-c.Position, end.Base
	s.corrupt = slices.DeleteFunc(s.corrupt, func(other *Corruption) bool {
		return c.Position <= other.Position && other.Position < end.Position
	})
}

// CorruptionsWithin returns the corrupt ranges that overlap r, in order.
func (s *Segment) CorruptionsWithin(r digest.Range) (all []*Corruption) {
	for _, c := range s.corrupt {
		if c.Position < r.End && r.From < c.After().Position {
			all = append(all, c)
		}
	}
	return all
}

// AppendCorruptions appends the corrupt ranges that end after the log start offset. It marks the
// others as deleted, so that scans skip them.
func (s *Segment) AppendCorruptions(all []*Corruption, logStartOffset kafka.Offset) []*Corruption {
	for _, c := range s.corrupt {
		c.deleted = c.End <= logStartOffset
		if !c.deleted {
			all = append(all, c)
		}
	}
	return all
}

// RemoveCorruption discards a range that was repaired.
func (s *Segment) RemoveCorruption(c *Corruption) {
	s.corrupt = slices.DeleteFunc(s.corrupt, func(other *Corruption) bool { return other == c })
}

// TakeCorruptions takes over the corrupt ranges of original, of which s is a copy.
func (s *Segment) TakeCorruptions(original *Segment) {
	s.corrupt = slices.Clone(original.corrupt)
	for _, c := range s.corrupt {
		c.segment = s
	}
}

// CorruptionFrom returns the first corrupt range that ends after an offset, or nil.
func (s *Segment) CorruptionFrom(offset kafka.Offset) *Corruption {
	for _, c := range s.corrupt {
		if c.End > offset {
			return c
		}
	}
	return nil
}

// CorruptionAt returns the corrupt range that contains a position, or nil.
func (s *Segment) CorruptionAt(position int64) *Corruption {
	for _, c := range s.corrupt {
		if c.Position <= position && position < c.After().Position {
			return c
		}
	}
	return nil
}

// SkipCorruption returns the end of the corrupt range that contains a position, if there is one.
func (s *Segment) SkipCorruption(position int64) (end index.Boundary, ok bool) {
	if c := s.CorruptionAt(position); c != nil {
		return c.After(), true
	}
	return index.Boundary{}, false
}

// IntactFrom returns the end of the last corrupt range before an offset, or the segment's start.
func (s *Segment) IntactFrom(offset kafka.Offset) index.Boundary {
	for _, c := range slices.Backward(s.corrupt) {
		if c.End <= offset {
			return c.After()
		}
	}
	return index.Boundary{Base: s.Base, Position: 0}
}

// dropCorruption discards the corrupt ranges that extend beyond position.
func (s *Segment) dropCorruption(position int64) {
	s.corrupt = slices.DeleteFunc(s.corrupt,
		func(c *Corruption) bool { return c.After().Position > position })
}

// Overwrite writes intact bytes over a corrupt range of an open segment, without syncing them. It
// first waits for any running sync. It then calls current to check that the repair is still valid,
// and returns ErrInterrupted if it is not.
func (s *Segment) Overwrite(t *task.Task, c *Corruption, good []byte, current func() bool) error {
	// A sync that is already running must not mark this write as durable.
	s.syncing.Acquire(t, runningSync)
	defer s.syncing.Release()
	if !current() {
		return index.ErrInterrupted
	}
	err := s.File.WriteAt(good, kafka.Position(c.Position))
	s.MarkUnsynced()
	s.Rewrites++
	return err
}
