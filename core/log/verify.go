package log

import (
	"errors"
	"fmt"
	"hash/crc32"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// Verification checks stored batches. The CRC does not cover the first 17 bytes of a batch, so
// these are checked against their surroundings:
//
//	base offset   within the segment, and overlapping neither neighbor
//	length        within the segment; a wrong one also fails the CRC
//	leader epoch  as in the leader epoch cache
//	magic         2
//
// A base offset that moves within a gap left by compaction cannot be detected.

const (
	// verifyStepBytes is how much is read and checked before other tasks run. Batches are checked in
	// pieces, so a corrupt length allocates nothing.
	verifyStepBytes = 128 << 10
	// checksummedFrom is the first byte of a batch that its CRC covers.
	checksummedFrom = 21
)

// A defect is the reason why a batch is corrupt.
type defect string

// Error implements error.
func (d defect) Error() string { return string(d) }

const (
	errMagic     defect = "invalid magic byte"
	errLength    defect = "invalid batch length"
	errOffsets   defect = "offsets out of order"
	errOverlap   defect = "offsets overlap the next batch"
	errEpoch     defect = "wrong leader epoch"
	errChecksum  defect = "CRC mismatch"
	errShortFile defect = "the file is too short"
)

func isDefect(err error) bool {
	var d defect
	return errors.As(err, &d)
}

// cursor is a batch boundary. Its base is the end of the batch before it.
type cursor struct {
	mark
	segment *segment
	cuts    int
}

// holds reports whether a cursor is still valid: its segment is part of the log, which was not
// truncated or repaired since.
func (l *Log) holds(c *cursor) bool {
	return c.segment != nil && l.Failed() == nil && !l.truncating && c.cuts == l.compaction.cuts &&
		l.chain.segments[l.chain.find(c.segment.base)] == c.segment
}

// Verify checks the batches that Read would return for an offset and maxBytes, and records what is
// corrupt: see Corruptions. It returns the offset at which to continue, which is not above from if
// the log ends there. ErrInterrupted: the log changed, and the call can be retried. Other errors
// mean that the disk cannot be read.
func (l *Log) Verify(t *task.Task, from kafka.Offset, maxBytes int) (kafka.Offset, error) {
	v := verifier{log: l, task: t, cursor: l.integrity.last}
	err := v.run(from, int64(maxBytes))
	if awaitShedding(t, err) {
		v.cursor = cursor{}
		err = v.run(from, int64(maxBytes))
	}
	if err != nil {
		return from, err
	}
	l.integrity.last = v.cursor
	return v.base, nil
}

// verifier checks the batches of one segment.
type verifier struct {
	cursor
	log  *Log
	task *task.Task
	// end is the end of the segment at the start of the run.
	end mark
	// visit, if set, is called for each intact batch.
	visit func(position int64, h header)
	// window holds the file's bytes from windowAt on. read counts all bytes read.
	window         []byte
	windowAt, read int64
}

func (v *verifier) run(from kafka.Offset, maxBytes int64) error {
	l := v.log
	l.awaitFile(v.task, l.chain.batchesFrom(from))
	if l.Failed() != nil || l.truncating {
		return ErrInterrupted
	}
	s := l.chain.batchesFrom(from)
	if s == nil {
		v.cursor = cursor{mark: mark{base: from}}
		return nil
	}
	resumes := v.segment == s && v.base == from && l.holds(&v.cursor)
	v.segment, v.cuts, v.end = s, l.compaction.cuts, mark{s.next, s.size}
	s.acquire()
	defer s.release()
	if err := s.open(); err != nil {
		return err
	}
	if err := s.writeOut(); err != nil {
		return l.writeFailed(err)
	}
	v.window, l.home.verifyBuffer = l.home.verifyBuffer[:0], nil
	defer func() { l.home.verifyBuffer = v.window }()
	if !resumes {
		if err := v.seek(from); err != nil {
			return err
		}
	}
	return v.advance(from, maxBytes)
}

// batchesFrom returns the segment that Read uses for an offset, or nil. It skips segments that
// compaction has emptied.
func (c *chain) batchesFrom(offset kafka.Offset) *segment {
	for _, s := range c.segments[c.find(offset):] {
		if s.next > offset && s.size > 0 {
			return s
		}
	}
	return nil
}

// seek moves to a boundary at or before an offset. It starts after an intact batch, so that a batch
// whose base offset has decreased is not mistaken for an earlier one.
func (v *verifier) seek(offset kafka.Offset) error {
	v.mark = v.segment.intactFrom(offset)
	for limit := v.end.position; offset > v.base; {
		position, err := v.lookUp(func(x *offsetIndex) (int64, error) {
			return x.floor(nil, limit, offset)
		})
		if err != nil || position <= v.position || position > limit {
			return err
		}
		h, err := v.check(mark{v.base, position})
		if err == nil && h.next <= offset && v.follows(h, position) {
			v.mark = mark{h.next, position + h.size}
			return nil
		}
		if err != nil && !isDefect(err) {
			return err
		}
		limit = position - 1
	}
	return nil
}

// follows reports whether the offset index confirms the offsets of a batch that it points to. An
// index written by Apache Kafka may have a later batch's offset; then the next batch confirms them.
func (v *verifier) follows(h header, position int64) bool {
	indexed, err := v.lookUp(func(x *offsetIndex) (int64, error) { return x.before(nil, h.next-1) })
	if err == nil && indexed == position {
		return true
	}
	next, _, err := v.header(position + h.size)
	return err == nil && next.base == h.next
}

// lookUp searches the offset index. The search itself never waits, because the index could be
// truncated meanwhile.
func (v *verifier) lookUp(search func(*offsetIndex) (int64, error)) (int64, error) {
	for range coldTriesMax {
		if !v.log.holds(&v.cursor) {
			return 0, ErrInterrupted
		}
		position, err := search(&v.segment.offsets)
		if !isCold(err) {
			return position, err
		}
		v.log.noteCold(v.segment, err)
		if err := v.log.warm(v.task); err != nil {
			return 0, err
		}
	}
	return 0, env.ErrCold
}

// advance checks at least one batch that ends after from, and continues while they fit in maxBytes.
func (v *verifier) advance(from kafka.Offset, maxBytes int64) error {
	for first := v.position; v.position < v.end.position; {
		if c := v.segment.corruptionAt(v.position); c != nil {
			v.mark = c.after()
			continue
		}
		if v.base <= from {
			first = v.position
		} else if h, _, err := v.header(v.position); err == nil &&
			v.position+h.size-first > maxBytes {
			return nil
		}
		h, err := v.check(v.mark)
		if err != nil {
			if err = v.isolate(h, err); err != nil {
				return err
			}
			continue
		}
		if v.visit != nil {
			v.visit(v.position, h)
		}
		v.mark = mark{h.next, v.position + h.size}
	}
	v.base = max(v.base, v.end.base)
	return nil
}

// bytesAt returns at least need bytes from a position on. They are valid until the next call.
func (v *verifier) bytesAt(position int64, need int) ([]byte, error) {
	if in := position - v.windowAt; in >= 0 && in+int64(need) <= int64(len(v.window)) {
		return v.window[in:], nil
	}
	if v.read > 0 {
		v.task.Yield()
	}
	want := min(verifyStepBytes, v.end.position-position)
	if int64(cap(v.window)) < want {
		v.window = make([]byte, want)
	}
	v.window = v.window[:0]
	n, err := v.segment.file.ReadAt(v.task, v.window[:want], kafka.Position(position))
	switch {
	case !v.log.holds(&v.cursor):
		return nil, ErrInterrupted
	case err != nil:
		return nil, fmt.Errorf("read %s at %d: %w", v.segment.name, position, err)
	case n < need:
		return nil, errShortFile
	}
	v.window, v.windowAt, v.read = v.window[:n], position, v.read+int64(n)
	return v.window, nil
}

// header reads and checks the header at a position, and returns it with its CRC.
func (v *verifier) header(position int64) (header, uint32, error) {
	if position+batch.HeaderSize > v.end.position {
		return header{}, 0, errLength
	}
	raw, err := v.bytesAt(position, batch.HeaderSize)
	if err != nil {
		return header{}, 0, err
	}
	b := batch.Batch(raw[:batch.HeaderSize])
	h := readHeader(b)
	switch {
	case b.Magic() != batch.MagicV2:
		err = errMagic
	case h.size < batch.HeaderSize || position+h.size > v.end.position:
		err = errLength
	default:
		err = v.log.checkPlace(h, v.segment.base, v.end.base)
	}
	return h, b.CRC(), err
}

// checkPlace checks that a batch lies between two offsets and has their leader epoch.
func (l *Log) checkPlace(h header, from, end kafka.Offset) error {
	switch {
	case h.base < from || h.next <= h.base || h.next > end:
		return errOffsets
	case !l.epochFits(h.next-1, h.epoch):
		return errEpoch
	}
	return nil
}

// epochFits reports whether the leader epoch cache allows an epoch at an offset. Without a peer to
// settle a disagreement, only an impossible epoch counts against the batch.
func (l *Log) epochFits(offset kafka.Offset, epoch kafka.LeaderEpoch) bool {
	known := l.epochs.at(offset)
	if known == epoch || known < 0 || epoch == kafka.NoLeaderEpoch || l.integrity.epochsDiffer {
		return true
	}
	replicated := l.config.Replicated || l.topic == kafka.MetadataTopic
	return !replicated && epoch >= 0 && epoch <= l.epochs.latest()
}

// check verifies the batch at a boundary.
func (v *verifier) check(at mark) (header, error) {
	h, want, err := v.header(at.position)
	if err != nil {
		return h, err
	}
	if h.base < at.base {
		return h, errOffsets
	}
	sum, end := uint32(0), at.position+h.size
	for position := at.position + checksummedFrom; position < end; {
		piece, err := v.bytesAt(position, 1)
		if err != nil {
			return h, err
		}
		piece = piece[:min(int64(len(piece)), end-position)]
		sum = crc32.Update(sum, crc32.MakeTable(crc32.Castagnoli), piece)
		position += int64(len(piece))
	}
	if sum != want {
		return h, errChecksum
	}
	if h.base > at.base { // a gap left by compaction, or an increased base offset
		next, _, err := v.header(end)
		if err == nil && next.base < h.next {
			return h, errOverlap
		} else if err != nil && !isDefect(err) {
			return h, err
		}
	}
	return h, nil
}

// isolate records the corrupt range that starts at the cursor, and moves past it. A cause that is
// not a defect of the batch is returned.
func (v *verifier) isolate(h header, cause error) error {
	if !isDefect(cause) {
		return cause
	}
	position := v.position
	if errors.Is(cause, errOverlap) {
		next, _, err := v.header(position + h.size)
		if err == nil && next.base-v.base != h.next-h.base {
			position, h = position+h.size, next // either of the two batches may be wrong
		}
	}
	end, err := v.nextIntact(position, h)
	if err != nil || !v.log.holds(&v.cursor) {
		return errors.Join(err, interruptedIf(err == nil))
	}
	if c := v.segment.corruptionFrom(v.base); c != nil && c.Position > v.position &&
		c.Position < end.position {
		end = mark{c.Offset, c.Position}
	}
	v.log.record(&Corruption{File: v.segment.name, Position: v.position, Offset: v.base,
		Length: end.position - v.position, End: end.base, Cause: cause, segment: v.segment})
	v.mark = end
	return nil
}

// nextIntact finds an intact batch after a corrupt one that claims a size: by that size, by that
// size with one bit flipped, or by the offset index. It returns the segment's end if there is none.
func (v *verifier) nextIntact(position int64, corrupt header) (mark, error) {
	length := uint32(corrupt.size - batch.PrefixSize)
	candidates := []int64{position + corrupt.size}
	for bit := range 32 {
		candidates = append(candidates, position+batch.PrefixSize+int64(length^1<<bit))
	}
	best := v.end
	try := func(at int64) error {
		if at < position+batch.HeaderSize || at >= best.position {
			return nil
		}
		h, err := v.check(mark{v.base + 1, at})
		if err == nil {
			best = mark{h.base, at}
		} else if !isDefect(err) {
			return err
		}
		return nil
	}
	for _, at := range candidates {
		if err := try(at); err != nil {
			return best, err
		}
	}
	for at := position; at < best.position; {
		next, err := v.lookUp(func(x *offsetIndex) (int64, error) { return x.after(at) })
		if err == nil && next > at {
			err = try(next)
		}
		if err != nil || next <= at {
			return best, err
		}
		at = next
	}
	return best, nil
}

// after returns the first indexed position above the given one, or 0. It does not wait.
func (x *offsetIndex) after(position int64) (int64, error) {
	i, err := x.search(nil, func(entry []byte) bool {
		_, at := x.decode(entry)
		return at > position
	})
	if err != nil || i == x.count() {
		return 0, err
	}
	_, position, err = x.at(nil, i)
	return position, err
}

// checkPlaces checks the offsets and leader epochs of whole batches that were read from a segment
// at a boundary, and returns where they end. Compaction must not act on a corrupt base offset.
func (l *Log) checkPlaces(s *segment, at mark, batches []byte) (kafka.Offset, error) {
	for len(batches) > 0 {
		h := readHeader(batches)
		if err := l.checkPlace(h, at.base, s.next); err != nil {
			return 0, fmt.Errorf("%w: %s at %d: %w", ErrCorrupt, s.name, at.position, err)
		}
		at, batches = mark{h.next, at.position + h.size}, batches[h.size:]
	}
	return at.base, nil
}
