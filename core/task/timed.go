package task

import (
	"time"

	"odradek/core/kafka"
)

// Timed calls fn and returns how long it ran by a clock, without the time that it waited. Calls do
// not nest.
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
	began := clock()
	fn()
	return clock().Since(began) - waited
}
