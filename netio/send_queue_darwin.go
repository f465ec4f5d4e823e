package netio

import "golang.org/x/sys/unix"

// sendQueueBytes returns the number of written bytes that the peer has not acknowledged.
func sendQueueBytes(fd int) (int, error) {
	return unix.GetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_NWRITE)
}
