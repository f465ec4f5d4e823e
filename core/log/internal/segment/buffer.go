package segment

import (
	"errors"
	"fmt"
	"time"

	"odradek/core/assert"
	"odradek/core/batch"
	"odradek/core/kafka"
)

// A write call for a small batch costs several times as much as copying it. The small batches of a
// turn are therefore copied into one arena, and written at the end of the turn with one call per
// segment:
//
//	arena      | a | b | b | a | c | b |          the appends of this turn
//	           +---+-------+---+---+---+
//	segment a    1           2                    its spans, in order
//	segment b        1               2
//
// Buffering is invisible to callers. A read flushes the segment first. Disk space is reserved
// before a batch is buffered, so a full disk fails the append itself and not the later write.
const (
	// BufferBytesMax is the size of the arena: more than a typical turn needs, and small enough for
	// the L2 cache.
	BufferBytesMax = 256 << 10
	// BufferedBatchMax is the largest batch that is buffered. Above it, the extra copy costs more than
	// the call that it saves.
	BufferedBatchMax = 4 << 10
	// Each reservation of disk space is a quarter of the segment's current size, clamped to
	// [reserveBytesMin, reserveBytesMax]. An idle partition thus holds little space, and a busy one
	// makes few calls.
	reserveBytesMin = 64 << 10
	reserveBytesMax = 8 << 20
	// reservedBatchMin is the size from which an unbuffered batch also reserves disk space before it
	// is written. Without a reservation, ext4 does its space accounting block by block, which takes a
	// quarter of the write's time.
	reservedBatchMin = 64 << 10
)

// WriteBuffer holds the small appends of the current turn, for all segments of a shard on one disk.
type WriteBuffer struct {
	// Invariant: len(arena) <= bytesMax.
	arena    []byte
	bytesMax int
	// batchMax is BufferedBatchMax, or less in a simulation in which small batches bypass the journal.
	batchMax int
	// segments lists the segments that have used the arena since it was last emptied.
	segments []*Segment
	// pieces is the reused argument of WriteVector.
	pieces [][]byte
}

// span is a range [from, to) of the arena.
type span struct{ from, to int }

// unwritten is the part of a segment that is still in the write buffer.
type unwritten struct {
	buffer *WriteBuffer
	// spans are the buffered batches, BufferedBytes their total size and FirstBuffered their first
	// offset. Invariant: the file has Size-BufferedBytes bytes of batches.
	spans         []span
	BufferedBytes int64
	FirstBuffered kafka.Offset
	// reserved is the position up to which disk space is reserved. Invariant: Size <= reserved while
	// BufferedBytes > 0.
	reserved int64
	// reserveAt is the segment size at which a failed reservation is retried.
	reserveAt int64
	listed    bool
}

// tryBuffer buffers the segment's next batch if it is small and disk space can be reserved. It
// returns false if the caller must write the batch directly.
func (s *Segment) tryBuffer(b batch.Batch, w *WriteBuffer) bool {
	if len(b) > w.batchMax || !s.reserve(int64(len(b))) {
		return false
	}
	if len(w.arena)+len(b) > w.bytesMax && w.Flush() != nil {
		return false // the caller's direct write will report the error
	}
	from := len(w.arena)
	w.arena = append(w.arena, b...)
	to := len(w.arena)
	if n := len(s.spans); n > 0 && s.spans[n-1].to == from {
		s.spans[n-1].to = to
	} else {
		s.spans = append(s.spans, span{from, to})
	}
	if s.BufferedBytes == 0 {
		s.FirstBuffered = b.BaseOffset()
	}
	s.BufferedBytes += int64(len(b))
	if !s.listed {
		s.listed, s.buffer = true, w
		w.segments = append(w.segments, s)
	}
	return true
}

// reserve reserves disk space for the next bytes, and reports whether it succeeded.
func (s *Segment) reserve(bytes int64) bool {
	if s.Size+bytes <= s.reserved {
		return true
	}
	if s.Size < s.reserveAt {
		return false
	}
	step := max(bytes, min(max(s.Size/4, reserveBytesMin), reserveBytesMax))
	from := s.Size - s.BufferedBytes
	if err := s.File.Reserve(kafka.Position(from), s.BufferedBytes+step); err != nil {
		s.reserveAt = s.Size + reserveBytesMin
		return false
	}
	s.reserved = s.Size + step
	return true
}

// probeSpace checks that the disk has room for the given number of bytes, by writing zeros after
// the last batch and truncating them again. This can succeed where a reservation fails, because a
// write may use the disk's emergency reserve. A crash before the truncation leaves a torn tail,
// which recovery removes.
func (s *Segment) probeSpace(bytes int64) error {
	if err := s.Flush(); err != nil {
		return err
	}
	err := s.File.WriteAt(make([]byte, bytes), kafka.Position(s.Size))
	s.reserved, s.synced = s.Size, -1 // the truncation must be synced too
	return errors.Join(err, s.File.Truncate(s.Size))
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
	w := s.buffer
	w.pieces = w.pieces[:0]
	for _, one := range s.spans {
		w.pieces = append(w.pieces, w.arena[one.from:one.to])
	}
	if err := s.File.WriteVector(w.pieces, kafka.Position(at)); err != nil {
		return fmt.Errorf("write %s at %d: %w", s.Name, at, err)
	}
	s.clearBuffered()
	return nil
}

// clearBuffered drops the buffered batches, once they are written or the file is closed.
func (s *Segment) clearBuffered() { s.spans, s.BufferedBytes = s.spans[:0], 0 }

// releaseReservation frees the reserved space after the last batch.
func (s *Segment) releaseReservation() {
	if s.HasReservation() && s.BufferedBytes == 0 && s.Open() == nil {
		_ = s.File.Truncate(s.Size) // a failure only wastes disk space
		s.reserved = s.Size
	}
}

// Flush writes the buffered batches of all segments.
func (w *WriteBuffer) Flush() error {
	for _, s := range w.segments {
		if err := s.Flush(); err != nil {
			return err
		}
		s.listed = false
	}
	w.Discard()
	return nil
}

// Discard empties the buffer without writing it.
func (w *WriteBuffer) Discard() {
	for _, s := range w.segments {
		s.clearBuffered()
		s.listed = false
	}
	clear(w.segments)
	w.segments, w.arena = w.segments[:0], w.arena[:0]
}

// SpaceRetryInterval is the pause before a write to a full disk is retried.
const SpaceRetryInterval = 100 * time.Millisecond

// EnsureSpace reserves disk space for the next bytes of an open segment or, if it cannot, checks
// that they can be written now.
func (s *Segment) EnsureSpace(bytes int64) error {
	s.reserveAt = 0 // a full disk may have free space again
	if s.reserve(bytes) {
		return nil
	}
	return s.probeSpace(bytes)
}

// HasReservation reports whether the segment has reserved disk space after its end.
func (s *Segment) HasReservation() bool { return s.reserved > s.Size }

// NewWriteBuffer returns a buffer of bytesMax for batches of up to batchMax bytes.
func NewWriteBuffer(bytesMax, batchMax int) WriteBuffer {
	return WriteBuffer{bytesMax: bytesMax, batchMax: batchMax}
}

// Pending reports whether a segment has used the buffer since the last Flush.
func (w *WriteBuffer) Pending() bool { return len(w.segments) > 0 }
