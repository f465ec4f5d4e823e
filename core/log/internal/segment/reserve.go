package segment

import (
	"errors"
	"time"

	"odradek/core/kafka"
)

const (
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

// reservation is the disk space that a segment holds after its end, until Seal. It counts towards
// the disk's usage, but not towards the file's size.
type reservation struct {
	// reserved is the position up to which disk space is reserved. Invariant: Size <= reserved while
	// BufferedBytes > 0.
	reserved int64
	// reserveAt is the segment size at which a failed reservation is retried.
	reserveAt int64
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

// releaseReservation frees the reserved space after the last batch.
func (s *Segment) releaseReservation() {
	if s.HasReservation() && s.BufferedBytes == 0 && s.Open() == nil {
		_ = s.File.Truncate(s.Size) // a failure only wastes disk space
		s.reserved = s.Size
	}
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
