package sim

import (
	"time"

	"odradek/core/kafka"
	"odradek/core/protocol/walltime"
)

// MissetClock adds an error to the node's wall clock. Unlike after JumpClock, no time has passed,
// and a broker must not delete anything because of it. Repeated small errors simulate drift.
func (n *Node) MissetClock(by time.Duration) {
	n.addError(by)
	n.JumpClock(by)
}

// ClockError returns the sum of the errors in the node's wall clock.
func (n *Node) ClockError() time.Duration { return n.clockError }

// HadClockError reports whether the node's wall clock has had an error at or after an instant.
// It ignores errors that are too small to make two clocks disagree.
func (n *Node) HadClockError(from kafka.Instant) bool {
	return n.hasLargeError() || (n.wrongUntil > 0 && n.wrongUntil >= from)
}

func (n *Node) hasLargeError() bool { return n.clockError.Abs() > walltime.Tolerance/2 }

func (n *Node) addError(by time.Duration) {
	if n.hasLargeError() {
		n.wrongUntil = n.world.Now()
	}
	n.clockError += by
}

// CheckedWall implements walltime.Simulated.
func (s *shard) CheckedWall() kafka.Timestamp {
	w := s.node.world
	since := time.Duration(w.scheduler.Now()) + s.node.clockError
	return w.epoch + kafka.Timestamp(since/time.Millisecond)
}

// injectJump applies the fault node.clock-jump.
func (n *Node) injectJump(by time.Duration) {
	if n.JumpsAreErrors {
		n.addError(by)
	}
	n.jump(by)
}

// correctClock removes the errors from the node's wall clock.
func (n *Node) correctClock() {
	if n.clockError != 0 {
		n.MissetClock(-n.clockError)
	}
}
