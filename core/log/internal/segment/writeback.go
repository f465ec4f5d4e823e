package segment

import (
	"time"

	"odradek/core/kafka"
)

// Commits of the journal wait while the device writes a step of a segment: over a millisecond for a
// large one. Small steps cost more operations, of which many devices allow only so many a second,
// and each delays a commit, too. So they pay only at a medium load: at a low one, large steps are
// too rare to be felt, and at a high one, of bytes or of appends, the processor has no time to
// spare for small ones.
const (
	// WritebackBytesMax is the size of a large step, which is as much as smallSteps small ones.
	WritebackBytesMax = 1 << 20
	smallSteps        = 32
	// smallStepInterval is the least time from any step of a shard to a small one.
	smallStepInterval = 2 * time.Millisecond
	// A shard's load is medium while the time that a large step takes to fill is between these.
	highLoadInterval = 50 * time.Millisecond
	lowLoadInterval  = 500 * time.Millisecond
	// appendInterval: the load is also high while appends follow each other faster than this.
	appendInterval = 100 * time.Microsecond
)

// Writeback hands a shard's segments to the device steadily, so that a sync later finds little to
// do. Under Background the kernel writes when it thinks fit, as it does for Kafka.
type Writeback struct {
	// large is the size of a large step.
	large int
	// smallFrom is when the next small step may be made.
	smallFrom kafka.Instant
	// The shard has made so many appends of so many bytes since then, less than a large step.
	appends, bytes int
	since          kafka.Instant
	// mediumUntil is how long the load counts as medium, unless the next large step says otherwise.
	mediumUntil kafka.Instant
}

// NewWriteback returns a pacer whose large steps have stepBytes.
func NewWriteback(stepBytes int, now kafka.Instant) Writeback {
	return Writeback{large: stepBytes, since: now}
}

// Advance is called after an append of so many bytes.
func (w *Writeback) Advance(s *Segment, bytes int, now kafka.Instant) {
	w.appends++
	if w.bytes += bytes; w.bytes >= w.large {
		w.mediumUntil = now
		high := max(highLoadInterval, time.Duration(w.appends)*appendInterval)
		if took := now.Since(w.since); high <= took && took < lowLoadInterval {
			w.mediumUntil = now.Plus(lowLoadInterval)
		}
		w.appends, w.bytes, w.since = 0, 0, now
	}
	step := int64(w.large)
	if w.smallFrom <= now && now < w.mediumUntil {
		step /= smallSteps
	}
	if s.WriteBehind(step) {
		w.smallFrom = now.Plus(smallStepInterval)
	}
}

// WriteBehind hands what was written to the device, and reports whether that was anything. Only
// whole steps go: a page on its way is locked for a while, and the next append goes on in the last.
func (s *Segment) WriteBehind(step int64) bool {
	end := (s.Size - s.BufferedBytes) / step * step
	if end <= s.written {
		return false
	}
	s.File.StartWriteback(kafka.Position(s.written), end-s.written)
	s.written = end
	return true
}
