package task

import "odradek/core/kafka"

// Signal is a condition variable for tasks. Notifications are not stored, so call Wait in a loop
// that checks the condition.
type Signal struct {
	first *Task
	last  *Task
}

// Wait blocks until Notify or Broadcast wakes the task. It returns ErrDeadline if the deadline
// (kafka.Never for none) expires first. The reason completes the phrase "waits for ..." in
// diagnostics.
func (s *Signal) Wait(t *Task, deadline kafka.Instant, reason string) error {
	t.checkUnwinding()
	if deadline <= t.loop.now {
		return ErrDeadline
	}
	t.waitingOn = s
	t.prevWait, t.nextWait = s.last, nil
	if s.last != nil {
		s.last.nextWait = t
	} else {
		s.first = t
	}
	s.last = t
	t.waitReason = reason
	if !t.park(deadline) {
		return ErrDeadline
	}
	return nil
}

// Notify wakes the task that has waited longest, if any.
func (s *Signal) Notify() {
	if s.first != nil {
		s.first.wake()
	}
}

// Broadcast wakes all waiting tasks in FIFO order.
func (s *Signal) Broadcast() {
	for s.first != nil {
		s.first.wake()
	}
}

// Waiting reports whether any task is waiting on s.
func (s *Signal) Waiting() bool { return s.first != nil }

func (t *Task) leaveWaitList() {
	s := t.waitingOn
	if s == nil {
		return
	}
	if t.prevWait != nil {
		t.prevWait.nextWait = t.nextWait
	} else {
		s.first = t.nextWait
	}
	if t.nextWait != nil {
		t.nextWait.prevWait = t.prevWait
	} else {
		s.last = t.prevWait
	}
	t.waitingOn, t.prevWait, t.nextWait = nil, nil, nil
}
