package checks

import (
	"time"

	"odradek/core/kafka"
	"odradek/sim/internal/disturbance"
)

// A fault explains as much delay as it lasts, plus the time that the brokers need to recover from
// it. A latency spike of 20 ms therefore does not excuse a response that is a second late.
const (
	// retryTime covers the longest backoff after a failed disk operation or connection attempt.
	retryTime = 1500 * time.Millisecond
	// rejoinTime covers a restarted node's startup, and the backoff of its peers.
	rejoinTime = 2500 * time.Millisecond
	// lookback is how long before a request a disturbance can still matter.
	lookback = 2 * retryTime
)

// delaying are the disturbances that can delay a response.
const delaying = disturbance.Delays | disturbance.Failures

// diskFailures are the disturbances after which a node retries a disk operation.
const diskFailures = disturbance.DiskError | disturbance.DiskFull | disturbance.NoDescriptors

// recovery returns how long a disturbance may delay a request after it has ended. peers is set if
// the request depends on other nodes and the disturbance is not on the client's link.
func recovery(e disturbance.Entry, peers bool) time.Duration {
	lasted := e.To.Since(e.From)
	switch {
	case e.Kind&diskFailures != 0:
		return retryTime
	case peers && e.Kind&(disturbance.Down|disturbance.Shutdown) != 0:
		return rejoinTime
	case peers && e.Kind&(disturbance.Failures|disturbance.HalfOpen|disturbance.NetworkPartition) != 0:
		return retryTime
	case e.Kind&disturbance.Delays != 0:
		return min(lasted, retryTime) // the backlog
	}
	return 0
}

// explained returns the parts of an interval that disturbances, and the recovery from them, account
// for. found must reach back by lookback, and is modified.
func explained(found disturbance.Entries, from, to kafka.Instant, peers bool) disturbance.Entries {
	for i, e := range found {
		found[i].To = e.To.Plus(recovery(e, peers))
	}
	return found.During(from, to, delaying)
}

// slowSenders returns the parts of the waits for a broker's request memory during which one of its
// links held data back. A request occupies its full size from its first byte on.
func slowSenders(ledger *disturbance.Ledger, waits disturbance.Entries,
	broker, nodes int) (found disturbance.Entries) {
	const holding = disturbance.Delay | disturbance.NetworkPartition
	for _, wait := range waits {
		for sender := range nodes {
			link := disturbance.Link(sender, broker)
			found = append(found, ledger.During(wait.From, wait.To, holding, link)...)
		}
	}
	return found
}
