package walltime

import (
	"time"

	"odradek/core/kafka"
)

const (
	// Tolerance is the largest difference between two clocks that is ignored.
	Tolerance = 30 * time.Second
	// DriftMax is the largest difference at which two clocks agree. Beyond it, S3 rejects a node's
	// requests, so that the node is a poor leader anyway.
	DriftMax = 15 * time.Minute
)

// Origin is the wall time that a clock implies for the monotonic instant 0. It is constant while
// the clock neither steps nor drifts, so readings from different moments can be compared.
type Origin kafka.Timestamp

// OriginOf returns the Origin of a clock that shows wall at the instant now.
func OriginOf(wall kafka.Timestamp, now kafka.Instant) Origin {
	return Origin(wall) - Origin(now.Since(0).Milliseconds())
}

// At returns the time that the clock shows at an instant.
func (o Origin) At(now kafka.Instant) kafka.Timestamp {
	return kafka.Timestamp(o) + kafka.Timestamp(now.Since(0).Milliseconds())
}

// Matches reports whether two clocks differ by at most the Tolerance.
func (o Origin) Matches(with Origin) bool { return o.within(Tolerance, with) }

// Agrees reports whether two clocks differ by at most DriftMax.
func (o Origin) Agrees(with Origin) bool { return o.within(DriftMax, with) }

// isUnset reports whether a clock is before 2020, as after a boot with a dead battery.
func (o Origin) isUnset() bool { return o < 1_577_836_800_000 }

func (o Origin) within(limit time.Duration, of Origin) bool {
	return int64(max(o-of, of-o)) <= limit.Milliseconds()
}

// Status is the state of a system clock. All but Trusted suspend time-based deletion. The values
// are part of the inter-node protocol.
type Status uint8

const (
	// Trusted means that the clock agrees with the baseline, and that no majority contradicts it.
	Trusted Status = iota
	// Unconfirmed means that too few nodes have responded since startup or since a step.
	Unconfirmed
	// Probation means that the time has stepped, and that no majority contradicts the new time.
	Probation
	// Disputed means that the clocks differ, and that nothing shows which is right.
	Disputed
	// Wrong means that the other nodes contradict the clock.
	Wrong
)

// String returns the status as a metric label.
func (s Status) String() string {
	return [...]string{"trusted", "unconfirmed", "probation", "disputed", "wrong"}[s]
}

// Disagrees reports whether an operator must correct a clock.
func (s Status) Disagrees() bool { return s == Disputed || s == Wrong }

// Verdict is what an Arbiter has concluded. The zero value trusts every reading.
type Verdict struct {
	Status Status
	// Baseline is the last trusted time, and Earliest the minimum of that and the other nodes'
	// clocks. Both are valid if HasBaseline is set.
	Baseline, Earliest Origin
	HasBaseline        bool
	// Estimate is the best estimate of the time, if HasEstimate is set.
	Estimate    Origin
	HasEstimate bool
	// Witnessed is set if other nodes can confirm or contradict a step.
	Witnessed bool
}

// Rebased converts v to a monotonic clock that is behind the Arbiter's by lag.
func (v Verdict) Rebased(lag time.Duration) Verdict {
	v.Baseline += Origin(lag.Milliseconds())
	v.Earliest += Origin(lag.Milliseconds())
	v.Estimate += Origin(lag.Milliseconds())
	return v
}

// apply returns the status of a reading of the system clock, and the time to use in its place.
func (v *Verdict) apply(system Origin) (Status, Origin) {
	status := v.Status
	if status == Trusted {
		if !v.HasBaseline || system.Agrees(v.Baseline) {
			return Trusted, system
		}
		status = Unconfirmed
	}
	switch {
	case !v.HasEstimate:
		return status, system
	case v.Witnessed:
		return status, v.Estimate
	}
	// After a suspend the system clock is right, and producers would be rejected by an earlier time.
	return status, max(system, v.Estimate)
}
