package tasklock

import (
	"odradek/core/assert"
	"odradek/core/kafka"
	"odradek/core/task"
)

// Lock keeps the tasks apart that change a log and wait in the middle of it:
// checkpoints, truncation, closing, syncs. Appends and reads don't wait and need none.
type Lock struct {
	Held bool
	free task.Signal
}

// Acquire blocks until the lock is free, and takes it.
func (l *Lock) Acquire(t *task.Task) {
	for l.Held {
		// Without a deadline the wait only ends by a notification.
		_ = l.free.Wait(t, kafka.Never, "the log's maintenance lock")
	}
	l.Held = true
}

// Release frees the lock and wakes one waiting task.
func (l *Lock) Release() {
	assert.That(l.Held, "only a held lock is released")
	l.Held = false
	l.free.Notify()
}
