//go:build !portable

package diskio

import (
	"errors"
	"unsafe"

	"golang.org/x/sys/unix"
)

// load blocks until a range is in the page cache.
func (w *worker) load(fd int, position, length int64, atOnce bool) error {
	if atOnce {
		// Hint that the kernel should read the whole range at once, and as much again after it.
		_ = unix.Fadvise(fd, position, 2*length, unix.FADV_WILLNEED)
	}
	err := sendToNull(fd, position, length)
	if errors.Is(err, unix.EINVAL) || errors.Is(err, errNoNull) {
		err = w.readAndDiscard(fd, position, length)
	}
	return err
}

// errNoNull means that /dev/null is unavailable, as in some containers.
var errNoNull = errors.New("cannot open /dev/null")

// sendToNull loads a range without copying it, using sendfile to /dev/null. It fails with EINVAL if
// the file system does not support that.
func sendToNull(fd int, position, length int64) error {
	null, err := unix.Open("/dev/null", unix.O_WRONLY|unix.O_CLOEXEC, 0)
	if err != nil {
		return errNoNull
	}
	defer func() { _ = unix.Close(null) }() // holds no data
	for end := position + length; position < end; {
		n, err := unix.Sendfile(null, fd, &position, int(end-position))
		if errors.Is(err, unix.EINTR) {
			continue
		}
		if err != nil || n == 0 {
			return err
		}
	}
	return nil
}

// rawReadNow reads from the page cache. It returns EAGAIN if the next byte is not cached.
func rawReadNow(fd int, p []byte, position int64) (int, unix.Errno) {
	vector := unix.Iovec{Base: unsafe.SliceData(p)}
	vector.SetLen(len(p))
	n, _, errno := unix.RawSyscall6(unix.SYS_PREADV2, uintptr(fd),
		uintptr(unsafe.Pointer(&vector)), 1, uintptr(position), 0, unix.RWF_NOWAIT)
	return int(n), errno
}

// cachePages returns the number of cached pages in a range.
func cachePages(fd int, position, length int64) (int64, unix.Errno) {
	span := unix.CachestatRange{Off: uint64(position), Len: uint64(length)}
	var counts unix.Cachestat_t
	_, _, errno := unix.RawSyscall6(unix.SYS_CACHESTAT, uintptr(fd),
		uintptr(unsafe.Pointer(&span)), uintptr(unsafe.Pointer(&counts)), 0, 0, 0)
	return int64(counts.Cache), errno
}
