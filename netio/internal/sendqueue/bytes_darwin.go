package sendqueue

import "golang.org/x/sys/unix"

// Bytes returns the number of written bytes that the peer has not acknowledged.
func Bytes(fd int) (int, error) {
	return unix.GetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_NWRITE)
}
