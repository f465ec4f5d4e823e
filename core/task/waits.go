package task

import "time"

// Wait describes a task that is waiting.
type Wait struct {
	// Task is its name and Reason what it waits for now.
	Task, Reason string
	// Age is the time since the task was spawned.
	Age time.Duration
}

// Waits lists the waiting tasks of at least an age, oldest first.
func (l *Loop) Waits(ageMin time.Duration) (waits []Wait) {
	for t := l.live; t != nil && l.now.Since(t.since) >= ageMin; t = t.nextLive {
		if t.state == waiting {
			waits = append(waits, Wait{t.name, t.waitsFor, l.now.Since(t.since)})
		}
	}
	return waits
}
