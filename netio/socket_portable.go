//go:build !linux || portable

package netio

import (
	"cmp"
	"errors"
	"io"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"syscall"

	"golang.org/x/sys/unix"

	"odradek/core/assert"
	"odradek/core/env"
	"odradek/netio/internal/sendqueue"
)

// copyBytes is the size of the buffer through which file ranges are sent.
const copyBytes = 128 << 10

type socket = *netSocket

// pollable is a *net.TCPConn or, for Shard.Watch, an *os.File.
type pollable interface {
	io.Closer
	syscall.Conn
}

// netSocket gives a shard non-blocking access to a connection of package net. Its two goroutines
// only wait for readiness. No data is buffered outside the shard, so memory limits and backpressure
// work as they do with epoll.
type netSocket struct {
	conn         pollable
	raw          syscall.RawConn
	registration atomic.Pointer[registration]
	// full is set when a write returns EAGAIN, until the runtime reports free buffer space.
	full atomic.Bool
	// failure is the errno of an earlier read or peek. The kernel reports a socket error only once, so
	// it is kept for later reads.
	failure atomic.Uintptr
	waiters sync.WaitGroup
}

func newSocket(conn pollable) socket {
	raw, err := conn.SyscallConn()
	assert.That(err == nil, "an open connection has a descriptor")
	s := &netSocket{conn: conn, raw: raw}
	// raw.Read and raw.Write call their callback again after each readiness event for as long as it
	// returns false, so both goroutines run until conn is closed.
	s.waiters.Go(func() {
		_ = raw.Read(func(uintptr) bool { // ignore the error: the readiness method detects it later
			s.registration.Load().signal()
			return false
		})
		s.registration.Load().signal()
	})
	s.waiters.Go(func() {
		_ = raw.Write(func(uintptr) bool { // fails when conn is closed
			if s.full.Swap(false) {
				s.registration.Load().signal()
			}
			return false
		})
	})
	return s
}

// closeSocket closes a socket and waits for its goroutines.
func closeSocket(s socket) {
	_ = s.conn.Close() // the kernel still sends what it has accepted
	s.waiters.Wait()
}

func (s *netSocket) attach(r *registration) { s.registration.Store(r) }

// readiness returns the socket's current events. It avoids poll(2), whose POLLHUP differs between
// systems for a half-closed connection.
func (s *netSocket) readiness(requested uint32) (events uint32) {
	if !s.full.Load() {
		events = eventWrite
	}
	if requested&eventRead == 0 {
		// A peek can miss a reset if data is unread. Getpeername detects it, because a reset socket has
		// no peer address.
		if _, errno := s.call(checkConnected); errno != 0 {
			return requested | eventFailed
		}
		return events & requested
	}
	var one [1]byte
	switch n, errno := s.peek(one[:]); {
	case errno == unix.EAGAIN:
	case errno != 0:
		return requested | eventFailed
	case n == 0:
		events |= eventRead | eventPeerClosed
	default:
		events |= eventRead
	}
	return events & requested
}

func checkConnected(fd int) (int, error) {
	_, err := unix.Getpeername(fd)
	return 0, err
}

// call makes a non-blocking system call on the descriptor and retries it after EINTR.
func (s *netSocket) call(systemCall func(fd int) (int, error)) (n int, errno unix.Errno) {
	err := s.raw.Control(func(fd uintptr) {
		for errno = unix.EINTR; errno == unix.EINTR; {
			var err error
			n, err = systemCall(int(fd))
			errno = errnoOf(err)
		}
	})
	if errno = cmp.Or(errno, errnoOf(err)); errno != 0 {
		return 0, errno
	}
	return n, 0
}

func errnoOf(err error) unix.Errno {
	errno, ok := errors.AsType[unix.Errno](err)
	if err != nil && !ok {
		return unix.EIO
	}
	return errno
}

func (s *netSocket) read(systemCall func(fd int) (int, error)) (int, unix.Errno) {
	if failure := s.failure.Load(); failure != 0 {
		return 0, unix.Errno(failure)
	}
	n, errno := s.call(systemCall)
	if errno != 0 && errno != unix.EAGAIN {
		s.failure.Store(uintptr(errno))
	}
	return n, errno
}

func (s *netSocket) write(systemCall func(fd int) (int, error)) (int, unix.Errno) {
	s.full.Store(true) // set before the call, so that a write event right after it is not lost
	n, errno := s.call(systemCall)
	if errno != unix.EAGAIN {
		s.full.Store(false)
	}
	return n, errno
}

