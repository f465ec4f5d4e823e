package walltime

import (
	"math"

	"odradek/core/env"
	"odradek/core/kafka"
)

// Suspended is the expiry time while deletion is suspended. It precedes every timestamp.
const Suspended = kafka.NoTimestamp

// futureMs is how far ahead a timestamp can be if it comes from a clock that is trusted.
const futureMs = kafka.Timestamp(2 * Tolerance / 1e6)

// IsFuture reports whether a timestamp cannot be the time at which something happened.
func IsFuture(timestamp, now kafka.Timestamp) bool {
	return now > Suspended && timestamp > now && timestamp-now > futureMs
}

// Simulated is an env.Clock in which days can pass at once, without a fault.
type Simulated interface {
	// CheckedWall returns the wall time without such leaps. Only this time is judged.
	CheckedWall() kafka.Timestamp
}

// Clock is the env.Clock of a shard. It checks every reading of the system clock.
type Clock struct {
	Verdict Verdict
	Gaps    Gaps

	system    env.Clock
	simulated Simulated
}

// Guard returns a Clock that trusts the system clock until its Verdict is set. If the argument is a
// Clock, Guard returns it.
func Guard(system env.Clock) *Clock {
	if guarded, ok := system.(*Clock); ok {
		return guarded
	}
	simulated, _ := system.(Simulated)
	return &Clock{system: system, simulated: simulated}
}

// Now implements env.Clock.
func (c *Clock) Now() kafka.Instant { return c.system.Now() }

// Wall implements env.Clock. It returns the best estimate of the time.
func (c *Clock) Wall() kafka.Timestamp {
	system := c.System()
	_, estimate := c.Verdict.apply(system)
	return c.system.Wall() + kafka.Timestamp(estimate-system)
}

// System returns the reading of the system clock.
func (c *Clock) System() Origin {
	if c.simulated != nil {
		return OriginOf(c.simulated.CheckedWall(), c.Now())
	}
	return OriginOf(c.system.Wall(), c.Now())
}

// OriginOf returns the Origin of a system clock that shows a timestamp now.
func (c *Clock) OriginOf(timestamp kafka.Timestamp) Origin {
	return c.System() + Origin(timestamp-c.system.Wall())
}

// Status returns the status of the current reading.
func (c *Clock) Status() Status {
	status, _ := c.Verdict.apply(c.System())
	return status
}

// IsTrusted reports whether time-based deletion may run.
func (c *Clock) IsTrusted() bool { return c.Status() == Trusted }

// ForValidation returns the time against which to check a client's timestamps. A step forward that
// awaits the other nodes may be right, and producers do not retry INVALID_TIMESTAMP.
func (c *Clock) ForValidation() kafka.Timestamp {
	switch c.Status() {
	case Trusted:
		return c.system.Wall()
	case Unconfirmed:
		return max(c.Wall(), c.system.Wall())
	}
	return c.Wall()
}

// Expiry returns the time by which data expires, or Suspended.
func (c *Clock) Expiry() kafka.Timestamp {
	if !c.IsTrusted() {
		return Suspended
	}
	return c.system.Wall() - kafka.Timestamp(c.LeadMs())
}

// LeadMs returns how far Wall is ahead of the earliest clock, or 0 within the Tolerance.
func (c *Clock) LeadMs() int64 {
	_, estimate := c.Verdict.apply(c.System())
	if !c.Verdict.HasBaseline || estimate.Matches(c.Verdict.Earliest) {
		return 0
	}
	return max(int64(estimate-c.Verdict.Earliest), 0)
}

// SkippedMs returns the time to subtract from the age of a timestamp that a broker has assigned,
// before it is compared with a lifetime; see Gap.
func (c *Clock) SkippedMs(lifetimeMs int64) int64 {
	if len(c.Gaps) == 0 {
		return 0
	}
	return c.Gaps.skippedMs(c.Wall(), lifetimeMs)
}

// StartupLifetimeMs extends a lifetime for use with a Wall that is not confirmed yet. State exceeds
// the result only if it has expired by both the system clock and the recorded time.
func (c *Clock) StartupLifetimeMs(lifetimeMs int64) int64 {
	if !c.Verdict.HasBaseline {
		return math.MaxInt64
	}
	earliest := c.system.Wall() - kafka.Timestamp(max(c.System()-c.Verdict.Baseline, 0))
	extraMs := max(int64(c.Wall()-earliest), 0) + c.Gaps.skippedMs(earliest, lifetimeMs)
	return lifetimeMs + min(extraMs, math.MaxInt64-lifetimeMs)
}
