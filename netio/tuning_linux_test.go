//go:build !portable

package netio

import (
	"net/netip"
	"testing"

	"golang.org/x/sys/unix"

	"odradek/core/env"
	"odradek/dev/testkit/suite"
)

// socketPair is a group's listening socket and one connection to it.
type socketPair struct {
	group              *group
	accepted, dialling int
	peer               netip.AddrPort
}

// newSocketPair opens a listener and connects to it with default socket options.
func newSocketPair(t testing.TB, options env.Options) *socketPair {
	t.Helper()
	p := &socketPair{group: &group{}}
	_, err := p.group.listen(netip.MustParseAddrPort("127.0.0.1:0"), &options)
	suite.NoError(t, err)
	t.Cleanup(p.group.close)
	fd := p.group.fd
	at, err := unix.Getsockname(fd)
	suite.NoError(t, err)
	p.dialling, err = unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	suite.NoError(t, err)
	t.Cleanup(func() { _ = unix.Close(p.dialling) })
	suite.NoError(t, unix.Connect(p.dialling, at))
	var peer unix.Sockaddr
	p.accepted, peer, err = unix.Accept4(fd, unix.SOCK_CLOEXEC)
	suite.NoError(t, err)
	t.Cleanup(func() { _ = unix.Close(p.accepted) })
	p.peer = addressOf(peer)
	return p
}

func option(t testing.TB, fd, level, name int) int {
	t.Helper()
	value, err := unix.GetsockoptInt(fd, level, name)
	suite.NoError(t, err)
	return value
}

func algorithmOf(t testing.TB, fd int) string {
	t.Helper()
	name, err := unix.GetsockoptString(fd, unix.IPPROTO_TCP, unix.TCP_CONGESTION)
	suite.NoError(t, err)
	return name
}

func TestAcceptedSocketsInheritBufferSizes(t *testing.T) {
	p := newSocketPair(t, env.Options{SendBufferBytes: 20000, ReceiveBufferBytes: 30000})
	// The kernel doubles both sizes for its bookkeeping.
	if size := option(t, p.accepted, unix.SOL_SOCKET, unix.SO_SNDBUF); size != 40000 {
		t.Errorf("a send buffer of %d bytes", size)
	}
	if size := option(t, p.accepted, unix.SOL_SOCKET, unix.SO_RCVBUF); size != 60000 {
		t.Errorf("a receive buffer of %d bytes", size)
	}
}

// A send buffer holds several segments. If it held only one, the peer would delay every ACK.
func TestSendBufferHoldsSeveralSegments(t *testing.T) {
	for _, size := range []int{1, 4096, 20000, 32768, 60000, 65536, 102400, 200000} {
		p := newSocketPair(t, env.Options{SendBufferBytes: size})
		// The kernel limits a segment to half of the largest receive window so far, and the first window
		// is small. Transfer data first, so that the segment size reaches its maximum.
		suite.NoError(t, unix.SetsockoptInt(p.dialling, unix.SOL_SOCKET, unix.SO_RCVBUF, 1<<20))
		piece := make([]byte, 16<<10)
		for range 100 {
			n, err := unix.SendmsgN(p.accepted, piece, nil, nil, unix.MSG_DONTWAIT)
			if err == nil {
				_, _, err = unix.Recvfrom(p.dialling, piece[:n], unix.MSG_WAITALL)
			}
			if err != unix.EAGAIN {
				suite.NoError(t, err)
			}
		}
		buffer := option(t, p.accepted, unix.SOL_SOCKET, unix.SO_SNDBUF)
		segment := option(t, p.accepted, unix.IPPROTO_TCP, unix.TCP_MAXSEG)
		if buffer/segment < segmentsPerBuffer && segment > segmentBytesMin {
			t.Errorf("SO_SNDBUF %d: a buffer of %d bytes, segments of %d", size, buffer, segment)
		}
	}
}

// Local connections are not paced. Connections from other machines keep the congestion control that
// the administrator chose.
func TestLocalConnectionsAreNotPaced(t *testing.T) {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	suite.NoError(t, err)
	defer func() { _ = unix.Close(fd) }()
	if unix.SetsockoptString(fd, unix.IPPROTO_TCP, unix.TCP_CONGESTION, "bbr") != nil {
		t.Skip("this kernel has no algorithm that paces")
	}
	if before := unpace(fd); before != "bbr" || algorithmOf(t, fd) != unpacedAlgorithm {
		t.Errorf("%q became %q", before, algorithmOf(t, fd))
	}
	if before := unpace(fd); before != "" {
		t.Errorf("%q was replaced", before)
	}
	p := newSocketPair(t, env.Options{})
	suite.NoError(t, unix.SetsockoptString(p.accepted, unix.IPPROTO_TCP, unix.TCP_CONGESTION,
		unpacedAlgorithm))
	pace(p.accepted, p.peer, "bbr")
	if name := algorithmOf(t, p.accepted); name != unpacedAlgorithm {
		t.Errorf("a connection within the machine has %s", name)
	}
	pace(p.accepted, netip.MustParseAddrPort("192.0.2.1:1234"), "bbr")
	if name := algorithmOf(t, p.accepted); name != "bbr" {
		t.Errorf("a connection from another machine has %s", name)
	}
}
