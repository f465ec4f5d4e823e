package task

import "time"

// Wait describes a task that is waiting.
type Wait struct {
	// Task is the task's name, and Reason describes what it is blocked on.
	Task, Reason string
	// Age is the time since the task was spawned.
	Age time.Duration
}

// Waits returns the blocked tasks that are at least ageMin old, oldest first.
func (l *Loop) Waits(ageMin time.Duration) (waits []Wait) {
	for t := l.live; t != nil && l.now.Since(t.since) >= ageMin; t = t.nextLive {
		if t.state == waiting {
			waits = append(waits, Wait{t.name, t.waitReason, l.now.Since(t.since)})
		}
	}
	return waits
}
