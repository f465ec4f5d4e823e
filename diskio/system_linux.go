//go:build !portable

package diskio

import (
	"fmt"
	"unsafe"

	"golang.org/x/sys/unix"
)

// rawBytesMax is the longest write that uses RawSyscall, which bypasses the Go scheduler. A longer
// raw call would delay the garbage collector, and would save little compared with the cost of
// copying the data.
const rawBytesMax = 64 << 10

// pageCacheWrite writes to the page cache.
func pageCacheWrite(fd int, p []byte, position int64) (int, unix.Errno) {
	var n uintptr
	var errno unix.Errno
	if len(p) <= rawBytesMax {
		n, _, errno = unix.RawSyscall6(unix.SYS_PWRITE64, uintptr(fd),
			uintptr(unsafe.Pointer(unsafe.SliceData(p))), uintptr(len(p)), uintptr(position), 0, 0)
	} else {
		n, _, errno = unix.Syscall6(unix.SYS_PWRITE64, uintptr(fd),
			uintptr(unsafe.Pointer(unsafe.SliceData(p))), uintptr(len(p)), uintptr(position), 0, 0)
	}
	return int(n), errno
}

// pageCacheWriteVector is like pageCacheWrite for several buffers. total is their combined length.
func pageCacheWriteVector(
	fd int, vectors []unix.Iovec, total int, position int64,
) (int, unix.Errno) {
	var n uintptr
	var errno unix.Errno
	if total <= rawBytesMax {
		n, _, errno = unix.RawSyscall6(unix.SYS_PWRITEV, uintptr(fd),
			uintptr(unsafe.Pointer(unsafe.SliceData(vectors))), uintptr(len(vectors)),
			uintptr(position), 0, 0)
	} else {
		n, _, errno = unix.Syscall6(unix.SYS_PWRITEV, uintptr(fd),
			uintptr(unsafe.Pointer(unsafe.SliceData(vectors))), uintptr(len(vectors)),
			uintptr(position), 0, 0)
	}
	return int(n), errno
}

// backend is the Linux-specific state of a Disk.
type backend struct {
	// ring is nil if io_uring is unavailable.
	ring *ring
	// vectors are the arguments of pwritev, kept so that no call allocates.
	vectors [vectorsMax]unix.Iovec
}

func (b *backend) setVector(i int, p []byte) {
	b.vectors[i].Base = &p[0]
	b.vectors[i].SetLen(len(p))
}

func (f *File) startWriteback(position, length int64) {
	// The next sync reports any failure.
	f.hint(func() { _ = unix.SyncFileRange(f.fd, position, length, unix.SYNC_FILE_RANGE_WRITE) })
}

func (f *File) evict(position, length int64) {
	// A failure only leaves the pages cached.
	f.hint(func() { _ = unix.Fadvise(f.fd, position, length, unix.FADV_DONTNEED) })
}

// hint makes a call on a worker, unless the workers are overloaded.
func (f *File) hint(call func()) {
	f.hold()
	queued := f.disk.directory.workers.add(func(*worker) {
		call()
		f.release()
	}, true)
	if !queued {
		f.release()
	}
}

func allocateKeepingSize(fd int, position, length int64) error {
	return unix.Fallocate(fd, unix.FALLOC_FL_KEEP_SIZE, position, length)
}

// commitFreedSpace makes the blocks of deleted files available for reuse.
func commitFreedSpace(root int) error { return unix.Syncfs(root) }

// syncWithoutDescriptor makes a directory durable by syncing its whole file system.
func syncWithoutDescriptor(root int, _ string) error {
	return syncError(retry(func() error { return unix.Syncfs(root) }))
}

func isBtrfs(fd int) bool {
	var stat unix.Statfs_t
	return unix.Fstatfs(fd, &stat) == nil && stat.Type == unix.BTRFS_SUPER_MAGIC
}

// noCopyOnWrite is FS_NOCOW_FL. Source: include/uapi/linux/fs.h.
const noCopyOnWrite = 0x00800000

func disableCopyOnWrite(fd int) {
	_ = unix.IoctlSetPointerInt(fd, unix.FS_IOC_SETFLAGS, noCopyOnWrite) // best effort
}

// skipAccessTimes keeps cached reads from updating the inode, which can wait for the device.
func skipAccessTimes(fd int) {
	_, _ = unix.FcntlInt(uintptr(fd), unix.F_SETFL, unix.O_NOATIME) // fails unless we own the file
}

func adviseHugePages(memory []byte) {
	_ = unix.Madvise(memory, unix.MADV_HUGEPAGE) // only a hint: normal pages work too
}

// soleOwner reports whether fd is the only open descriptor of a deleted file in any process. It
// tests this by requesting a write lease, which the kernel grants only if the file is open nowhere
// else. The result stays true, because a deleted file cannot be opened again.
//
// The caller must use the returned descriptor in place of fd. If alone is true, the file can be
// truncated through it.
func soleOwner(fd int) (writable int, alone bool) {
	flags, err := unix.FcntlInt(uintptr(fd), unix.F_GETFL, 0)
	if err == nil && flags&unix.O_PATH != 0 {
		writable, err = unix.Open(fmt.Sprintf("/proc/self/fd/%d", fd), unix.O_RDWR|unix.O_CLOEXEC, 0)
		if err == nil {
			_ = unix.Close(fd) // replaced: an O_PATH descriptor cannot truncate
			fd = writable
		}
	}
	if err == nil {
		_, err = unix.FcntlInt(uintptr(fd), unix.F_SETLEASE, unix.F_WRLCK)
	}
	return fd, err == nil
}

func raiseLimit(limit unix.Rlimit) (uint64, error) {
	if limit.Max < descriptorsMax {
		lifted := unix.Rlimit{Cur: descriptorsMax, Max: descriptorsMax}
		if unix.Setrlimit(unix.RLIMIT_NOFILE, &lifted) == nil {
			return descriptorsMax, nil
		}
	}
	limit.Cur = limit.Max
	if err := unix.Setrlimit(unix.RLIMIT_NOFILE, &limit); err != nil {
		return 0, fmt.Errorf("raise the open file limit to %d: %w", limit.Max, err)
	}
	return limit.Cur, nil
}
