//go:build !linux || portable

package diskio

import (
	"errors"
	"strings"

	"golang.org/x/sys/unix"
)

// openToHold are the open flags for a descriptor that only refers to a file. O_NONBLOCK keeps a
// named pipe from blocking.
const openToHold = unix.O_RDONLY | unix.O_NONBLOCK

// openConfined opens a name below root one component at a time. It fails with EXDEV at any symbolic
// link.
func openConfined(root int, name string, flags int) (int, error) {
	if first, rest, nested := strings.Cut(name, "/"); nested {
		dir, err := openConfined(root, first, openToHold|unix.O_DIRECTORY)
		if err != nil {
			return -1, err
		}
		defer func() { _ = unix.Close(dir) }() // read-only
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
