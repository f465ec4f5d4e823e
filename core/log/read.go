package log

import (
	"errors"
	"fmt"

	"odradek/core/env"
	"odradek/core/internal/fileio"
	"odradek/core/kafka"
	"odradek/core/log/internal/batchfile"
	"odradek/core/log/internal/index"
	"odradek/core/log/internal/segment"
	"odradek/core/task"
)

// Range is a sequence of complete batches in one segment file.
type Range struct {
	// File is the segment file. It stays open until the caller blocks, and longer if pinned; see Lend.
	File     env.File
	Position kafka.Position
	// Length is in bytes. It is 0 if there is nothing to read.
	Length int64
	// BaseOffset is the base offset of the first batch. It is at or below the requested offset, unless
	// compaction has left a gap. NextOffset is the offset for the next read.
	BaseOffset kafka.Offset
	NextOffset kafka.Offset
	// SegmentEnd is the end offset of the segment. Invariant: NextOffset <= SegmentEnd.
	SegmentEnd kafka.Offset

	segment *segment.Segment
}

// ReadAll reads the range, blocking on the disk. It returns fewer bytes if the file was truncated.
func (r *Range) ReadAll(t *task.Task) ([]byte, error) {
	if r.Length == 0 {
		return nil, nil // an empty range may have no file
	}
	r.File.Pin()
	defer r.File.Unpin()
	bytes := make([]byte, r.Length)
	n, err := r.File.ReadAt(t, bytes, r.Position)
	return bytes[:n], err
}

// Read locates complete batches, starting with the one that contains offset. They have at most
// maxBytes in total, and all their records are below upTo. With atLeastOne, the first batch is
// returned even if it exceeds maxBytes. The range stops at the end of a segment. Read does not
// block, allocate or copy.
//
// While a deletion is not yet durable, a read of the deleted offsets returns an empty range: the
// records are no longer served, but a crash could still restore them.
//
// The error is that of Failed, or one of:
//   - ErrOutOfRange: offset is below FlushedStartOffset or above LogEndOffset.
//   - ErrOffloaded: offset is below LocalStartOffset.
//   - env.ErrCold: the read would block. Use ReadCold.
//   - env.ErrNoDescriptors: the file could not be opened, and the log stays online.
//   - env.ErrIO: a disk read failed, and a retry may succeed.
//   - ErrCorrupt: a header is invalid, or offset is in a known Corruption.
func (l *Log) Read(
	offset, upTo kafka.Offset, maxBytes int, atLeastOne bool,
) (Range, error) {
	if err := l.Failed(); err != nil {
		return Range{}, err
	}
	if offset < l.flushedStartOffset || offset > l.logEndOffset {
		return Range{}, ErrOutOfRange
	}
	upTo = min(upTo, l.logEndOffset)
	q := query{offset: offset, upTo: upTo, maxBytes: int64(maxBytes), atLeastOne: atLeastOne}
	if offset >= upTo || offset < l.logStartOffset {
		return q.emptyRange(), nil
	}
	if offset < l.offloadedEnd {
		return Range{}, ErrOffloaded
	}
	if i := l.tail.Find(offset); i >= 0 {
		return l.readTail(i, &q)
	}
	return l.readSegments(&q)
}

// query holds the arguments of a read.
type query struct {
	offset     kafka.Offset
	upTo       kafka.Offset
	maxBytes   int64
	atLeastOne bool
}

func (q *query) emptyRange() Range {
	return Range{BaseOffset: q.offset, NextOffset: q.offset, SegmentEnd: q.offset}
}

// readTail serves a read from the in-memory tail index, starting at its batch i. Followers and
// consumers that are caught up almost always take this path.
func (l *Log) readTail(i int, q *query) (Range, error) {
	first, last, ok := l.findInTail(i, q)
	if !ok {
		return q.emptyRange(), nil
	}
	s := l.chain.Active()
	if err := l.openToRead(s); err != nil {
		return Range{}, err
	}
	return l.rangeOf(s, first, last)
}

// findInTail returns the bounds of a read that starts at batch i of the tail index. ok is false if
// i is negative or no batch is within the query's limits.
func (l *Log) findInTail(i int, q *query) (first, last index.Boundary, ok bool) {
	if i < 0 {
		return first, last, false
	}
	first = l.tail.At(i)
	end := index.Boundary{Base: l.logEndOffset, Position: l.chain.Active().Size}
	k := l.tail.Floor(first.Position+q.maxBytes, q.upTo, end)
	if k <= i && q.atLeastOne {
		k = i + 1
	}
	if k <= i {
		return first, last, false
	}
	last = l.tail.Boundary(k, end)
	return first, last, last.Base <= q.upTo
}

func (l *Log) openToRead(s *segment.Segment) error {
	if !l.mayOpen(s) {
		return segment.AtBoundError{}
	}
	return s.Open()
}

// rangeOf returns the batches between two boundaries. It writes them if they are still buffered.
func (l *Log) rangeOf(s *segment.Segment, first, last index.Boundary) (Range, error) {
	if err := s.FlushUpTo(last.Position); err != nil {
		return Range{}, l.writeFailed(err)
	}
	r := rangeWithoutFile(s, first, last)
	r.File = s.File
	return r, nil
}

func rangeWithoutFile(s *segment.Segment, first, last index.Boundary) Range {
	return Range{
		Position: kafka.Position(first.Position),
		Length:   last.Position - first.Position, BaseOffset: first.Base, NextOffset: last.Base,
		SegmentEnd: s.Next, segment: s,
	}
}

