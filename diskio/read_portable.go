//go:build !linux || portable

package diskio

import (
	"math"

	"golang.org/x/sys/unix"
)

// POSIX has no read that fails instead of waiting for the device. The portable backend treats every
// range as cached, so a cold read blocks its shard.

// load blocks until a range is in the page cache.
func (w *worker) load(fd int, position, length int64, _ bool) error {
	return w.readAndDiscard(fd, position, length)
}

// rawReadNow always returns EOPNOTSUPP, so that readSome falls back to pread.
func rawReadNow(int, []byte, int64) (int, unix.Errno) { return 0, unix.EOPNOTSUPP }

func cachePages(int, int64, int64) (int64, unix.Errno) { return math.MaxInt64, 0 }
