package diskguard

import (
	"errors"
	"fmt"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// callBytesMax limits one read or write call, so that the copy of the data stays in the CPU
// cache, and a throttled device can finish the call before the Runner abandons it.
const callBytesMax = 256 << 10

// file is an open file of a Disk. Other shards may pin it, and read the result of Unwrap.
type file struct {
	env.File
	disk *Disk
	// pending counts the abandoned and queued calls that change the file. While it is positive, size
	// is the size that callers see, and truncated is set if the last such call is a truncation.
	pending   int
	size      int64
	truncated bool
	closed    bool
}

// Unwrap returns the file beneath the guard and any other wrappers, so that a connection can send
// from it.
func Unwrap(f env.File) env.File {
	if wrapper, ok := f.(interface{ Unwrap() env.File }); ok {
		return Unwrap(wrapper.Unwrap())
	}
	return f
}

// Unwrap returns the guarded file.
func (f *file) Unwrap() env.File { return f.File }

// Size implements env.File.
func (f *file) Size() int64 {
	if f.pending > 0 {
		return f.size
	}
	return f.File.Size()
}

// Unlinked implements env.File.
func (f *file) Unlinked() bool {
	if f.closed {
		return false
	}
	unlinked := false
	stat := func() error {
		unlinked = f.File.Unlinked()
		return nil
	}
	return f.disk.try("stat", f.Name(), stat, nil) == nil && unlinked
}

// addPending counts a pending call, and records the size that Size returns until it completes.
func (f *file) addPending(size int64, truncated bool) {
	f.pending, f.size, f.truncated = f.pending+1, size, truncated
	f.disk.steps = append(f.disk.steps, func(*task.Task) { f.pending-- })
}

// write is the state of a Disk's current write.
type write struct {
	// call is the method value w.run, bound once so that a write does not allocate.
	call     func()
	file     env.File
	data     []byte
	position kafka.Position
	err      error
}

func (w *write) run() { w.err = w.file.WriteAt(w.data, w.position) }

// WriteAt implements env.File.
func (f *file) WriteAt(p []byte, position kafka.Position) error {
	return f.WriteVector([][]byte{p}, position)
}

// WriteVector implements env.File. It writes a copy, because the caller reuses its buffers while an
// abandoned write may still read them.
func (f *file) WriteVector(pieces [][]byte, position kafka.Position) error {
	if err := f.disk.unavailable(); err != nil {
		return f.describe("write", err)
	}
	w := &f.disk.write
	w.file, w.data, w.position = f.File, w.data[:0], position
	for _, p := range pieces {
		for len(p) > 0 {
			if len(w.data) == callBytesMax {
				if err := f.writeCopy(); err != nil {
					return err
				}
				w.data, w.position = w.data[:0], w.position+callBytesMax
			}
			n := min(len(p), callBytesMax-len(w.data))
			w.data, p = append(w.data, p[:n]...), p[n:]
		}
	}
	return f.writeCopy()
}

func (f *file) writeCopy() error {
	size := f.Size()
	if f.disk.run(f.disk.write.call) {
		return f.disk.write.err
	}
	f.addPending(size, false)
	return f.describe("write", env.ErrHung)
}

// Reserve implements env.File.
func (f *file) Reserve(position kafka.Position, length int64) error {
	return f.allocate("reserve", func() error { return f.File.Reserve(position, length) })
}

// Preallocate implements env.File.
func (f *file) Preallocate(size int64) error {
	return f.allocate("preallocate", func() error { return f.File.Preallocate(size) })
}

func (f *file) allocate(verb string, call func() error) error {
	size, hung := f.Size(), f.disk.hung
	err := f.disk.try(verb, f.Name(), call, nil)
	if !hung && errors.Is(err, env.ErrHung) {
		f.addPending(size, false)
	}
	return err
}

// Truncate implements env.File.
func (f *file) Truncate(size int64) error {
	if f.closed {
		return f.describe("truncate", env.ErrClosed)
	}
	if f.pending > 0 && f.truncated && f.size == size {
		return f.disk.failed // the same truncation is already pending; do not queue it again
	}
	err := f.disk.complete(func() error { return f.File.Truncate(size) }, nil)
	if err == nil && f.disk.hung {
		f.addPending(size, true)
	}
	return err
}

// Close implements env.File. The guarded file's Close must not block.
func (f *file) Close() error {
	if f.closed {
		return nil
	}
	f.closed = true
	if !f.disk.hung {
		return f.File.Close()
	}
	f.disk.steps = append(f.disk.steps, func(*task.Task) { f.disk.check(f.File.Close(), nil) })
	return nil
}

// Sync implements env.File.
func (f *file) Sync(t *task.Task) error {
	if err := f.disk.await(t); err != nil {
		return f.describe("sync", err)
	}
	return f.File.Sync(t)
}

// WriteThrough implements env.File.
func (f *file) WriteThrough(t *task.Task, p []byte, position kafka.Position) error {
	if err := f.disk.await(t); err != nil {
		return f.describe("write through", err)
	}
	return f.File.WriteThrough(t, p, position)
}

// Track implements env.File.
func (f *file) Track() {
	if !f.closed {
		// A hung disk leaves the file untracked.
		_ = f.disk.try("track", f.Name(), func() error {
			f.File.Track()
			return nil
		}, nil)
	}
}

// Tracked implements env.File.
func (f *file) Tracked() bool {
	return !f.closed && !f.disk.hung && f.File.Tracked()
}

// Evict implements env.File.
func (f *file) Evict(position kafka.Position, length int64) {
	if !f.disk.hung {
		f.File.Evict(position, length)
	}
}

func (f *file) describe(verb string, err error) error {
	return fmt.Errorf("%s %s: %w", verb, f.Name(), err)
}