// readSegments serves a read using the index files.
func (l *Log) readSegments(q *query) (Range, error) {
	for i := l.chain.Find(q.offset); i < len(l.chain.Segments); i++ {
		s := l.chain.Segments[i]
		if q.offset >= s.Next || s.Size == 0 {
			continue // compaction removed the offsets up to the next segment
		}
		r, err := l.readSegment(s, q)
		if err != nil {
			l.noteCold(s, err)
		}
		l.rebuildSoon(s)
		return r, err
	}
	return q.emptyRange(), nil
}

func (l *Log) readSegment(s *segment.Segment, q *query) (Range, error) {
	if c := s.CorruptionFrom(q.offset); c != nil && c.Offset <= q.offset {
		return Range{}, c
	}
	if err := l.openToRead(s); err != nil {
		return Range{}, err
	}
	w := s.CachedWalker()
	first, header, err := l.locate(s, &w, q.offset)
	if err != nil {
		return Range{}, err
	}
	last, err := l.findEnd(s, &w, first, q)
	if err != nil {
		return Range{}, err
	}
	if last.Position == first.Position && q.atLeastOne {
		last = index.Boundary{Base: header.Next, Position: first.Position + header.Size}
	}
	if last.Position == first.Position || last.Base > q.upTo {
		return q.emptyRange(), nil
	}
	l.reads.Add(s.Base, last)
	return l.rangeOf(s, first, last)
}

// locate returns the batch that contains offset or, in a gap, the next batch.
func (l *Log) locate(
	s *segment.Segment, w *segment.Walker, offset kafka.Offset,
) (index.Boundary, batchfile.Header, error) {
	position, known := l.reads.Find(s.Base, offset)
	if !known {
		var err error
		if position, err = s.PositionBefore(w, max(offset, s.Base)); err != nil {
			return index.Boundary{}, batchfile.Header{}, err
		}
	}
	for {
		h, err := w.At(position)
		if err != nil {
			return index.Boundary{}, batchfile.Header{}, err
		}
		if h.Next > offset {
			return index.Boundary{Base: h.Base, Position: position}, h, nil
		}
		position += h.Size
	}
}

// findEnd returns the last batch boundary within the query's limits.
func (l *Log) findEnd(
	s *segment.Segment, w *segment.Walker, first index.Boundary, q *query,
) (index.Boundary, error) {
	limit := first.Position + q.maxBytes
	end := index.Boundary{Base: s.Next, Position: s.Size}
	c := s.CorruptionFrom(q.offset)
	if c != nil {
		end, limit = index.Boundary{Base: c.Offset, Position: c.Position}, min(limit, c.Position)
	}
	if end.Position <= limit && end.Base <= q.upTo {
		return end, nil
	}
	at := first
	if s == l.chain.Active() && c == nil {
		if k := l.tail.Floor(limit, q.upTo, end); k >= 0 {
			return l.tail.Boundary(k, end), nil
		}
	}
	var err error
	at.Position, err = s.IndexedBetween(w, at.Position,
		index.Boundary{Base: q.upTo, Position: min(limit, end.Position-1)})
	if err != nil {
		return index.Boundary{}, err
	}
	for at.Position < end.Position {
		h, err := w.At(at.Position)
		if err != nil {
			return index.Boundary{}, err
		}
		at.Base = h.Base
		if at.Position+h.Size > limit || h.Next > q.upTo {
			break
		}
		at = index.Boundary{Base: h.Next, Position: at.Position + h.Size}
	}
	return at, nil
}

// ReadCold is like Read, but blocks on the disk if necessary. The result reflects the log at the
// time of the return.
func (l *Log) ReadCold(
	t *task.Task, offset, upTo kafka.Offset, maxBytes int, atLeastOne bool,
) (Range, error) {
	for range coldTriesMax {
		r, err := l.Read(offset, upTo, maxBytes, atLeastOne)
		if awaitShedding(t, err) {
			r, err = l.Read(offset, upTo, maxBytes, atLeastOne)
		}
		if !fileio.IsCold(err) {
			return r, err
		}
		if errors.Is(err, segment.AtBoundError{}) {
			l.awaitFile(t, l.chain.BatchesFrom(offset))
		} else if err := l.prefetchCold(t); err != nil {
			return Range{}, fmt.Errorf("read %s at %d: %w", l.chain.Dir, offset, err)
		}
	}
	return Range{}, fmt.Errorf("read %s at %d: %w", l.chain.Dir, offset, env.ErrCold)
}

// coldTriesMax limits the retries of a read. An index search takes about 20 steps, and each of them
// can miss the page cache, as can the batch headers after it.
const coldTriesMax = 64

// coldRange is the file range at which the last read missed the page cache.
type coldRange struct {
	segment *segment.Segment
	missing *fileio.ColdError
}

// noteCold records a page cache miss for prefetchCold.
func (l *Log) noteCold(s *segment.Segment, err error) {
	var cold *fileio.ColdError
	if errors.As(err, &cold) {
		l.cold = coldRange{s, cold}
		s.NoteCold()
	}
}

// prefetchCold loads the range that the last read missed into the page cache.
func (l *Log) prefetchCold(t *task.Task) error {
	c := l.cold
	l.cold = coldRange{}
	if c.missing == nil {
		return nil
	}
	c.segment.Acquire()
	defer c.segment.Release()
	err := c.missing.Prefetch(t)
	if errors.Is(err, env.ErrClosed) {
		return nil // the next attempt reopens the file
	}
	return err
}
