package rawconn

import (
	"errors"
	"io"
	"net"

	"golang.org/x/sys/unix"
)

// discardBytes is the most that one system call discards.
const discardBytes = 1 << 20

// discard drops bytes in the kernel (MSG_TRUNC) without copying them. That works only for plain
// TCP, so on a TLS connection it reads them instead.
func (c *Conn) discard(bytes int64) error {
	socket, ok := c.conn.(*net.TCPConn)
	if !ok {
		return c.readAndDiscard(bytes)
	}
	raw, err := socket.SyscallConn()
	if err != nil {
		return err
	}
	for bytes > 0 && err == nil {
		var n int
		var failed error
		err = raw.Read(func(fd uintptr) bool {
			n, _, failed = unix.Recvfrom(int(fd), c.buffer(min(bytes, discardBytes)), unix.MSG_TRUNC)
			return !errors.Is(failed, unix.EAGAIN)
		})
		switch {
		case err != nil || errors.Is(failed, unix.EINTR):
		case failed != nil:
			return failed
		case n == 0:
			return io.ErrUnexpectedEOF
		default:
			bytes -= int64(n)
		}
	}
	return err
}
