package diskio

import (
	"errors"

	"golang.org/x/sys/unix"
)

// These calls depend on the kernel, not on the backend: the build tag portable uses them too.

// syncFile makes a file or directory durable.
func syncFile(fd int) error { return unix.Fsync(fd) }

// syncData makes a file's contents and size durable.
func syncData(fd int) error { return unix.Fdatasync(fd) }

// allocate grows a file to size bytes and allocates their blocks.
func allocate(fd int, _, size int64) error { return unix.Fallocate(fd, 0, 0, size) }

// excludeRecordLocks takes an fcntl record lock, because on Linux flock does not conflict with
// record locks.
func excludeRecordLocks(fd int) error {
	err := unix.FcntlFlock(uintptr(fd), unix.F_OFD_SETLK, &unix.Flock_t{Type: unix.F_WRLCK})
	if errors.Is(err, unix.EINVAL) || errors.Is(err, unix.ENOLCK) {
		return nil // the file system has no record locks
	}
	return err
}
