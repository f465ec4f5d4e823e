package tasklock

import (
	"odradek/core/assert"
	"odradek/core/kafka"
	"odradek/core/task"
)

// Lock is a mutex for tasks. The zero value is free.
type Lock struct {
	// Held is set while a task has the lock. Callers must only read it.
	Held bool
	free task.Signal
}

// Acquire blocks until the lock is free, and takes it.
func (l *Lock) Acquire(t *task.Task) {
	for l.Held {
		// The wait cannot fail without a deadline.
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
