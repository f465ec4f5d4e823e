package segment

import (
	"errors"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/log/internal/batchfile"
	"odradek/core/task"
)

// Scanned is a batch with a valid CRC, and its position.
type Scanned struct {
	Batch    batch.Batch
	Position int64
}

// batchesPerPace is the number of batches after which Scan may yield.
const batchesPerPace = 16

// Scan checks and visits every batch from a position to the segment's end. A batch is valid only
// during its visit. Scan skips a known corrupt range if all its records are deleted, and fails at
// any other corruption.
func (s *Segment) Scan(t *task.Task, from int64, visit func(Scanned) error) error {
	s.Acquire()
	defer s.Release()
	s.Pool.Pace(t)
	if err := errors.Join(s.Open(), s.Flush()); err != nil {
		return err
	}
	r := batchfile.Reader{File: s.File, End: s.Size, Task: t, Step: int64(s.Pool.scanBytes)}
	for at, count := from, 1; at < r.End; count++ {
		if t != nil && count%batchesPerPace == 0 {
			t.Pace(batchesPerPace)
		}
		if c := s.CorruptionAt(at); c != nil && c.deleted {
			at = c.After().Position
			continue
		} else if c != nil {
			return c
		}
		b, err := r.At(at)
		if err == nil {
			err = b.Check()
		}
		if err != nil {
			return batchfile.WrapError(s.Name, at, err)
		}
		if err := visit(Scanned{b, at}); err != nil {
			return err
		}
		at += int64(len(b))
	}
	return nil
}

// RebuildIndexes rebuilds the offset and time indexes of a segment whose batches are all durable. A
// corrupt batch is not an error, so that the log stays online: indexing just stops there.
func (s *Segment) RebuildIndexes(t *task.Task, indexIntervalBytes int64) error {
	if err := errors.Join(s.Offsets.TruncateEntries(0), s.Times.TruncateEntries(0)); err != nil {
		return err
	}
	known := s.State()
	s.Times.Last = kafka.NoTimestamp
	s.MaxTimestamp, s.MaxTimestampOffset = kafka.NoTimestamp, s.Base
	r := batchfile.Reader{File: s.File, End: known.Size, Task: t, Step: int64(s.Pool.scanBytes)}
	s.Size, s.Next, s.sinceEntry = 0, s.Base, 0
	for s.Size < known.Size {
		b, err := r.At(s.Size)
		if err == nil {
			err = b.Check()
		}
		if err == nil {
			s.Track(b, indexIntervalBytes)
		} else if err = batchfile.WrapError(s.Name, s.Size, err); !errors.Is(err, batchfile.ErrCorrupt) {
			return err
		} else {
			break
		}
	}
	s.Size, s.Next = known.Size, known.Next
	s.RestoreSpans(known) // the file is no evidence of what was written
	if known.MaxTimestamp > s.MaxTimestamp {
		s.MaxTimestamp, s.MaxTimestampOffset = known.MaxTimestamp, known.MaxTimestampOffset
	}
	s.Seal()
	return nil
}
