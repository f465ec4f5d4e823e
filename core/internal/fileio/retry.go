package fileio

import (
	"errors"
	"time"

	"odradek/core/env"
	"odradek/core/task"
)

// RetryInterval is the pause after a transient error.
const RetryInterval = 20 * time.Millisecond

// IsTransient reports whether a call failed for lack of descriptors or on a hung file system,
// rather than because of its file.
func IsTransient(err error) bool {
	return (errors.Is(err, env.ErrNoDescriptors) || errors.Is(err, env.ErrHung)) &&
		!errors.Is(err, env.ErrIO)
}

// Retry repeats a step while it fails with a transient error.
func Retry(t *task.Task, step func() error) error {
	for {
		if err := step(); !IsTransient(err) {
			return err
		}
		t.Sleep(RetryInterval)
	}
}

// List is env.Disk.List with Retry.
func List(t *task.Task, disk env.Disk, dir string) (entries []env.Entry, err error) {
	err = Retry(t, func() (err error) {
		entries, err = disk.List(dir)
		return err
	})
	return entries, err
}

// readsMax is the number of I/O errors in a row after which data counts as unreadable.
const readsMax = 3

// Reread repeats read after an I/O error. If the result wraps env.ErrIO, the data is unreadable.
func Reread(read func() error) (err error) {
	for range readsMax {
		err = read()
		if !errors.Is(err, env.ErrIO) {
			break
		}
	}
	return err
}
