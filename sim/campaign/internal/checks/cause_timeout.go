package checks

import (
	"time"

	"odradek/core/kafka"
	"odradek/sim/internal/disturbance"
)

// A failure interrupts work for longer than it lasts. These are generous bounds for the rest.
const (
	// reconnectTime covers the backoff after a failed connection, and the new handshake.
	reconnectTime = 250 * time.Millisecond
	// resumeTime covers a startup, or the retries of a broker that lacked space or descriptors.
	resumeTime = 1500 * time.Millisecond
)

// roundTripTime bounds a request between two nodes that meets no disturbance, not even Jitter.
const roundTripTime = 15 * time.Millisecond

// timeout is a failure detector, such as a broker's session.
type timeout struct {
	// limit is the silence after which the detector fires.
	limit time.Duration
	// healthy is the longest silence without faults.
	healthy time.Duration
}

// since returns the earliest time at which a disturbance can contribute to an expiry at an instant.
// Detectors check periodically, so they may fire well after the limit.
func (t timeout) since(expired kafka.Instant) kafka.Instant {
	return expired.Plus(-2*t.limit - resumeTime)
}

// explainedBy reports whether the disturbances have lasted long enough for the detector to fire
// between from and to. Half of the time that the limit leaves is enough, because a delay may also
// cause a retry. If it leaves none, the configuration is the cause.
func (t timeout) explainedBy(found disturbance.Entries, from, to kafka.Instant) bool {
	var lost disturbance.Entries
	for _, e := range found {
		switch {
		case e.Kind&(disturbance.Reset|disturbance.StaleDNS|disturbance.HalfOpen) != 0:
			e.To = e.To.Plus(reconnectTime)
		case e.Kind&disturbance.Failures != 0:
			e.To = e.To.Plus(resumeTime)
		}
		lost = append(lost, e)
	}
	lost = lost.During(from.Plus(-2*t.limit), to,
		disturbance.Delays|disturbance.Failures|disturbance.Jitter)
	return lost.Duration() >= (t.limit-t.healthy)/2
}
