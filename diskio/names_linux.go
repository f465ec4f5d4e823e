//go:build !portable

package diskio

import (
	"errors"

	"golang.org/x/sys/unix"
)

// openConfined opens a name below root. It fails with EXDEV if a link escapes root.
func openConfined(root int, name string, flags int) (int, error) {
	flags |= unix.O_CLOEXEC
	var mode uint64
	if flags&unix.O_CREAT != 0 {
		mode = fileMode
	}
	how := unix.OpenHow{
		Flags: uint64(flags), Mode: mode,
		Resolve: unix.RESOLVE_BENEATH | unix.RESOLVE_NO_MAGICLINKS,
	}
	for {
		fd, err := unix.Openat2(root, pathOf(name), &how)
		switch {
		case errors.Is(err, unix.EINTR) || errors.Is(err, unix.EAGAIN):
			continue // EAGAIN: a concurrent rename interfered with path resolution
		case errors.Is(err, unix.ENOSYS) || errors.Is(err, unix.EPERM):
			// openat2 is missing or blocked by seccomp.
			return openPlain(root, name, flags, uint32(mode))
		}
		return fd, err
	}
}

// openToHold is the open flag for a descriptor that keeps a reference to a file but is not used to
// read or write it.
const openToHold = unix.O_PATH
