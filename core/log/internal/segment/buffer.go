package segment

import (
	"errors"
	"fmt"
	"time"

	"odradek/core/assert"
	"odradek/core/batch"
	"odradek/core/kafka"
)

// Handing a small batch to the kernel costs several times what copying it does.
// So the small batches of a turn are copied to one place, one behind the other,
// and at the turn's end each segment's are written with one call:
//
//	arena      | a | b | b | a | c | b |          what came in this turn
//	           +---+-------+---+---+---+
//	segment a    1           2                    its spans, in order
//	segment b        1               2
//
// Nothing of this shows: who reads a segment has it written first, and room for
// the batches is taken before they are accepted, so that a full disk refuses an
// append and never a batch that was accepted.
const (
	// BufferBytesMax is the size of the arena: some more than a turn brings,
	// and little enough to stay in the second-level cache.
	BufferBytesMax = 256 << 10
	// BufferedBatchMax is the largest batch that is gathered: copying a larger
	// one twice costs more than the call it saves.
	BufferedBatchMax = 4 << 10
	// reserveBytesMin and reserveBytesMax bound how much room a segment reserves
	// at a time: a quarter of its size. An idle partition keeps little, and a
	// busy one seldom asks.
	reserveBytesMin = 64 << 10
	reserveBytesMax = 8 << 20
	// reservedBatchMin is from which size on a batch that is written at once gets its room first,
	// too. Else ext4 books each block by itself, which is a quarter of what the write costs.
	reservedBatchMin = 64 << 10
)

// WriteBuffer is what the turn has brought to a shard's segments.
type WriteBuffer struct {
	// arena grows to bytesMax at most.
	arena    []byte
	bytesMax int
	// batchMax is gatheredBatchMax, or less in a simulation in which small batches bypass the journal.
	batchMax int
	// segments have unwritten batches in the arena, or had.
	segments []*Segment
	// pieces is what a segment's file is given, kept to be used again.
	pieces [][]byte
}

// span is a range [from, to) of the arena.
type span struct{ from, to int }

// unwritten is the part of a segment that is not yet in its file.
type unwritten struct {
	// gathering is where they are.
	gathering *WriteBuffer
	// spans are the segment's last batches; waiting is their size in all, and
	// first their lowest offset. Invariant: the file has size-waiting bytes.
	spans         []span
	BufferedBytes int64
	FirstBuffered kafka.Offset
	// reserved is up to where the file certainly has room on the device.
	// Invariant: while anything waits, size <= reserved.
	reserved int64
	// reserveAt is the size at which room is asked for again after it was refused.
	reserveAt int64
	listed    bool
}

// gather takes a batch that is to follow the last one, if it is small and there
// is room for it. It reports false if the batch has to be written now.
func (s *Segment) gather(b batch.Batch, g *WriteBuffer) bool {
	if len(b) > g.batchMax || !s.reserve(int64(len(b))) {
		return false
	}
	if len(g.arena)+len(b) > g.bytesMax && g.Flush() != nil {
		return false // the error comes again
	}
	from := len(g.arena)
	g.arena = append(g.arena, b...)
	to := len(g.arena)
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
		s.listed, s.gathering = true, g
		g.segments = append(g.segments, s)
	}
	return true
}

// reserve makes sure that the device has room for so many bytes more.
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

// probeRoom writes so many zeros behind the last batch and cuts them off again. Unlike a
// reservation, a write is given the room that the disk keeps aside. A crash in between leaves a
// torn tail, which recovery cuts.
func (s *Segment) probeRoom(bytes int64) error {
	if err := s.Flush(); err != nil {
		return err
	}
	err := s.File.WriteAt(make([]byte, bytes), kafka.Position(s.Size))
	s.reserved, s.synced = s.Size, -1 // the cut must be synced, too
	return errors.Join(err, s.File.Truncate(s.Size))
}

// Flush writes what waits. An error leaves it waiting: there was room for it, so either
// the device has failed or, env.ErrNoSpace, the file system does not keep its promises.
func (s *Segment) Flush() error {
	if s.BufferedBytes == 0 {
		return nil
	}
	assert.That(s.Size <= s.reserved, "disk space is reserved for buffered appends")
	at := s.Size - s.BufferedBytes
	g := s.gathering
	g.pieces = g.pieces[:0]
	for _, one := range s.spans {
		g.pieces = append(g.pieces, g.arena[one.from:one.to])
	}
	if err := s.File.WriteVector(g.pieces, kafka.Position(at)); err != nil {
		return fmt.Errorf("write %s at %d: %w", s.Name, at, err)
	}
	s.forgetUnwritten()
	return nil
}

// forgetUnwritten is for batches that were written, or whose file goes.
func (s *Segment) forgetUnwritten() { s.spans, s.BufferedBytes = s.spans[:0], 0 }

// giveBack returns room that the segment will not need.
func (s *Segment) giveBack() {
	if s.HasReservation() && s.BufferedBytes == 0 && s.Open() == nil {
		_ = s.File.Truncate(s.Size) // it only matters to the disk's usage
		s.reserved = s.Size
	}
}

// Flush writes what waits, of all segments.
func (g *WriteBuffer) Flush() error {
	for _, s := range g.segments {
		if err := s.Flush(); err != nil {
			return err
		}
		s.listed = false
	}
	g.Discard()
	return nil
}

// Discard empties the arena.
func (g *WriteBuffer) Discard() {
	for _, s := range g.segments {
		s.forgetUnwritten()
		s.listed = false
	}
	clear(g.segments)
	g.segments, g.arena = g.segments[:0], g.arena[:0]
}

// SpaceRetryInterval is how long a full disk is left alone before it is asked again.
const SpaceRetryInterval = 100 * time.Millisecond

// EnsureSpace reserves disk space for the next bytes of an open segment or, if it cannot, checks
// that they can be written now.
func (s *Segment) EnsureSpace(bytes int64) error {
	s.reserveAt = 0 // a full disk may have free space again
	if s.reserve(bytes) {
		return nil
	}
	return s.probeRoom(bytes)
}

// HasReservation reports whether the segment has reserved disk space after its end.
func (s *Segment) HasReservation() bool { return s.reserved > s.Size }

// NewWriteBuffer returns a buffer of bytesMax for batches of up to batchMax bytes.
func NewWriteBuffer(bytesMax, batchMax int) WriteBuffer {
	return WriteBuffer{bytesMax: bytesMax, batchMax: batchMax}
}

// Pending reports whether a segment has used the buffer since the last Flush.
func (g *WriteBuffer) Pending() bool { return len(g.segments) > 0 }
