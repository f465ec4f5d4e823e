package sendqueue

import "golang.org/x/sys/unix"

// Bytes returns the number of written bytes that the peer has not acknowledged.
func Bytes(fd int) (int, error) {
	n, err := unix.IoctlGetUint32(fd, unix.SIOCOUTQ)
	return int(n), err
}
