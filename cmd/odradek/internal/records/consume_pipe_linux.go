package records

import (
	"errors"
	"os"
	"time"

	"golang.org/x/sys/unix"
)

// linuxPipeEnd implements pipeEnd. It does not set O_NONBLOCK, which would affect every process
// that shares the pipe, but writes no more than is certain to fit.
type linuxPipeEnd struct {
	file *os.File
	fd   uintptr
}

// openPipeEnd returns nil unless file is a pipe or FIFO.
func openPipeEnd(file *os.File) pipeEnd {
	if info, err := file.Stat(); err != nil || info.Mode()&os.ModeNamedPipe == 0 {
		return nil
	}
	return linuxPipeEnd{file, file.Fd()}
}

func (e linuxPipeEnd) unread() (int, error) {
	n, err := unix.IoctlGetUint32(int(e.fd), unix.TIOCINQ)
	return int(n), os.NewSyscallError("ioctl FIONREAD", err)
}

func (e linuxPipeEnd) write(data []byte) (written int, err error) {
	for written < len(data) {
		// A pipe is a ring of pages, which may be partly filled. POLLOUT guarantees one free page.
		free := os.Getpagesize()
		if unread, err := e.unread(); err == nil && unread == 0 {
			free = max(free, e.capacity())
		} else if ready, err := e.poll(true, 0); !ready {
			return written, err
		}
		n, err := e.file.Write(data[written:min(len(data), written+free)])
		if written += n; err != nil {
			return written, err
		}
	}
	return written, nil
}

func (e linuxPipeEnd) poll(forSpace bool, timeout time.Duration) (bool, error) {
	fds := []unix.PollFd{{Fd: int32(e.fd)}}
	if forSpace {
		fds[0].Events = unix.POLLOUT
	}
	limit := unix.NsecToTimespec(int64(timeout))
	if _, err := unix.Ppoll(fds, &limit, nil); err != nil && !errors.Is(err, unix.EINTR) {
		return false, os.NewSyscallError("ppoll", err)
	}
	if fds[0].Revents&unix.POLLERR != 0 {
		return false, unix.EPIPE
	}
	return fds[0].Revents&unix.POLLOUT != 0, nil
}

func (e linuxPipeEnd) grow(bytes int) {
	// This fails above fs.pipe-max-size, and the caller then waits for the reader instead.
	_, _ = unix.FcntlInt(e.fd, unix.F_SETPIPE_SZ, e.capacity()+bytes)
}

// capacity returns the size of the pipe in bytes, or -1. The reader can change it.
func (e linuxPipeEnd) capacity() int {
	bytes, _ := unix.FcntlInt(e.fd, unix.F_GETPIPE_SZ, 0)
	return bytes
}
