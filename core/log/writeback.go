package log

import (
	"time"

	"odradek/core/kafka"
)

// Commits of the journal wait while the device writes a step of a segment: over a millisecond for a
// large one. Small steps cost more operations, of which many devices allow only so many a second.
const (
	// writebackBytesMin and writebackBytesMax are the sizes of steps, powers of two.
	writebackBytesMin = 32 << 10
	writebackBytesMax = 1 << 20
	// smallStepInterval is the least time from any step of a shard to a small one.
	smallStepInterval = 2 * time.Millisecond
)

// writeback hands a shard's segments to the device steadily, so that a sync later finds little to
// do. Steps are small at a low load, and grow with it. Under Background the kernel writes when it
// thinks fit, as it does for Kafka.
type writeback struct {
	// smallFrom is when the next small step may be made.
	smallFrom kafka.Instant
}

// advance is called after an append.
func (w *writeback) advance(s *segment, now kafka.Instant) {
	step := int64(writebackBytesMax)
	if now >= w.smallFrom {
		step = writebackBytesMin
	}
	if s.writeBehind(step) {
		w.smallFrom = now.Plus(smallStepInterval)
	}
}

// writeBehind hands what was written to the device, and reports whether that was anything. Only
// whole steps go: a page on its way is locked for a while, and the next append goes on in the last.
func (s *segment) writeBehind(step int64) bool {
	end := (s.size - s.waiting) &^ (step - 1)
	if end <= s.written {
		return false
	}
	s.file.StartWriteback(kafka.Position(s.written), end-s.written)
	s.written = end
	return true
}
