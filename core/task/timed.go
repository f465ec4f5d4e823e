package task

import (
	"time"

	"odradek/core/kafka"
)

// Timed calls fn and returns its running time according to clock, excluding time spent blocked.
// It adds the time of AddWorkerTime. Calls must not be nested.
func (t *Task) Timed(clock func() kafka.Instant, fn func()) time.Duration {
	var waited time.Duration
	yield := t.yield
	t.yield = func(struct{}) bool {
		left := clock()
		alive := yield(struct{}{})
		waited += clock().Since(left)
		return alive
	}
	defer func() { t.yield = yield }()
	t.delegated = 0
	began := clock()
	fn()
	return clock().Since(began) - waited + t.delegated
}

// AddWorkerTime records that another thread has worked for the task; see Timed.
func (t *Task) AddWorkerTime(d time.Duration) { //sim:unreached simulated work takes no time
	t.delegated += d
}
