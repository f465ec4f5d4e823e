//go:build !linux || portable

package diskio

import (
	"errors"
	"strings"

	"golang.org/x/sys/unix"
)

// openToHold are the open flags for a descriptor that keeps a reference to a file but is not used
// to read or write it. O_NONBLOCK keeps the open from blocking on a named pipe.
const openToHold = unix.O_RDONLY | unix.O_NONBLOCK

// openConfined opens a name below root one component at a time. It fails with EXDEV at any symbolic
// link.
func openConfined(root int, name string, flags int) (int, error) {
	if first, rest, nested := strings.Cut(name, "/"); nested {
		dir, err := openConfined(root, first, openToHold|unix.O_DIRECTORY)
		if err != nil {
			return -1, err
		}
		defer func() { _ = unix.Close(dir) }() // opened read-only, so no data can be lost
		return openConfined(dir, rest, flags)
	}
	fd, err := openPlain(root, name, flags|unix.O_NOFOLLOW|unix.O_CLOEXEC, fileMode)
	if errors.Is(err, unix.ELOOP) || errors.Is(err, unix.ENOTDIR) {
		var stat unix.Stat_t
		if unix.Fstatat(root, name, &stat, unix.AT_SYMLINK_NOFOLLOW) == nil &&
			stat.Mode&unix.S_IFMT == unix.S_IFLNK {
			return -1, unix.EXDEV
		}
	}
	return fd, err
}
