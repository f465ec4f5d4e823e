package diskio

import (
	"errors"
	"fmt"
	"sync/atomic"

	"golang.org/x/sys/unix"

	"odradek/core/assert"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// File implements env.File. Only the shard that opened it may use it, except that any shard may
// call Pin, Unpin, Descriptor, ReadNow, ReadCopy, ReadsBlock, Resident, MayBlock and Prefetch while
// it is pinned.
type File struct {
	disk *Disk
	name string
	fd   int
	// index is the file's position in disk.files.
	index int
	size  atomic.Int64
	// holds is the descriptor's reference count. The handle, each pin and each in-flight operation
	// hold one reference.
	holds atomic.Int64
	pins
	closed bool
	// loaded is set if the file existed before it was opened, or has been prefetched from.
	loaded atomic.Bool
	// noNowait is set if RWF_NOWAIT is unsupported, as on tmpfs. Reads then use pread.
	noNowait atomic.Bool
	// readsBlock is the result of ReadsBlock. It never changes.
	readsBlock bool
	// changing is set while a write, truncation or allocation holds the inode lock; see MayBlock. It
	// is used only with Options.Guarded.
	changing atomic.Bool
	// checkedSize and hadHeader are the state of lostHeader.
	checkedSize atomic.Int64
	hadHeader   atomic.Bool
	through
	zeroing
	sequence
	tracking
}

// Name returns the name with which the file was opened.
func (f *File) Name() string { return f.name }

// Size returns the length in bytes as seen by this handle.
func (f *File) Size() int64 { return f.size.Load() }

// Unlinked reports whether the file was deleted or replaced, and so has no name left.
func (f *File) Unlinked() bool {
	var stat unix.Stat_t
	return unix.Fstat(f.fd, &stat) == nil && stat.Nlink == 0
}

// Descriptor returns the descriptor for sendfile. It is valid while the file is pinned.
func (f *File) Descriptor() int { return f.fd }

func (f *File) hold() {
	assert.That(f.holds.Add(1) > 1, "a file is held before its descriptor is closed")
}

// release drops a reference, and closes the descriptors after the last one. A worker frees the
// blocks of a deleted file.
func (f *File) release() {
	if f.holds.Add(-1) > 0 {
		return
	}
	d := f.disk.directory
	d.setHeld(f, false)
	f.endTracking()
	if !d.guarded() || !d.closers.submit(func(*worker) { f.closeDescriptors() }) {
		f.closeDescriptors()
	}
}

// closeDescriptors closes the file's descriptors. It may block on a hung file system, because XFS
// frees speculative allocations on close.
func (f *File) closeDescriptors() {
	if f.direct > 0 {
		_ = unix.Close(f.direct) // direct I/O buffers nothing
	}
	var stat unix.Stat_t
	if err := unix.Fstat(f.fd, &stat); err == nil && stat.Nlink == 0 {
		f.disk.directory.closeOnWorker(f.fd)
		return
	}
	_ = unix.Close(f.fd) // local file systems write nothing on close
}

// Close releases the handle without syncing.
func (f *File) Close() error {
	if f.closed {
		return nil
	}
	f.closed = true
	f.disk.drop(f)
	f.release()
	return nil
}

// opError adds the operation, file name and position to an error.
func (f *File) opError(verb string, position kafka.Position, err error) error {
	return fmt.Errorf("%s %s at %d: %w", verb, f.name, position, classify(err))
}

// grow raises the recorded size to at least end.
func (f *File) grow(end int64) {
	if end > f.size.Load() {
		f.size.Store(end)
	}
}

// WriteAt writes p to the page cache.
func (f *File) WriteAt(p []byte, position kafka.Position) error {
	if f.closed {
		return f.opError("write", position, env.ErrClosed)
	}
	f.stopZeroing()
	f.checkWrite(int64(position))
	tries := 0
	for at := int64(position); len(p) > 0; {
		n, errno := f.write(p, at)
		if errno == unix.EINTR || errno != 0 && f.disk.directory.reserve.shouldRetry(errno, &tries) {
			continue
		}
		if errno != 0 {
			return f.opError("write", position, errno)
		}
		if n == 0 {
			return f.opError("write", position, env.ErrIO)
		}
		at += int64(n)
		p = p[n:]
		f.grow(at)
	}
	return nil
}

// WriteVector is WriteAt for consecutive pieces.
func (f *File) WriteVector(pieces [][]byte, position kafka.Position) error {
	if f.closed {
		return f.opError("write", position, env.ErrClosed)
	}
	f.stopZeroing()
	f.checkWrite(int64(position))
	d := f.disk
	at := int64(position)
	skip := 0 // bytes of pieces[0] that are written already
	tries := 0
	for len(pieces) > 0 {
		count, total := d.gather(pieces, skip)
		if total == 0 {
			return nil
		}
		n, errno := pageCacheWriteVector(f.fd, d.vectors[:count], total, at)
		clear(d.vectors[:count])
		if errno == unix.EINTR || errno != 0 && d.directory.reserve.shouldRetry(errno, &tries) {
			continue
		}
		if errno != 0 {
			return f.opError("write", position, errno)
		}
		if n == 0 {
			return f.opError("write", position, env.ErrIO)
		}
		at += int64(n)
		f.grow(at)
		for n += skip; len(pieces) > 0 && n >= len(pieces[0]); pieces = pieces[1:] {
			n -= len(pieces[0])
		}
		skip = n
	}
	return nil
}

// gather fills d.vectors with the pieces, omitting the first skip bytes.
func (d *Disk) gather(pieces [][]byte, skip int) (count, total int) {
	for _, p := range pieces {
		p = p[skip:]
		skip = 0
		if len(p) == 0 {
			continue
		}
		if count == vectorsMax {
			break
		}
		d.setVector(count, p)
		count++
		total += len(p)
	}
	return count, total
}

// Truncate sets the file's size. The caller must first close any connection that has pinned a range
// beyond the new size.
func (f *File) Truncate(size int64) error {
	if f.closed {
		return f.opError("truncate", kafka.Position(size), env.ErrClosed)
	}
	assert.That(f.pinnedEnd() <= size, "truncation removes no pinned range")
	f.beginChange()
	defer f.endChange()
	f.stopZeroing()
	f.checkWrite(size)
	err := f.disk.directory.reserve.retryIfFull(func() error { return unix.Ftruncate(f.fd, size) })
	if err != nil {
		return f.opError("truncate", kafka.Position(size), err)
	}
	f.size.Store(size)
	return nil
}

// Preallocate grows the file to at least size bytes and allocates their blocks. With direct I/O,
// new blocks are zeroed in the background ahead of WriteThrough; see zero.go.
func (f *File) Preallocate(size int64) error {
	if f.closed {
		return f.opError("preallocate", kafka.Position(size), env.ErrClosed)
	}
	before := f.Size()
	if size <= before {
		return nil // already allocated or written
	}
	if before == 0 && f.disk.directory.copiesOnWrite {
		// With copy-on-write, even overwriting preallocated blocks needs free space and would fail on a
		// full disk. Disabling copy-on-write also disables the file system's data checksums, but the
		// journal has its own.
		disableCopyOnWrite(f.fd)
	}
	err := retry(func() error { return allocate(f.fd, before, size) })
	if errors.Is(err, errors.ErrUnsupported) {
		err = f.fillWithZeros(before, size)
	}
	if err != nil {
		return f.opError("preallocate", kafka.Position(size), err)
	}
	f.size.Store(size)
	f.expectZeroing(before, size)
	return nil
}

// Reserve allocates blocks beyond the end of the file. If the backend or file system cannot do
// that, the error wraps both env.ErrNoSpace and errors.ErrUnsupported.
func (f *File) Reserve(position kafka.Position, length int64) error {
	if f.closed {
		return f.opError("reserve", position, env.ErrClosed)
	}
	assert.That(int64(position) <= f.Size(), "a reservation starts at or before the end of the file")
	f.beginChange()
	defer f.endChange()
	err := retry(func() error { return allocateKeepingSize(f.fd, int64(position), length) })
	if errors.Is(err, errors.ErrUnsupported) {
		err = fmt.Errorf("%w (%w)", env.ErrNoSpace, errors.ErrUnsupported)
	}
	if err != nil {
		return f.opError("reserve", position, err)
	}
	return nil
}

// fillWithZeros allocates a range on a file system without preallocation.
func (f *File) fillWithZeros(from, to int64) error {
	zeros := make([]byte, min(to-from, 1<<20))
	for from < to {
		n, errno := f.write(zeros[:min(int64(len(zeros)), to-from)], from)
		if errno != 0 && errno != unix.EINTR {
			return errno
		}
		from += int64(max(n, 0))
	}
	return nil
}

// StartWriteback starts writeback of a range on a worker, since block allocation or a full device
// queue can block. It is a hint, ignored by the portable backend and when the workers are
// overloaded.
func (f *File) StartWriteback(position kafka.Position, length int64) {
	if f.closed || length <= 0 {
		return
	}
	f.startWriteback(int64(position), length)
}

// Evict implements env.File. Like StartWriteback, it is a hint to a worker.
func (f *File) Evict(position kafka.Position, length int64) {
	if !f.closed && length > 0 {
		f.evict(int64(position), length)
	}
}

// Sync makes everything written to the file so far durable.
func (f *File) Sync(t *task.Task) error {
	if f.closed {
		return f.opError("sync", 0, env.ErrClosed)
	}
	f.hold()
	err := f.disk.directory.onWorker(t, "a file to be synced", func(*worker) error {
		defer f.release()
		return syncError(retry(func() error { return syncData(f.fd) }))
	})
	if err != nil {
		return f.opError("sync", 0, err)
	}
	return nil
}
