package log

import (
	"errors"
	"fmt"
	"hash/crc32"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/internal/fileio"
	"odradek/core/kafka"
	"odradek/core/log/internal/batchfile"
	"odradek/core/log/internal/digest"
	"odradek/core/log/internal/index"
	"odradek/core/log/internal/segment"
	"odradek/core/task"
)

// Verification checks stored batches. The CRC does not cover the first 17 bytes of a batch, so
// these are checked against their surroundings:
//
//	base offset   within the segment, and overlapping neither neighbour
//	length        within the segment; a wrong one also fails the CRC
//	leader epoch  as in the leader epoch cache
//	magic         2
//
// Only the segment's digests detect a base offset that moves within a gap left by compaction, and
// the batches of another log; see foreign.go.

const (
	// verifyStepBytes is how much is read and checked before other tasks run. Batches are checked in
	// pieces, so a corrupt length allocates nothing. Checksumming through mmap instead of this copy
	// was no cheaper: 0.31 against 0.27 CPU seconds per GiB.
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

func unlessDefect(err error) error {
	if isDefect(err) {
		return nil
	}
	return err
}

// cursor is a batch boundary in a segment. Its Base is the end offset of the previous batch.
type cursor struct {
	index.Boundary
	segment    *segment.Segment
	generation int
}

// isValid reports whether a cursor's segment is still part of the log, and the log was not
// truncated or repaired since the cursor was created.
func (l *Log) isValid(c *cursor) bool {
	return c.segment != nil && l.Failed() == nil && !l.truncating &&
		c.generation == l.compaction.generation &&
		l.chain.Segments[l.chain.Find(c.segment.Base)] == c.segment
}

// Verify checks the batches that Read would return for an offset and maxBytes, compares their spans
// with the digests, and records corrupt ranges: see Corruptions. It returns the offset at which to
// continue, which is not above from if the log ends there. ErrInterrupted means that the log
// changed, and the call can be retried. Other errors mean that the disk cannot be read.
//
// A span has up to several megabytes, so Verify suits sequential readers; see also ReadChecked.
func (l *Log) Verify(t *task.Task, from kafka.Offset, maxBytes int) (kafka.Offset, error) {
	v := verifier{log: l, task: t, comparesDigests: true}
	if err := v.resume(from, int64(maxBytes)); err != nil {
		return from, err
	}
	return v.Base, nil
}

// lastVerify is where the latest call of Verify or ReadChecked ended, and how many bytes it read.
type lastVerify struct {
	cursor
	bytes int64
}

// verifier checks the batches of one segment.
type verifier struct {
	cursor
	log  *Log
	task *task.Task
	// end and spans are those of the segment at the start of the run.
	end   index.Boundary
	spans digest.Spans
	// comparesDigests is set if each span is compared with its digest before its batches are checked.
	comparesDigests bool
	// visit, if set, is called for each intact batch.
	visit func(position int64, h batchfile.Header)
	// window holds the file's bytes from windowAt on. read counts all bytes read.
	window         []byte
	windowAt, read int64
	kept           keptBytes
	// readAtYield is the value of read when the task last yielded.
	readAtYield int64
	// until, if positive, is the position up to which the run expects to read.
	until int64
}

// resume is like run, but needs no index lookup if it continues the log's latest verification.
func (v *verifier) resume(from kafka.Offset, maxBytes int64) error {
	last := &v.log.integrity.last
	v.cursor = last.cursor
	err := v.run(from, maxBytes)
	if awaitShedding(v.task, err) {
		v.cursor = cursor{}
		err = v.run(from, maxBytes)
	}
	if err == nil {
		*last = lastVerify{v.cursor, v.read}
	}
	return err
}

// run checks about maxBytes of the batches from an offset on, within one segment.
func (v *verifier) run(from kafka.Offset, maxBytes int64) error {
	l := v.log
	l.awaitFile(v.task, l.chain.BatchesFrom(from))
	if l.Failed() != nil || l.truncating {
		return ErrInterrupted
	}
	s := l.chain.BatchesFrom(from)
	if s == nil {
		v.cursor = cursor{Boundary: index.Boundary{Base: from}}
		return nil
	}
	resumes := v.segment == s && v.Base == from && l.isValid(&v.cursor)
	return v.with(s, func() error {
		if !resumes {
			if err := v.seek(from); err != nil {
				return err
			}
		}
		return v.advance(from, maxBytes)
	})
}

// with prepares the verifier for a segment, and keeps that open while it calls work.
func (v *verifier) with(s *segment.Segment, work func() error) error {
	l := v.log
	v.segment, v.generation = s, l.compaction.generation
	v.end = index.Boundary{Base: s.Next, Position: s.Size}
	v.spans = s.Spans
	s.Acquire()
	defer s.Release()
	if err := s.Open(); err != nil {
		return err
	}
	if err := s.Flush(); err != nil {
		return l.writeFailed(err)
	}
	v.window, l.home.verifyBuffer = l.home.verifyBuffer[:0], nil
	defer func() { l.home.verifyBuffer = v.window }()
	return work()
}

// seek moves to a batch boundary at or before an offset. When the offset index points to a batch,
// seek verifies that batch and moves to its end. Without the check, a batch whose base offset is
// corrupt and too low could appear to precede the offset, and be skipped.
func (v *verifier) seek(offset kafka.Offset) error {
	v.Boundary = v.segment.IntactFrom(offset)
	for limit := v.end.Position; offset > v.Base; {
		position, err := v.lookUp(func(x *index.Offsets) (int64, error) {
			return x.Floor(nil, limit, offset)
		})
		if err != nil || position <= v.Position || position > limit {
			return err
		}
		h, err := v.check(index.Boundary{Base: v.Base, Position: position})
		if err == nil && h.Next <= offset && v.follows(h, position) {
			v.Boundary = index.Boundary{Base: h.Next, Position: position + h.Size}
			return nil
		}
		if err != nil && !isDefect(err) {
			return err
		}
		limit = position - 1
	}
	return nil
}

// follows reports whether the offsets of the indexed batch at a position are confirmed, either by
// its offset index entry or by the base offset of the next batch. The second check is needed
// because Apache Kafka's index entries may have the offset of a later batch.
func (v *verifier) follows(h batchfile.Header, position int64) bool {
	indexed, err := v.lookUp(func(x *index.Offsets) (int64, error) { return x.Before(nil, h.Next-1) })
	if err == nil && indexed == position {
		return true
	}
	next, err := v.header(position + h.Size)
	return err == nil && next.Base == h.Next
}

// lookUp searches the offset index. The search must not block, because the index could be truncated
// meanwhile. If the entries are not in the page cache, lookUp prefetches them and searches again.
func (v *verifier) lookUp(search func(*index.Offsets) (int64, error)) (int64, error) {
	for range coldTriesMax {
		if !v.log.isValid(&v.cursor) {
			return 0, ErrInterrupted
		}
		position, err := search(&v.segment.Offsets)
		if !fileio.IsCold(err) {
			return position, err
		}
		v.log.noteCold(v.segment, err)
		err = v.log.prefetchCold(v.task)
		if errors.Is(err, env.ErrIO) {
			v.segment.Offsets.Suspect = true
			v.log.rebuildSoon(v.segment)
		}
		if err != nil {
			return 0, err
		}
	}
	return 0, env.ErrCold
}

// advance checks the batches from the cursor through the first one that ends after offset from. It
// then continues while the total size, counted from that batch, fits in maxBytes.
func (v *verifier) advance(from kafka.Offset, maxBytes int64) error {
	first, comparedEnd := v.Position, v.Position
	for v.Position < v.end.Position {
		if after, ok := v.segment.SkipCorruption(v.Position); ok {
			v.Boundary = after
			continue
		}
		if v.Base <= from {
			first, v.until = v.Position, v.Position+maxBytes+batch.HeaderSize
		} else if h, err := v.header(v.Position); err == nil &&
			v.Position+h.Size-first > maxBytes {
			return nil
		}
		if v.comparesDigests && v.Position >= comparedEnd {
			var err error
			if comparedEnd, err = v.compareAt(v.Position); err != nil {
				return err
			}
			continue // the batch may be in a corrupt range now
		}
		h, err := v.check(v.Boundary)
		if err != nil {
			if err = v.isolate(h, err); err != nil {
				return err
			}
			continue
		}
		if v.visit != nil {
			v.visit(v.Position, h)
		}
		v.Boundary = index.Boundary{Base: h.Next, Position: v.Position + h.Size}
	}
	v.Base = max(v.Base, v.end.Base)
	return nil
}

// bytesAt returns at least need bytes from a position on. They are valid until the next call.
func (v *verifier) bytesAt(position int64, need int) ([]byte, error) {
	if position >= v.kept.from && position+int64(need) <= v.kept.end {
		return v.keptAt(position, need)
	}
	if in := position - v.windowAt; in >= 0 && in+int64(need) <= int64(len(v.window)) {
		return v.window[in:], nil
	}
	until := v.until
	if position < v.kept.from && v.kept.bytes != nil {
		until = v.kept.from
	}
	want := min(verifyStepBytes, v.end.Position-position)
	if left := until - position; left >= int64(need) {
		want = min(want, left)
	}
	if int64(cap(v.window)) < want {
		v.window = make([]byte, want)
	}
	v.window = v.window[:0]
	n, err := v.readStep(v.window[:want], position, need)
	if err != nil {
		return nil, err
	}
	v.window, v.windowAt = v.window[:n], position
	return v.window, nil
}

// readStep reads at least need bytes from a position on.
func (v *verifier) readStep(p []byte, position int64, need int) (int, error) {
	// Yield once per step, not per read: an urgent task loses its priority when it yields.
	if v.read-v.readAtYield >= verifyStepBytes {
		v.readAtYield = v.read
		v.task.Yield()
	}
	n, err := v.segment.File.ReadAt(v.task, p, kafka.Position(position))
	switch {
	case !v.log.isValid(&v.cursor):
		return 0, ErrInterrupted
	case err != nil:
		return 0, fmt.Errorf("read %s at %d: %w", v.segment.Name, position, err)
	case n < need:
		return 0, errShortFile
	}
	v.read += int64(n)
	return n, nil
}

// header reads and checks the header at a position.
func (v *verifier) header(position int64) (batchfile.Header, error) {
	if position+batch.HeaderSize > v.end.Position {
		return batchfile.Header{}, errLength
	}
	raw, err := v.bytesAt(position, batch.HeaderSize)
	if err != nil {
		return batchfile.Header{}, err
	}
	b := batch.Batch(raw[:batch.HeaderSize])
	h := batchfile.ReadHeader(b)
	switch {
	case b.Magic() != batch.MagicV2:
		err = errMagic
	case h.Size < batch.HeaderSize || position+h.Size > v.end.Position:
		err = errLength
	default:
		err = v.log.checkHeader(h, v.segment.Base, v.end.Base)
	}
	return h, err
}

// checkHeader checks that a batch lies within [from, end) and has the leader epoch of its offsets.
func (l *Log) checkHeader(h batchfile.Header, from, end kafka.Offset) error {
	switch {
	case h.Base < from || h.Next <= h.Base || h.Next > end:
		return errOffsets
	case !l.epochFits(h.Next-1, h.Epoch):
		return errEpoch
	}
	return nil
}

// epochFits reports whether the leader epoch cache allows an epoch at an offset. If a batch and the
// cache disagree, an unreplicated log has no peer to show which is right. Such a log rejects only
// an epoch that is negative or above the latest one.
func (l *Log) epochFits(offset kafka.Offset, epoch kafka.LeaderEpoch) bool {
	known := l.epochs.At(offset)
	if known == epoch || known < 0 || epoch == kafka.NoLeaderEpoch || l.integrity.epochsDiffer {
		return true
	}
	replicated := l.config.Replicated || l.topic == kafka.MetadataTopic
	return !replicated && epoch >= 0 && epoch <= l.epochs.Latest()
}

// check verifies the batch at a boundary.
func (v *verifier) check(at index.Boundary) (batchfile.Header, error) {
	h, err := v.header(at.Position)
	if err != nil {
		return h, err
	}
	if h.Base < at.Base {
		return h, errOffsets
	}
	end := at.Position + h.Size
	sum, err := v.checksum(digest.Range{From: at.Position, End: end})
	if err != nil {
		return h, err
	}
	if sum != h.CRC {
		return h, errChecksum
	}
	if h.Base > at.Base { // either compaction left a gap, or the base offset is corrupt and too high
		next, err := v.header(end)
		if err == nil && next.Base < h.Next && v.segment.CorruptionAt(end) == nil {
			return h, errOverlap
		} else if err != nil && !isDefect(err) {
			return h, err
		}
	}
	return h, nil
}

// checksum computes the CRC of a batch that occupies a range.
func (v *verifier) checksum(r digest.Range) (sum uint32, _ error) {
	for position := r.From + checksummedFrom; position < r.End; {
		data, err := v.bytesAt(position, 1)
		if err != nil {
			return 0, err
		}
		data = data[:min(int64(len(data)), r.End-position)]
		sum = crc32.Update(sum, crc32.MakeTable(crc32.Castagnoli), data)
		position += int64(len(data))
	}
	return sum, nil
}

// isolate records the corrupt range that starts at the cursor, and moves past it. If cause is not a
// defect, such as a read error, isolate only returns it.
func (v *verifier) isolate(h batchfile.Header, cause error) error {
	if !isDefect(cause) {
		return cause
	}
	position := v.Position
	if errors.Is(cause, errOverlap) {
		next, err := v.header(position + h.Size)
		if err == nil && next.Base-v.Base != h.Next-h.Base {
			position, h = position+h.Size, next // the next batch may be the corrupt one, so include both
		}
	}
	end, err := v.nextIntact(position, h)
	if err != nil || !v.log.isValid(&v.cursor) {
		return errors.Join(err, interruptedIf(err == nil))
	}
	if c := v.segment.CorruptionFrom(v.Base); c != nil && c.Position > v.Position &&
		c.Position < end.Position {
		end = index.Boundary{Base: c.Offset, Position: c.Position}
	}
	v.log.record(v.segment, &Corruption{File: v.segment.Name, Position: v.Position, Offset: v.Base,
		Length: end.Position - v.Position, End: end.Base, Cause: cause})
	v.Boundary = end
	return nil
}

// nextIntact returns the start of the first intact batch after a corrupt one, or else the segment's
// end. The candidate positions come from the corrupt batch's length, from that length with any one
// bit flipped, and from the offset index.
func (v *verifier) nextIntact(position int64, corrupt batchfile.Header) (index.Boundary, error) {
	length := uint32(corrupt.Size - batch.PrefixSize)
	candidates := []int64{position + corrupt.Size}
	for bit := range 32 {
		candidates = append(candidates, position+batch.PrefixSize+int64(length^1<<bit))
	}
	best := v.end
	try := func(at int64) error {
		if at < position+batch.HeaderSize || at >= best.Position {
			return nil
		}
		h, err := v.check(index.Boundary{Base: v.Base + 1, Position: at})
		if err == nil {
			best = index.Boundary{Base: h.Base, Position: at}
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
	for at := position; at < best.Position; {
		next, err := v.lookUp(func(x *index.Offsets) (int64, error) { return x.After(at) })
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

// checkHeaders calls checkHeader for complete batches that were read at a boundary, and returns
// their end offset. Compaction must not act on a corrupt base offset.
func (l *Log) checkHeaders(
	s *segment.Segment, at index.Boundary, batches []byte,
) (kafka.Offset, error) {
	for len(batches) > 0 {
		h := batchfile.ReadHeader(batches)
		if err := l.checkHeader(h, at.Base, s.Next); err != nil {
			return 0, fmt.Errorf("%w: %s at %d: %w", ErrCorrupt, s.Name, at.Position, err)
		}
		at, batches = index.Boundary{Base: h.Next, Position: at.Position + h.Size}, batches[h.Size:]
	}
	return at.Base, nil
}
