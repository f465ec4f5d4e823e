package netio

import "golang.org/x/sys/unix"

// sendQueueBytes returns the number of written bytes that the peer has not acknowledged.
func sendQueueBytes(fd int) (int, error) {
	n, err := unix.IoctlGetUint32(fd, unix.SIOCOUTQ)
	return int(n), err
}
