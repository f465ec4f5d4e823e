package enumerate

import (
	"errors"
	"slices"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

type file struct {
	env.File
	process *Process
}

// Unwrap returns the underlying file, so that a connection can send from it.
func (f *file) Unwrap() env.File { return f.File }

// WriteAt implements env.File. A failed write is partial.
func (f *file) WriteAt(p []byte, position kafka.Position) error {
	err := f.process.step(Write, f.Name()).Err
	if f.process.Ended {
		return err
	}
	if err != nil {
		p = p[:len(p)/2]
	}
	return errors.Join(err, f.File.WriteAt(p, position))
}

// WriteVector implements env.File.
func (f *file) WriteVector(pieces [][]byte, position kafka.Position) error {
	return f.WriteAt(slices.Concat(pieces...), position)
}

// ReadAt implements env.File.
func (f *file) ReadAt(t *task.Task, p []byte, position kafka.Position) (int, error) {
	if err := f.process.await(t, Read, f.Name()); err != nil {
		return 0, err
	}
	return f.File.ReadAt(t, p, position)
}

// Prefetch implements env.File.
func (f *file) Prefetch(t *task.Task, position kafka.Position, length int64) error {
	if err := f.process.await(t, Read, f.Name()); err != nil {
		return err
	}
	return f.File.Prefetch(t, position, length)
}

// Sync implements env.File.
func (f *file) Sync(t *task.Task) error {
	return f.process.flush(t, Sync, f.Name(), func() error { return f.File.Sync(t) })
}

// WriteThrough implements env.File.
func (f *file) WriteThrough(t *task.Task, p []byte, position kafka.Position) error {
	write := func() error { return f.File.WriteThrough(t, p, position) }
	return f.process.flush(t, Through, f.Name(), write)
}

// Preallocate implements env.File.
func (f *file) Preallocate(size int64) error {
	return f.process.do(Allocate, f.Name(), func() error { return f.File.Preallocate(size) })
}

// Reserve implements env.File.
func (f *file) Reserve(position kafka.Position, length int64) error {
	return f.process.do(Allocate, f.Name(), func() error { return f.File.Reserve(position, length) })
}

// Truncate implements env.File.
func (f *file) Truncate(size int64) error {
	return f.process.do(Truncate, f.Name(), func() error { return f.File.Truncate(size) })
}

// Close implements env.File.
func (f *file) Close() error {
	f.process.files = slices.DeleteFunc(f.process.files, func(other *file) bool { return other == f })
	return f.File.Close()
}
