package log

import (
	"errors"
	"fmt"

	"odradek/core/assert"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log/internal/batchfile"
	"odradek/core/log/internal/fileio"
	"odradek/core/log/internal/index"
	"odradek/core/log/internal/segment"
	"odradek/core/task"
)

// Range is some whole batches of a log, one after the other in one file.
type Range struct {
	// File is where they are. It is open until the caller blocks, and longer if pinned; see Lend.
	File     env.File
	Position kafka.Position
	// Length is in bytes; 0 when there is nothing to read.
	Length int64
	// BaseOffset is the first batch's base offset: at or below the offset that was asked
	// for, or above it where compaction has left a gap. NextOffset is where the next read goes on.
	BaseOffset kafka.Offset
	NextOffset kafka.Offset
	// SegmentEnd is the offset behind the last batch of the batches' segment: at or
	// above NextOffset. What is there or above is in a later segment.
	SegmentEnd kafka.Offset

	segment *segment.Segment
}

// ReadAll reads the range, waiting for the disk. It returns less where the file was cut meanwhile.
func (r *Range) ReadAll(t *task.Task) ([]byte, error) {
	r.File.Pin()
	defer r.File.Unpin()
	bytes := make([]byte, r.Length)
	n, err := r.File.ReadAt(t, bytes, r.Position)
	return bytes[:n], err
}

// Read finds whole batches from the one that holds offset on: at most maxBytes,
// all of them wholly below upTo. With atLeastOne the first batch comes whole even
// if it is longer than maxBytes. It stops at the end of a segment, so there may
// be more. It does not wait, allocate or copy.
//
// There is nothing to read where records are being deleted and that is not yet
// durable: they are not given any more, and not denied before it is certain.
//
// ErrOutOfRange: the offset is below what FlushedStartOffset says or above
// logEndOffset.
// env.ErrCold: it would have to wait; ReadCold does. env.ErrNoDescriptors: nothing is wrong with
// the log. env.ErrIO: the disk did not let it read, and may the next time. ErrCorrupt: a header is
// invalid, or the offset is in a known Corruption.
// Others: the log's failure.
func (l *Log) Read(
	offset, upTo kafka.Offset, maxBytes int, atLeastOne bool,
) (Range, error) {
	if l.failed != nil {
		return Range{}, l.failed
	}
	if offset < l.flushedStartOffset || offset > l.logEndOffset {
		return Range{}, ErrOutOfRange
	}
	upTo = min(upTo, l.logEndOffset)
	q := query{offset: offset, upTo: upTo, maxBytes: int64(maxBytes), atLeastOne: atLeastOne}
	if offset >= upTo || offset < l.logStartOffset {
		return q.nothing(), nil
	}
	if s := l.chain.Active(); s.BufferedBytes > 0 && upTo > s.FirstBuffered {
		if err := s.Flush(); err != nil {
			return Range{}, l.writeFailed(err)
		}
	}
	if i := l.tail.Find(offset); i >= 0 {
		return l.readTail(i, &q)
	}
	return l.readSegments(&q)
}

// query is what a read asks for.
type query struct {
	offset     kafka.Offset
	upTo       kafka.Offset
	maxBytes   int64
	atLeastOne bool
}

func (q *query) nothing() Range {
	return Range{BaseOffset: q.offset, NextOffset: q.offset, SegmentEnd: q.offset}
}

// readTail answers from the marks in memory: what nearly every consumer that
// keeps up, and every follower, gets. Batch i is the first.
func (l *Log) readTail(i int, q *query) (Range, error) {
	s := l.chain.Active()
	first, end := l.tail.At(i), index.Boundary{Base: l.logEndOffset, Position: s.Size}
	k := l.tail.Floor(first.Position+q.maxBytes, q.upTo, end)
	if k <= i && q.atLeastOne {
		k = i + 1
	}
	if k <= i {
		return q.nothing(), nil
	}
	last := l.tail.Boundary(k, end)
	if last.Base > q.upTo {
		return q.nothing(), nil
	}
	if err := l.openToRead(s); err != nil {
		return Range{}, err
	}
	return rangeOf(s, first, last), nil
}

func (l *Log) openToRead(s *segment.Segment) error {
	if !l.mayOpen(s) {
		return segment.AtBoundError{}
	}
	return s.Open()
}

// rangeOf is the range of the batches from one boundary to another.
func rangeOf(s *segment.Segment, first, last index.Boundary) Range {
	assert.That(last.Position <= s.Size-s.BufferedBytes, "reads do not include buffered appends")
	return Range{
		File: s.File, Position: kafka.Position(first.Position),
		Length: last.Position - first.Position, BaseOffset: first.Base, NextOffset: last.Base,
		SegmentEnd: s.Next, segment: s,
	}
}

// readSegments answers from the files.
func (l *Log) readSegments(q *query) (Range, error) {
	for i := l.chain.Find(q.offset); i < len(l.chain.Segments); i++ {
		s := l.chain.Segments[i]
		if q.offset >= s.Next || s.Size == 0 {
			continue // what was between this segment and the next is gone
		}
		r, err := l.readSegment(s, q)
		if err != nil {
			l.noteCold(s, err)
		}
		l.rebuildSoon(s)
		return r, err
	}
	return q.nothing(), nil
}

func (l *Log) readSegment(s *segment.Segment, q *query) (Range, error) {
	if c := s.CorruptionFrom(q.offset); c != nil && c.Offset <= q.offset {
		return Range{}, c
	}
	if err := l.openToRead(s); err != nil {
		return Range{}, err
	}
	w := s.CachedWalker()
	first, size, err := l.locate(s, &w, q.offset)
	if err != nil {
		return Range{}, err
	}
	last, err := l.reach(s, &w, first, q)
	if err != nil {
		return Range{}, err
	}
	if last.Position == first.Position && q.atLeastOne {
		last = index.Boundary{Base: size.Next, Position: first.Position + size.Size}
	}
	if last.Position == first.Position || last.Base > q.upTo {
		return q.nothing(), nil
	}
	l.reads.Add(s.Base, last)
	return rangeOf(s, first, last), nil
}

// locate finds the batch that holds offset, or the next one where there is a
// gap.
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

// reach finds the last boundary that is within the query's bounds.
func (l *Log) reach(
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

// ReadCold is Read for those who can wait. What happens to the log meanwhile is
// taken into account: the answer is true when it is given.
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
		} else if err := l.warm(t); err != nil {
			return Range{}, fmt.Errorf("read %s at %d: %w", l.chain.Dir, offset, err)
		}
	}
	return Range{}, fmt.Errorf("read %s at %d: %w", l.chain.Dir, offset, env.ErrCold)
}

// coldTriesMax bounds how often a read tries again: an index is searched in some
// twenty steps, each of which may be cold, and so may the headers behind it.
const coldTriesMax = 64

// coldRange is what the last read found missing.
type coldRange struct {
	segment *segment.Segment
	missing *fileio.ColdError
}

// noteCold remembers what a read has missed, for warm.
func (l *Log) noteCold(s *segment.Segment, err error) {
	var cold *fileio.ColdError
	if errors.As(err, &cold) {
		l.cold = coldRange{s, cold}
	}
}

// warm brings what the last read missed into memory.
func (l *Log) warm(t *task.Task) error {
	c := l.cold
	l.cold = coldRange{}
	if c.missing == nil {
		return nil
	}
	c.segment.Acquire()
	defer c.segment.Release()
	err := c.missing.Prefetch(t)
	if errors.Is(err, env.ErrClosed) {
		return nil // given up since: the next try opens what it needs
	}
	return err
}
