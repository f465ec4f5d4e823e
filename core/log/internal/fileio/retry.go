package fileio

import (
	"errors"
	"time"

	"odradek/core/env"
	"odradek/core/task"
)

// RetryInterval is the pause after a call that failed with env.ErrNoDescriptors.
const RetryInterval = 20 * time.Millisecond

// IsTransient reports whether a file could not be opened for a reason that says nothing about it.
func IsTransient(err error) bool {
	return (errors.Is(err, env.ErrNoDescriptors) || errors.Is(err, env.ErrHung)) &&
		!errors.Is(err, env.ErrIO)
}

// Retry repeats a step that must not be given up until it can open its files.
func Retry(t *task.Task, step func() error) error {
	for {
		if err := step(); !IsTransient(err) {
			return err
		}
		t.Sleep(RetryInterval)
	}
}

// List is List for a task that waits for a descriptor.
func List(t *task.Task, disk env.Disk, dir string) (entries []env.Entry, err error) {
	err = Retry(t, func() (err error) {
		entries, err = disk.List(dir)
		return err
	})
	return entries, err
}
