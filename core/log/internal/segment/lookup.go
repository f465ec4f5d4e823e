package segment

import (
	"errors"
	"fmt"
	"math"

	"odradek/core/batch"
	"odradek/core/internal/fileio"
	"odradek/core/kafka"
	"odradek/core/log/internal/batchfile"
	"odradek/core/log/internal/index"
	"odradek/core/task"
)

// scratchBytes is the size of a Walker's reads: about the distance between two index entries.
const scratchBytes = 4096

// Walker reads consecutive batch headers of a segment. It neither decodes the records nor checks
// the CRC.
type Walker struct {
	segment *Segment
	// task is nil if the caller cannot block. A read that would block then returns env.ErrCold.
	task    *task.Task
	scratch []byte
	// scratch holds n bytes of the file. from is the file position of the first one.
	from int64
	n    int
}

// NewWalker returns a walker whose reads may block the task.
func (s *Segment) NewWalker(t *task.Task) Walker {
	return Walker{segment: s, task: t, scratch: make([]byte, scratchBytes)}
}

// CachedWalker returns a walker that fails with env.ErrCold instead of waiting. All such walkers of
// a pool share one buffer, so the walker is valid only until the caller blocks or creates another.
func (s *Segment) CachedWalker() Walker {
	if s.Pool.scratch == nil {
		s.Pool.scratch = make([]byte, scratchBytes)
	}
	return Walker{segment: s, scratch: s.Pool.scratch}
}

// At reads the header of the batch that begins at position.
func (w *Walker) At(position int64) (batchfile.Header, error) {
	s := w.segment
	if position+batch.HeaderSize > s.Size {
		return batchfile.Header{}, w.corrupt(position, "truncated batch header")
	}
	if position < w.from || position+batch.HeaderSize > w.from+int64(w.n) {
		if err := w.fill(position); err != nil {
			return batchfile.Header{}, err
		}
	}
	b := batch.Batch(w.scratch[position-w.from:][:batch.HeaderSize])
	h := batchfile.ReadHeader(b)
	switch {
	case b.Magic() != batch.MagicV2:
		return h, w.corrupt(position, "invalid magic byte")
	case h.Size < batch.HeaderSize || position+h.Size > s.Size:
		return h, w.corrupt(position, "invalid batch length")
	case h.Base < s.Base || h.Next <= h.Base || h.Next > s.Next:
		return h, w.corrupt(position, "invalid batch offsets")
	}
	return h, nil
}

func (w *Walker) fill(position int64) error {
	s := w.segment
	if err := errors.Join(s.Open(), s.FlushUpTo(position+batch.HeaderSize)); err != nil {
		return err
	}
	want := min(int64(len(w.scratch)), s.Size-s.BufferedBytes-position)
	n, err := fileio.ReadAt(w.task, s.File, w.scratch[:want], kafka.Position(position))
	if err != nil {
		return fmt.Errorf("read %s at %d: %w", s.Name, position, err)
	}
	w.from, w.n = position, n
	if n < batch.HeaderSize {
		return w.corrupt(position, "the file is shorter than the segment")
	}
	return nil
}

func (w *Walker) corrupt(position int64, what string) error {
	return fmt.Errorf("%w: %s at %d: %s", batchfile.ErrCorrupt, w.segment.Name, position, what)
}

// PositionBefore returns the position of a batch from which a forward scan finds an offset.
func (s *Segment) PositionBefore(w *Walker, offset kafka.Offset) (int64, error) {
	return s.IndexedBetween(w, s.IntactFrom(offset).Position,
		index.Boundary{Base: offset + 1, Position: math.MaxInt64})
}

// entriesTriedMax is the number of offset index entries that a lookup tries.
const entriesTriedMax = 4

// IndexedBetween returns the position of the last indexed batch that starts in (from, to.Position]
// and whose last offset is below to.Base. If there is none, it returns from.
//
// The index has no checksum, so an entry is used only if the batch at the entry's position ends at
// the entry's offset. Otherwise an earlier entry is tried: scanning from there is slower, but finds
// the same batch.
func (s *Segment) IndexedBetween(w *Walker, from int64, to index.Boundary) (int64, error) {
	limit, upTo := to.Position, to.Base
	n, err := s.Offsets.CountWithin(w.task, limit, upTo)
	for i := n - 1; err == nil && i >= max(n-entriesTriedMax, 0) && i < s.Offsets.Count(); i-- {
		last, position, err := s.Offsets.At(w.task, i)
		if err != nil || position > 0 && position <= from {
			return from, err
		}
		h, err := w.At(position)
		if err != nil && !errors.Is(err, batchfile.ErrCorrupt) {
			return from, err
		}
		if err == nil && position > from && position <= limit && h.Next-1 == last && last < upTo {
			return position, nil
		}
		s.Offsets.Suspect = true
	}
	return from, err
}

// PositionBeforeTime returns the position of a batch before which all records are older than
// timestamp.
//
// One time index entry is not trusted alone: if corrupt, it can refer to a later batch that happens
// to have the same timestamp. The last two entries at or below timestamp must both match their
// batches, and the earlier of their positions is returned. Otherwise the result is 0.
func (s *Segment) PositionBeforeTime(w *Walker, timestamp kafka.Timestamp) (int64, error) {
	n, err := s.Times.CountUpTo(w.task, timestamp)
	if err != nil || n < 2 {
		return 0, err
	}
	last, err := s.positionOfEntry(w, n-1)
	if err != nil || last == 0 {
		return 0, err
	}
	previous, err := s.positionOfEntry(w, n-2)
	return min(previous, last), err
}

// positionOfEntry returns the position of the batch that an entry of the time index describes, or
// 0 if there is no such batch.
func (s *Segment) positionOfEntry(w *Walker, i int) (int64, error) {
	if i >= s.Times.Count() {
		return 0, nil // the index was truncated or rebuilt during a read
	}
	timestamp, offset, err := s.Times.At(w.task, i)
	if err != nil {
		return 0, err
	}
	position, err := s.PositionBefore(w, offset)
	var h batchfile.Header
	for ; err == nil && position < s.Size && h.Next <= offset; position += h.Size {
		if h, err = w.At(position); err == nil && h.Next-1 == offset && h.Timestamp == timestamp {
			return position, nil
		}
	}
	if err != nil && !errors.Is(err, batchfile.ErrCorrupt) {
		return 0, err
	}
	s.Times.Suspect = true
	return 0, nil
}
