package diskio

import (
	"golang.org/x/sys/unix"

	"odradek/core/env"
	"odradek/core/env/diskguard"
	"odradek/core/kafka"
	"odradek/core/task"
)

// guardedDisk wraps a diskguard.Disk and adds the optional methods of the underlying Disk.
type guardedDisk struct {
	*diskguard.Disk
	inner *Disk
}

// Inspect calls Disk.Inspect.
func (g guardedDisk) Inspect(t *task.Task, dirs []string, file string) ([][]env.Entry, [][]byte) {
	return g.inner.Inspect(t, dirs, file)
}

// ReservedBytes calls Disk.ReservedBytes.
func (g guardedDisk) ReservedBytes() int64 { return g.inner.ReservedBytes() }

// Device returns a number that the directories on one file system have in common.
func (g guardedDisk) Device() uint64 { return g.inner.directory.device }

// Hung implements env.Disk. It returns false, because only the result of Guard abandons calls.
func (d *Disk) Hung() bool { return false }

// Guard returns a disk that abandons hung calls, or d itself without Options.Guarded. Call it once.
// Afterwards, only Close may be called on d directly.
func (d *Disk) Guard() env.Disk {
	if d.runner == nil {
		return d
	}
	return guardedDisk{diskguard.New(d, d.reactor.Loop(), d.runner), d}
}

// guarded reports whether a hung call must not block the shard.
func (d *Directory) guarded() bool { return d.options.Guarded != nil }

// runOrWait runs call immediately. If call hangs and Options.Guarded is set, t waits for it while
// the shard's other tasks keep running.
func (d *Disk) runOrWait(t *task.Task, call func()) {
	if d.runner == nil {
		call()
		return
	}
	done := new(task.Future[struct{}])
	if !d.runner.Run(call, func() { done.Resolve(struct{}{}, nil) }) {
		_, _ = done.Await(t, kafka.Never, "a hung file system") // cannot fail without a deadline
	}
}

// ReadsBlock reports whether the directory is guarded and the file system has no non-blocking
// reads, like NFS and ZFS. ReadNow and sendfile may then hang even for a cached range.
// No file system on macOS has non-blocking reads.
func (f *File) ReadsBlock() bool { return f.readsBlock }

// lacksNowait tries a non-blocking read far beyond the end of a file, where it loads nothing.
func lacksNowait(fd int) bool {
	var one [1]byte
	_, errno := rawReadNow(fd, one[:], 1<<62)
	return errno == unix.EOPNOTSUPP || errno == unix.ENOSYS
}

// MayBlock reports whether sending a range with sendfile could block the shard. That is so if the
// range is not cached and the file is being modified. The modification holds the inode lock and may
// hang, and the read would wait behind it. It is also so if a tracked file turns out to lack the
// range, which ends its tracking. Call MayBlock before every sendfile, on any shard.
func (f *File) MayBlock(position kafka.Position, length int64) bool {
	return f.checkRead(int64(position), length) || f.changing.Load() && !f.Resident(position, length)
}

// beginChange marks the file as being modified, for MayBlock. It does nothing unless
// Options.Guarded is set.
func (f *File) beginChange() {
	if f.disk.runner != nil {
		f.changing.Store(true)
	}
}

func (f *File) endChange() {
	if f.disk.runner != nil {
		f.changing.Store(false)
	}
}

// write writes to the page cache.
func (f *File) write(p []byte, position int64) (int, unix.Errno) {
	if f.disk.runner == nil {
		return pageCacheWrite(f.fd, p, position)
	}
	f.beginChange()
	defer f.endChange()
	n, err := unix.Pwrite(f.fd, p, position)
	errno, _ := err.(unix.Errno) // Pwrite returns no other type
	return n, errno
}
