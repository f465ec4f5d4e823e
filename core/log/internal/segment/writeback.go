package segment

import (
	"time"

	"odradek/core/kafka"
)

// Writeback of a segment's dirty pages is started in steps: byte ranges of a fixed size, either
// large or small. Journal commits wait while the device writes a step, which takes over a
// millisecond for a large one. Small steps shorten that wait, but each one still delays a commit.
// They also need more I/O operations, whose rate many devices limit.
//
// Small steps are therefore used only at a medium load. At a low load, large steps are too rare to
// matter. At a high load, in bytes or in appends, there is no CPU time to spare.
const (
	// WritebackBytesMax is the size of a large step, which equals smallSteps small ones.
	WritebackBytesMax = 1 << 20
	smallSteps        = 32
	// smallStepInterval is the minimum time between any step and the next small one.
	smallStepInterval = 2 * time.Millisecond
	// The load is medium if appending one large step's worth of bytes takes between these two
	// durations.
	highLoadInterval = 50 * time.Millisecond
	lowLoadInterval  = 500 * time.Millisecond
	// The load is also high if the mean time between appends is below appendInterval.
	appendInterval = 100 * time.Microsecond
)

// Writeback starts the writeback of a shard's segments steadily, so that a later sync has little to
// do. Logs with the Background policy leave writeback to the kernel, as Kafka does.
type Writeback struct {
	// large is the size of a large step.
	large int
	// smallFrom is the earliest time of the next small step.
	smallFrom kafka.Instant
	// appends and bytes count the appends of the current load measurement, which began at since. A new
	// measurement begins when bytes reaches the size of a large step.
	appends, bytes int
	since          kafka.Instant
	// mediumUntil is when the load stops counting as medium. Each measurement updates it.
	mediumUntil kafka.Instant
}

// NewWriteback returns a Writeback whose large steps are stepBytes long.
func NewWriteback(stepBytes int, now kafka.Instant) Writeback {
	return Writeback{large: stepBytes, since: now}
}

// Advance accounts for an append to a segment, and starts its writeback if a step is complete.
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

// WriteBehind starts the writeback of the complete steps written so far, and reports whether there
// were any. It leaves out the partial step, because a page under writeback is locked and the next
// append continues in the last page.
func (s *Segment) WriteBehind(step int64) bool {
	end := (s.Size - s.BufferedBytes) / step * step
	if end <= s.written {
		return false
	}
	s.File.StartWriteback(kafka.Position(s.written), end-s.written)
	s.written = end
	return true
}
