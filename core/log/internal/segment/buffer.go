package segment

import (
	"fmt"
	"slices"

	"odradek/core/assert"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/task"
)

// A write call for a small batch costs many times as much as copying it. The journal makes a batch
// durable, so its segment can be written later. Small batches are therefore copied into a queue of
// chunks, and each segment is written with one call for many of them:
//
//	chunks     | a | b | c | a |   | b | a | c | b |   | a | c |          oldest first
//	segment a    ^-----------^-----------^---------------^            each span links to the last
//
// A segment is written when it has SegmentBufferedMax, when the oldest chunk is needed for new
// batches or has expired, and before anything uses its file. Memory is thus bounded, and is shared
// evenly by the partitions that are active. Disk space is reserved before a batch is buffered, so a
// full disk fails the append itself and not the later write.
const (
	// BufferBytesMax is the default limit of the buffered batches of a shard on one disk.
	BufferBytesMax = 16 << 20
	// ChunkBytesMax is the size of a chunk, unless the limit is smaller. A few busy partitions reuse
	// one or two chunks, which fit in the L2 cache.
	ChunkBytesMax = 256 << 10
	// BufferedBatchMax is the largest batch that is buffered. Above it, the extra copy costs more than
	// the call that it saves.
	BufferedBatchMax = 16 << 10
	// SegmentBufferedMax is the size from which combining more batches saves little.
	SegmentBufferedMax = 128 << 10
	// chunkBytesPerSpan sizes a chunk's array of spans, which bounds the overhead of tiny batches.
	chunkBytesPerSpan = 256
)

// WriteBuffer holds the small appends to all segments of a shard on one disk.
type WriteBuffer struct {
	loop *task.Loop
	// chunks are in use, oldest first, and free ones are empty. Together they number at most
	// chunksMax.
	chunks, free          []*chunk
	chunkBytes, chunksMax int
	// batchMax is BufferedBatchMax, or less in a simulation. Invariant: batchMax <= chunkBytes.
	batchMax int
	// pieces is the reused argument of WriteVector.
	pieces [][]byte
}

// chunk holds consecutive appends. Neither slice ever grows beyond its capacity.
type chunk struct {
	bytes []byte
	spans []span
	// live counts the spans that are not written yet; the chunk is free once that is 0. None of the
	// first skipped spans is live.
	live, skipped int
	// began is the time of the first append.
	began kafka.Instant
}

// span holds consecutive batches of one segment.
type span struct {
	bytes    []byte
	previous *span
	chunk    *chunk
	// segment is nil once the span is written.
	segment *Segment
}

// unwritten is the part of a segment that is still in the write buffer.
type unwritten struct {
	// BufferedBytes is the total size of the buffered batches, and FirstBuffered their first offset.
	// Invariant: the file has Size-BufferedBytes bytes of batches.
	BufferedBytes int64
	FirstBuffered kafka.Offset
	// newest is nil if nothing is buffered.
	newest *span
	buffer *WriteBuffer
}

// NewWriteBuffer returns a buffer of bytesMax for batches of up to batchMax bytes. It allocates
// chunks of up to chunkBytes as it needs them.
func NewWriteBuffer(loop *task.Loop, bytesMax, chunkBytes, batchMax int) WriteBuffer {
	chunkBytes = min(chunkBytes, bytesMax)
	return WriteBuffer{loop: loop, chunkBytes: chunkBytes, chunksMax: bytesMax / chunkBytes,
		batchMax: min(batchMax, chunkBytes)}
}

// tryBuffer buffers the segment's next batch if it is small and disk space can be reserved. It
// returns false if the caller must write the batch directly, which also reports any write error.
func (s *Segment) tryBuffer(b batch.Batch, w *WriteBuffer) bool {
	if len(b) > w.batchMax || !s.reserve(int64(len(b))) {
		return false
	}
	if s.BufferedBytes >= SegmentBufferedMax && s.Flush() != nil {
		return false
	}
	c := w.chunkFor(len(b))
	if c == nil {
		return false
	}
	c.add(b, s)
	if s.BufferedBytes == 0 {
		s.FirstBuffered, s.buffer = b.BaseOffset(), w
	}
	s.BufferedBytes += int64(len(b))
	return true
}

// add copies a segment's next batch, and updates the segment's newest span.
func (c *chunk) add(b batch.Batch, s *Segment) {
	from := len(c.bytes)
	c.bytes = append(c.bytes, b...)
	if n := len(c.spans); n > 0 && s.newest == &c.spans[n-1] {
		s.newest.bytes = s.newest.bytes[:len(s.newest.bytes)+len(b)]
		return
	}
	c.spans = append(c.spans, span{bytes: c.bytes[from:], previous: s.newest, chunk: c, segment: s})
	c.live++
	s.newest = &c.spans[len(c.spans)-1]
}

func (c *chunk) fits(size int) bool {
	return len(c.bytes)+size <= cap(c.bytes) && len(c.spans) < cap(c.spans)
}

