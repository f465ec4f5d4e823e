package task

import (
	"odradek/core/assert"
	"odradek/core/kafka"
)

// Lock provides mutual exclusion among the tasks of one loop. Tasks do not preempt each other, so
// only work that blocks halfway needs it. It behaves like a Semaphore with one permit, and is not
// reentrant. The zero value is free.
type Lock struct {
	permit Semaphore
}

// Acquire blocks until all earlier callers have had the lock, and takes it. The reason completes
// the phrase "waits for ..." in diagnostics.
func (l *Lock) Acquire(t *Task, reason string) { l.permit.Acquire(t, reason) }

// Release passes the lock to the task that has waited longest, or frees it.
func (l *Lock) Release() { l.permit.Release() }

// Held reports whether Acquire would block.
func (l *Lock) Held() bool { return l.permit.held > 0 }

// Semaphore limits how many tasks of one loop do something at once. The zero value has one permit;
// see SetLimit. It must not be copied while a permit is held.
//
// Permits are granted in order of arrival: Release hands its permit to the first waiting task, so
// a later caller cannot take it before that task runs. A task that is cancelled or times out while
// it waits holds no permit. A holder that can be cancelled must defer its Release.
type Semaphore struct {
	limit int
	// held includes the permits of tasks that have been woken and have not run yet.
	held int
	// waiters is empty unless held >= Limit().
	waiters Signal
}

// Limit returns the number of permits.
func (s *Semaphore) Limit() int { return max(s.limit, 1) }

// SetLimit sets the number of permits, which must be positive. Lowering it revokes none.
func (s *Semaphore) SetLimit(limit int) {
	assert.That(limit > 0, "a semaphore has a permit")
	s.limit = limit
	s.grant()
}

// Acquire blocks until it has taken a permit. The reason completes the phrase "waits for ..." in
// diagnostics.
func (s *Semaphore) Acquire(t *Task, reason string) {
	_ = s.AcquireBefore(t, kafka.Never, reason) // cannot fail without a deadline
}

// AcquireBefore is like Acquire, but returns ErrDeadline if the deadline expires while it waits. It
// takes a free permit even after the deadline.
func (s *Semaphore) AcquireBefore(t *Task, deadline kafka.Instant, reason string) error {
	if s.held < s.Limit() {
		assert.That(!s.waiters.Waiting(), "no task waits while a permit is free")
		s.held++
		return nil
	}
	defer func() {
		if t.granted && t.unwinding {
			s.Release()
		}
		t.granted = false
	}()
	return s.waiters.Wait(t, deadline, reason)
}

// Release returns a permit. The caller need not be the task that acquired it.
func (s *Semaphore) Release() {
	assert.That(s.held > 0, "only a held permit is released")
	s.held--
	s.grant()
}

// grant hands the free permits to the tasks that have waited longest.
func (s *Semaphore) grant() {
	for s.held < s.Limit() && s.waiters.Waiting() {
		s.held++
		s.waiters.first.granted = true
		s.waiters.Notify()
	}
}
