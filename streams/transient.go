package streams

import "odradek/streams/internal/task"

// Transient marks an error as one that may go away, such as a timeout of a remote service. It
// returns nil if err is nil. The mark survives wrapping with %w, and counts for every error of a
// callback or codec.
//
// Instead of applying the [ErrorPolicy], the task rolls the record back and processes it again
// after a delay that doubles from 50 ms to 10 s. The task's later records and timers wait, so their
// order is preserved. Other tasks, commits and rebalances continue. [ErrorPolicy].RetryFor limits
// the retries, and [Metrics] counts them.
//
// Timers and closed windows that become due together are rolled back together, so their side
// effects may repeat. To make that rare, each but the first is attempted three times before the
// delay. Wall-clock timers are then retried one by one. Event-time timers and windows must all
// succeed in one step, so the repeated step blocks its thread for up to 3 s for each that fails. A
// callback of theirs should itself wait for a rate limit that lasts longer.
//
// If a coalesced update fails three times, the transaction is aborted, and the task emits its
// updates without coalescing until it has had no transient error for 10 s.
//
// The test driver retries at once, without moving its clock, but counts the delays toward RetryFor.
// Without that limit, it fails after 100 attempts.
func Transient(err error) error {
	if err == nil {
		return nil
	}
	return task.Transient{Err: err}
}
