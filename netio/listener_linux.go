//go:build !portable

package netio

import (
	"errors"
	"net/netip"

	"golang.org/x/sys/unix"

	"odradek/core/env"
)

// backlogMax is the length of the accept queue. The kernel caps it at net.core.somaxconn.
const backlogMax = 4096

// listenSocket is a listening socket.
type listenSocket struct {
	fd int
	// algorithm is the system's TCP congestion control, which unpace has replaced on this socket. It
	// is restored on connections from other machines. It is "" if nothing was replaced.
	algorithm string
	// spare is a reserved descriptor, or -1 if it could not be opened. When the process runs out of
	// descriptors, the listener closes it in order to accept and reject a connection that would
	// otherwise stay queued.
	spare int
}

// listen opens the socket and returns the bound address.
func (s *listenSocket) listen(at netip.AddrPort, options *env.Options) (netip.AddrPort, error) {
	sa, family := sockaddr(at)
	fd, err := unix.Socket(family, unix.SOCK_STREAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return at, err
	}
	setBuffers(fd, options)
	s.algorithm = unpace(fd)
	// Allow a restarted broker to bind while old connections are in TIME_WAIT.
	err = unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEADDR, 1)
	if err == nil && family == unix.AF_INET6 {
		v6Only := 1
		if at.Addr().IsUnspecified() {
			v6Only = 0
		}
		err = unix.SetsockoptInt(fd, unix.IPPROTO_IPV6, unix.IPV6_V6ONLY, v6Only)
	}
	if err == nil {
		err = unix.Bind(fd, sa)
	}
	if err == nil {
		err = unix.Listen(fd, backlogMax)
	}
	if err == nil {
		sa, err = unix.Getsockname(fd)
	}
	if err != nil {
		_ = unix.Close(fd) // the socket was never used
		if errors.Is(err, unix.EADDRINUSE) {
			err = env.ErrAddressInUse
		}
		return at, err
	}
	s.fd, s.spare = fd, openSpare()
	return addressOf(sa), nil
}

func openSpare() int {
	fd, _ := unix.Open("/dev/null", unix.O_RDONLY|unix.O_CLOEXEC, 0) // -1 after an error
	return fd
}

func (s *listenSocket) close() {
	closeSocket(s.fd)
	if s.spare >= 0 {
		_ = unix.Close(s.spare) // closing /dev/null loses no data
	}
}

func (s *listenSocket) addTo(p *poller, h handler) (token, error) {
	return p.add(s.fd, eventRead, h)
}

func (s *listenSocket) removeFrom(p *poller, t token) { p.remove(t, s.fd) }

// tune adapts an accepted socket to its peer.
func (s *listenSocket) tune(fd socket, peer netip.AddrPort) { pace(fd, peer, s.algorithm) }

// ready accepts pending connections.
func (l *listener) ready(uint32) {
	for range acceptsPerTurnMax {
		fd, peer, err := unix.Accept4(l.group.fd, unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC)
		switch {
		case err == nil:
			l.handleAccepted(fd, addressOf(peer))
		case errors.Is(err, unix.EAGAIN):
			return
		case errors.Is(err, unix.EMFILE) || errors.Is(err, unix.ENFILE):
			l.shard.node.reportRejected(ErrNodeFull)
			if !l.rejectOne() {
				l.backOff()
				return
			}
		case errors.Is(err, unix.ENOBUFS) || errors.Is(err, unix.ENOMEM):
			l.backOff()
			return
		}
		// Any other error concerns only one connection, which failed while queued, so keep accepting.
	}
}

// rejectOne uses the spare descriptor to accept and close one queued connection.
func (l *listener) rejectOne() bool {
	g := l.group
	if g.spare < 0 {
		return false
	}
	_ = unix.Close(g.spare) // closing /dev/null loses no data
	fd, _, err := unix.Accept4(g.fd, unix.SOCK_CLOEXEC)
	if err == nil {
		_ = unix.Close(fd) // this rejects the connection
	}
	g.spare = openSpare()
	return err == nil
}

// backOff pauses accepting. Otherwise the non-empty queue would make the shard spin.
func (l *listener) backOff() {
	l.unwatch()
	l.retry.Set(l.shard.loop.Now().Plus(acceptPause))
}
