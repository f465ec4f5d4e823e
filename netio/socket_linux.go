//go:build !portable

package netio

import (
	"net"
	"net/netip"
	"unsafe"

	"golang.org/x/sys/unix"

	"odradek/core/env"
	"odradek/netio/internal/sendqueue"
)

// socket is the descriptor of a non-blocking TCP socket.
type socket = int

// closeSocket closes a socket. The kernel still sends what it has accepted.
func closeSocket(fd socket) { _ = unix.Close(fd) } // no data can be lost here

// configureSocket disables Nagle's algorithm and enables keepalive, as Apache Kafka does.
func configureSocket(fd socket) {
	_ = unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_NODELAY, 1) // best effort
	_ = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_KEEPALIVE, 1) // best effort
}

func shutdownWrite(fd socket) error { return unix.Shutdown(fd, unix.SHUT_WR) }

func rawWrite(fd socket, bytes []byte) (int, unix.Errno) {
	return rawSend(fd, bytes, unix.MSG_NOSIGNAL)
}

// peekSocket copies received bytes without consuming them. It returns 0 after an error.
func peekSocket(fd socket, into []byte) int {
	n, _, _ := unix.Recvfrom(fd, into, unix.MSG_PEEK) // -1 after an error
	return max(n, 0)
}

// unacknowledged returns the number of bytes in the send buffer, or 0 if it is unknown.
func unacknowledged(fd socket) int {
	n, _ := sendqueue.Bytes(fd) // 0 after an error
	return n
}

// pendingError returns and clears a socket's SO_ERROR.
func pendingError(fd int) unix.Errno {
	value, err := unix.GetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_ERROR)
	if err != nil {
		return unix.ECONNRESET
	}
	return unix.Errno(value)
}

// localAddress returns the local address of a connected socket.
func localAddress(fd int) env.Address {
	name, err := unix.Getsockname(fd)
	if err != nil {
		return ""
	}
	return env.Address(addressOf(name).String())
}

// sockaddr returns the socket address and address family for at.
func sockaddr(at netip.AddrPort) (unix.Sockaddr, int) {
	if ip := at.Addr().Unmap(); ip.Is4() {
		return &unix.SockaddrInet4{Port: int(at.Port()), Addr: ip.As4()}, unix.AF_INET
	}
	sa := &unix.SockaddrInet6{Port: int(at.Port()), Addr: at.Addr().As16()}
	if zone := at.Addr().Zone(); zone != "" {
		if link, err := net.InterfaceByName(zone); err == nil {
			sa.ZoneId = uint32(link.Index)
		}
	}
	return sa, unix.AF_INET6
}

// addressOf converts a socket address. An IPv4 peer of a dual-stack socket gets its IPv4 address.
func addressOf(sa unix.Sockaddr) netip.AddrPort {
	switch a := sa.(type) {
	case *unix.SockaddrInet4:
		return netip.AddrPortFrom(netip.AddrFrom4(a.Addr), uint16(a.Port))
	case *unix.SockaddrInet6:
		return netip.AddrPortFrom(netip.AddrFrom16(a.Addr).Unmap(), uint16(a.Port))
	}
	return netip.AddrPort{}
}

// sendBuffers holds a shard's arguments for sendmsg and sendfile, so that no call allocates.
type sendBuffers struct {
	vectors  [vectorsMax]unix.Iovec
	message  unix.Msghdr
	position int64
}

func (b *sendBuffers) setVector(i int, bytes []byte) {
	b.vectors[i].Base = &bytes[0]
	b.vectors[i].SetLen(len(bytes))
}

// sendVectors sends the first count vectors. If more is set, it passes MSG_MORE, so that the next
// send can share a TCP segment with this one.
func (b *sendBuffers) sendVectors(fd socket, count int, more bool) (int, unix.Errno) {
	flags := unix.MSG_NOSIGNAL | unix.MSG_DONTWAIT
	if more {
		flags |= unix.MSG_MORE
	}
	if count == 1 {
		return rawSend(fd, unsafe.Slice(b.vectors[0].Base, b.vectors[0].Len), flags)
	}
	b.message.Iov = &b.vectors[0]
	b.message.SetIovlen(count)
	return rawSendMessage(fd, &b.message, flags)
}

// sendFile sends a file range without copying it. It returns 0 at the end of the file.
func (b *sendBuffers) sendFile(fd socket, file int, position int64, length int) (int, unix.Errno) {
	b.position = position
	return rawSendfile(fd, file, &b.position, length)
}