func (s *netSocket) peek(into []byte) (int, unix.Errno) {
	return s.read(func(fd int) (int, error) {
		n, _, err := unix.Recvfrom(fd, into, unix.MSG_PEEK)
		return n, err
	})
}

// peekSocket copies received bytes without consuming them. It returns 0 after an error.
func peekSocket(s socket, into []byte) int {
	n, _ := s.peek(into) // the next read returns the error
	return n
}

func rawRead(s socket, into []byte) (int, unix.Errno) {
	return s.read(func(fd int) (int, error) { return unix.Read(fd, into) })
}

// rawDrop discards up to len(scratch) received bytes.
func rawDrop(s socket, scratch []byte) (int, unix.Errno) { return rawRead(s, scratch) }

func rawWrite(s socket, bytes []byte) (int, unix.Errno) {
	return s.write(func(fd int) (int, error) { return unix.Write(fd, bytes) })
}

// configureSocket does nothing: package net has set TCP_NODELAY and SO_KEEPALIVE.
func configureSocket(socket) {}

// keepAlive enables TCP keepalive with the system's timing.
var keepAlive = net.KeepAliveConfig{Enable: true, Idle: -1, Interval: -1, Count: -1}

// setBuffers returns a Control function that applies the configured socket buffer sizes. A size
// that the kernel rejects leaves the default in place.
func setBuffers(options *env.Options) func(_, _ string, raw syscall.RawConn) error {
	return func(_, _ string, raw syscall.RawConn) error {
		return raw.Control(func(fd uintptr) {
			if size := options.SendBufferBytes; size > 0 {
				_ = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_SNDBUF, size)
			}
			if size := options.ReceiveBufferBytes; size > 0 {
				_ = unix.SetsockoptInt(int(fd), unix.SOL_SOCKET, unix.SO_RCVBUF, size)
			}
		})
	}
}

func shutdownWrite(s socket) error { return s.conn.(*net.TCPConn).CloseWrite() }

// unacknowledged returns the number of bytes in the send buffer, or 0 if it is unknown.
func unacknowledged(s socket) int {
	n, _ := s.call(sendqueue.Bytes) // 0 after an error
	return n
}

// pendingError returns the error that made a socket fail.
func pendingError(s socket) unix.Errno {
	pending, errno := s.read(func(fd int) (int, error) {
		return unix.GetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_ERROR)
	})
	return cmp.Or(errno, unix.Errno(pending))
}

func localAddress(s socket) env.Address {
	return env.Address(addressOf(s.conn.(net.Conn).LocalAddr()).String())
}

// addressOf converts an address. An IPv4 peer of a dual-stack socket gets its IPv4 address.
func addressOf(address net.Addr) netip.AddrPort {
	tcp, _ := address.(*net.TCPAddr) // nil yields the zero address
	at := tcp.AddrPort()
	return netip.AddrPortFrom(at.Addr().Unmap().WithZone(""), at.Port())
}

// sendBuffers holds a shard's arguments for writev and its buffer for file ranges.
type sendBuffers struct {
	vectors  [vectorsMax][]byte
	fileCopy [copyBytes]byte
}

func (b *sendBuffers) setVector(i int, bytes []byte) { b.vectors[i] = bytes }

// sendVectors sends the first count vectors.
func (b *sendBuffers) sendVectors(s socket, count int, _ bool) (int, unix.Errno) {
	defer clear(b.vectors[:count]) // drop references to buffers that may be unmapped later
	return s.write(func(fd int) (int, error) { return unix.Writev(fd, b.vectors[:count]) })
}

// sendFile copies a file range to the socket, stopping early if the socket is full. It returns 0 at
// the end of the file.
func (b *sendBuffers) sendFile(s socket, file int, position int64, length int) (int, unix.Errno) {
	sent := 0
	for sent < length {
		read, err := unix.Pread(file, b.fileCopy[:min(length-sent, copyBytes)], position+int64(sent))
		written, errno := 0, errnoOf(err)
		if read > 0 {
			written, errno = rawWrite(s, b.fileCopy[:read])
		}
		if sent += written; sent == 0 {
			return 0, errno
		}
		if read <= 0 || written < read {
			break // the next call reports any error
		}
	}
	return sent, 0
}

// growSendBuffer does nothing: the portable backend lets the operating system size the buffer.
func growSendBuffer(socket) (final bool) { return true }
