package fileio

import (
	"errors"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// ReadAt reads from a file. With a nil task it returns a ColdError instead of blocking.
func ReadAt(t *task.Task, file env.File, p []byte, at kafka.Position) (int, error) {
	if t != nil {
		return file.ReadAt(t, p, at)
	}
	n, err := file.ReadNow(p, at)
	if IsCold(err) {
		return 0, &ColdError{file, at, len(p)}
	}
	return n, err
}

// ColdError is an env.ErrCold with the range that is not in the page cache.
type ColdError struct {
	file     env.File
	position kafka.Position
	length   int
}

// Error implements error.
func (e *ColdError) Error() string { return e.file.Name() + ": " + env.ErrCold.Error() }

// Unwrap returns env.ErrCold.
func (e *ColdError) Unwrap() error { return env.ErrCold }

// Prefetch loads the range into the page cache.
func (e *ColdError) Prefetch(t *task.Task) error {
	return e.file.Prefetch(t, e.position, int64(e.length))
}

// IsCold reports whether a read failed only because it would have blocked.
func IsCold(err error) bool { return errors.Is(err, env.ErrCold) }
