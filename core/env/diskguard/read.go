package diskguard

import (
	"slices"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// blockingFile is implemented by a file whose file system may lack non-blocking reads.
type blockingFile interface {
	// ReadsBlock reports whether ReadNow may hang. Resident, ReadAt and Prefetch never block the
	// thread.
	ReadsBlock() bool
}

func (f *file) readsBlock() bool {
	inner, ok := f.File.(blockingFile)
	return ok && inner.ReadsBlock()
}

// ReadNow implements env.File.
func (f *file) ReadNow(p []byte, position kafka.Position) (int, error) {
	if !f.readsBlock() {
		return f.File.ReadNow(p, position)
	}
	total := 0
	for part := range slices.Chunk(p, callBytesMax) {
		n, err := f.readCopy(part, position+kafka.Position(total))
		if err != nil {
			return 0, err
		}
		total += n
		if n < len(part) {
			break
		}
	}
	return total, nil
}

// readCopy reads through the Disk's buffer, because an abandoned read must not fill the caller's.
func (f *file) readCopy(p []byte, position kafka.Position) (int, error) {
	d := f.disk
	if d.hung {
		return 0, env.ErrCold
	}
	d.read = slices.Grow(d.read[:0], len(p))[:len(p)]
	var n int
	var err error
	if !d.run(func() { n, err = f.File.ReadNow(d.read, position) }) {
		return 0, env.ErrCold
	}
	return copy(p, d.read[:n]), err
}

// Resident implements env.File.
func (f *file) Resident(position kafka.Position, length int64) bool {
	if f.readsBlock() && f.disk.hung {
		return false
	}
	return f.File.Resident(position, length)
}

// Prefetch implements env.File. It waits for a hung disk if ReadNow fails until that returns.
func (f *file) Prefetch(t *task.Task, position kafka.Position, length int64) error {
	if f.readsBlock() && f.disk.hung {
		if err := f.disk.await(t); err != nil {
			return f.describe("read", err)
		}
	}
	return f.File.Prefetch(t, position, length)
}

// ReadAt implements env.File.
func (f *file) ReadAt(t *task.Task, p []byte, position kafka.Position) (int, error) {
	if f.pending > 0 {
		if err := f.disk.await(t); err != nil {
			return 0, f.describe("read", err)
		}
	}
	return f.File.ReadAt(t, p, position)
}