// chunkFor returns a chunk with room for size bytes. It returns nil if the buffer is full and the
// segments of its oldest chunk cannot be written.
func (w *WriteBuffer) chunkFor(size int) *chunk {
	if n := len(w.chunks); n > 0 && w.chunks[n-1].fits(size) {
		return w.chunks[n-1]
	}
	for len(w.chunks) == w.chunksMax {
		if w.WriteOldest() != nil {
			return nil
		}
	}
	var c *chunk
	if n := len(w.free); n > 0 {
		c, w.free = w.free[n-1], w.free[:n-1]
	} else {
		c = &chunk{bytes: make([]byte, 0, w.chunkBytes),
			spans: make([]span, 0, w.chunkBytes/chunkBytesPerSpan+1)}
	}
	c.began = w.loop.Now()
	w.chunks = append(w.chunks, c)
	return c
}

// Oldest returns a time no later than the append of any buffered batch, or Never if there is none.
func (w *WriteBuffer) Oldest() kafka.Instant {
	if len(w.chunks) == 0 {
		return kafka.Never
	}
	return w.chunks[0].began
}

// WriteOldest flushes the segment that has the oldest buffered batch. The buffer must not be empty.
func (w *WriteBuffer) WriteOldest() error { return w.oldestSegment().Flush() }

// Discard empties the buffer without writing it.
func (w *WriteBuffer) Discard() {
	for len(w.chunks) > 0 {
		w.oldestSegment().clearBuffered()
	}
}

// oldestSegment returns the segment that has the oldest buffered batch.
func (w *WriteBuffer) oldestSegment() *Segment {
	c := w.chunks[0]
	for c.spans[c.skipped].segment == nil {
		c.skipped++
	}
	return c.spans[c.skipped].segment
}

// recycle frees a chunk that has no live span.
func (w *WriteBuffer) recycle(c *chunk) {
	at := slices.Index(w.chunks, c)
	w.chunks = slices.Delete(w.chunks, at, at+1)
	c.bytes, c.spans, c.skipped = c.bytes[:0], c.spans[:0], 0
	w.free = append(w.free, c)
}

// Shrink releases the memory of half of the free chunks, rounded down.
func (w *WriteBuffer) Shrink() {
	w.free = slices.Delete(w.free, 0, len(w.free)/2)
}

// IsIdle reports whether there is nothing to write, and nothing for Shrink to release.
func (w *WriteBuffer) IsIdle() bool { return len(w.chunks) == 0 && len(w.free) <= 1 }

// gather returns the buffered bytes from a position of the segment on. The pieces are valid until
// the buffer is used again.
func (s *Segment) gather(from int64) [][]byte {
	w := s.buffer
	pieces := w.pieces[:0]
	for one, left := s.newest, s.Size-from; left > 0; one = one.previous {
		skipped := max(int64(len(one.bytes))-left, 0)
		pieces = append(pieces, one.bytes[skipped:])
		left -= int64(len(one.bytes))
	}
	slices.Reverse(pieces)
	w.pieces = pieces
	return pieces
}

// AppendBuffered appends to dst a range of the segment, which must be buffered.
func (s *Segment) AppendBuffered(dst []byte, position kafka.Position, length int64) []byte {
	from := int64(position)
	assert.That(s.Size-s.BufferedBytes <= from && from+length <= s.Size,
		"only buffered batches are read from the buffer")
	pieces := s.gather(from)
	left := int(length)
	for _, piece := range pieces {
		piece = piece[:min(len(piece), left)]
		dst = append(dst, piece...)
		left -= len(piece)
	}
	clear(pieces)
	return dst
}

// Flush writes the segment's buffered batches. After an error they stay buffered. Their space was
// reserved, so an error means that the device has failed or, if it is env.ErrNoSpace, that the file
// system did not honour the reservation.
func (s *Segment) Flush() error {
	if s.BufferedBytes == 0 {
		return nil
	}
	assert.That(s.Size <= s.reserved, "disk space is reserved for buffered appends")
	at := s.Size - s.BufferedBytes
	pieces := s.gather(at)
	defer clear(pieces)
	if err := s.File.WriteVector(pieces, kafka.Position(at)); err != nil {
		return fmt.Errorf("write %s at %d: %w", s.Name, at, err)
	}
	s.clearBuffered()
	return nil
}

// FlushUpTo is Flush, if any byte before a position is buffered.
func (s *Segment) FlushUpTo(position int64) error {
	if position <= s.Size-s.BufferedBytes {
		return nil
	}
	return s.Flush()
}

// clearBuffered drops the buffered batches, once they are written or the file is closed.
func (s *Segment) clearBuffered() {
	for one := s.newest; one != nil; {
		c, previous := one.chunk, one.previous
		*one = span{}
		if c.live--; c.live == 0 {
			s.buffer.recycle(c)
		}
		one = previous
	}
	s.unwritten = unwritten{}
}
