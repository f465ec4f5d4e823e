package log

import (
	"errors"
	"fmt"
	"math"

	"odradek/core/assert"
	"odradek/core/env"
	"odradek/core/kafka"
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

	segment *segment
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
	if s := l.chain.active(); s.waiting > 0 && upTo > s.first {
		if err := s.writeOut(); err != nil {
			return Range{}, l.writeFailed(err)
		}
	}
	if i := l.tail.find(offset); i >= 0 {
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
	s := l.chain.active()
	first, end := l.tail.at(i), mark{l.logEndOffset, s.size}
	k := l.tail.floor(first.position+q.maxBytes, q.upTo, end)
	if k <= i && q.atLeastOne {
		k = i + 1
	}
	if k <= i {
		return q.nothing(), nil
	}
	last := l.tail.boundary(k, end)
	if last.base > q.upTo {
		return q.nothing(), nil
	}
	if err := l.openToRead(s); err != nil {
		return Range{}, err
	}
	return s.between(first, last), nil
}

func (l *Log) openToRead(s *segment) error {
	if !l.mayOpen(s) {
		return atBoundError{}
	}
	return s.open()
}

// between is the range of the batches from one boundary to another.
func (s *segment) between(first, last mark) Range {
	assert.That(last.position <= s.size-s.waiting, "reads do not include buffered appends")
	return Range{
		File: s.file, Position: kafka.Position(first.position),
		Length: last.position - first.position, BaseOffset: first.base, NextOffset: last.base,
		SegmentEnd: s.next, segment: s,
	}
}

// readSegments answers from the files.
func (l *Log) readSegments(q *query) (Range, error) {
	for i := l.chain.find(q.offset); i < len(l.chain.segments); i++ {
		s := l.chain.segments[i]
		if q.offset >= s.next || s.size == 0 {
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

func (l *Log) readSegment(s *segment, q *query) (Range, error) {
	if c := s.corruptionFrom(q.offset); c != nil && c.Offset <= q.offset {
		return Range{}, c
	}
	if err := l.openToRead(s); err != nil {
		return Range{}, err
	}
	w := walker{segment: s, scratch: l.chain.buffer()}
	first, size, err := l.locate(s, &w, q.offset)
	if err != nil {
		return Range{}, err
	}
	last, err := l.reach(s, &w, first, q)
	if err != nil {
		return Range{}, err
	}
	if last.position == first.position && q.atLeastOne {
		last = mark{size.next, first.position + size.size}
	}
	if last.position == first.position || last.base > q.upTo {
		return q.nothing(), nil
	}
	l.reads.add(s.base, last)
	return s.between(first, last), nil
}

// locate finds the batch that holds offset, or the next one where there is a
// gap.
func (l *Log) locate(s *segment, w *walker, offset kafka.Offset) (mark, header, error) {
	position, known := l.reads.find(s.base, offset)
	if !known {
		var err error
		if position, err = s.positionBefore(w, max(offset, s.base)); err != nil {
			return mark{}, header{}, err
		}
	}
	for {
		h, err := w.at(position)
		if err != nil {
			return mark{}, header{}, err
		}
		if h.next > offset {
			return mark{h.base, position}, h, nil
		}
		position += h.size
	}
}

// positionBefore is where a batch begins from which on an offset is found.
func (s *segment) positionBefore(w *walker, offset kafka.Offset) (int64, error) {
	return s.indexedBetween(w, s.intactFrom(offset).position, mark{offset + 1, math.MaxInt64})
}

// entriesTriedMax is the number of offset index entries that a lookup tries.
const entriesTriedMax = 4

// indexedBetween returns the last indexed batch that starts in (from, to.position] and ends below
// to.base, or else from. The index has no checksum, so an entry counts only if the batch at its
// position has its offset. Reading from an earlier position is slower, but gives the same result.
func (s *segment) indexedBetween(w *walker, from int64, to mark) (int64, error) {
	limit, upTo := to.position, to.base
	n, err := s.offsets.countWithin(w.task, limit, upTo)
	for i := n - 1; err == nil && i >= max(n-entriesTriedMax, 0) && i < s.offsets.count(); i-- {
		last, position, err := s.offsets.at(w.task, i)
		if err != nil || position > 0 && position <= from {
			return from, err
		}
		h, err := w.at(position)
		if err != nil && !errors.Is(err, ErrCorrupt) {
			return from, err
		}
		if err == nil && position > from && position <= limit && h.next-1 == last && last < upTo {
			return position, nil
		}
		s.offsets.suspect = true
	}
	return from, err
}

// reach finds the last boundary that is within the query's bounds.
func (l *Log) reach(s *segment, w *walker, first mark, q *query) (mark, error) {
	limit := first.position + q.maxBytes
	end := mark{s.next, s.size}
	c := s.corruptionFrom(q.offset)
	if c != nil {
		end, limit = mark{c.Offset, c.Position}, min(limit, c.Position)
	}
	if end.position <= limit && end.base <= q.upTo {
		return end, nil
	}
	at := first
	if s == l.chain.active() && c == nil {
		if k := l.tail.floor(limit, q.upTo, end); k >= 0 {
			return l.tail.boundary(k, end), nil
		}
	}
	var err error
	at.position, err = s.indexedBetween(w, at.position, mark{q.upTo, min(limit, end.position-1)})
	if err != nil {
		return mark{}, err
	}
	for at.position < end.position {
		h, err := w.at(at.position)
		if err != nil {
			return mark{}, err
		}
		at.base = h.base
		if at.position+h.size > limit || h.next > q.upTo {
			break
		}
		at = mark{h.next, at.position + h.size}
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
		if !isCold(err) {
			return r, err
		}
		if errors.Is(err, atBoundError{}) {
			l.awaitFile(t, l.chain.batchesFrom(offset))
		} else if err := l.warm(t); err != nil {
			return Range{}, fmt.Errorf("read %s at %d: %w", l.chain.dir, offset, err)
		}
	}
	return Range{}, fmt.Errorf("read %s at %d: %w", l.chain.dir, offset, env.ErrCold)
}

// coldTriesMax bounds how often a read tries again: an index is searched in some
// twenty steps, each of which may be cold, and so may the headers behind it.
const coldTriesMax = 64

// coldRange is what the last read found missing.
type coldRange struct {
	segment *segment
	missing *coldError
}

// noteCold remembers what a read has missed, for warm.
func (l *Log) noteCold(s *segment, err error) {
	var cold *coldError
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
	c.segment.acquire()
	defer c.segment.release()
	err := c.missing.file.Prefetch(t, c.missing.position, int64(c.missing.length))
	if errors.Is(err, env.ErrClosed) {
		return nil // given up since: the next try opens what it needs
	}
	return err
}

// recentReads remembers where the last reads ended, since most readers of older
// segments go on there.
type recentReads struct {
	// ends is a ring, allocated at the first read.
	ends []recentRead
	next int
}

const recentReadsMax = 8

type recentRead struct {
	segment kafka.Offset
	end     mark
}

func (r *recentReads) add(segment kafka.Offset, end mark) {
	if r.ends == nil {
		r.ends = make([]recentRead, recentReadsMax)
	}
	r.ends[r.next] = recentRead{segment, end}
	r.next = (r.next + 1) % len(r.ends)
}

func (r *recentReads) find(segment, offset kafka.Offset) (position int64, ok bool) {
	for i := range r.ends {
		e := &r.ends[i]
		if e.segment == segment && e.end.base == offset && e.end.position > 0 {
			return e.end.position, true
		}
	}
	return 0, false
}

// clear forgets everything: the log was cut.
func (r *recentReads) clear() { *r = recentReads{} }
