//go:build !linux || portable

package netio

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"odradek/core/env"
)

// acceptedMax bounds the accepted connections that wait for the shard. They hold descriptors, but
// do not yet count towards any connection limit.
const acceptedMax = 8

// listenSocket is a net.Listener with a goroutine that accepts from it.
type listenSocket struct {
	tcp          net.Listener
	accepted     chan net.Conn
	closing      chan struct{}
	running      sync.WaitGroup
	registration atomic.Pointer[registration]
}

// listen opens the socket and returns the bound address.
func (s *listenSocket) listen(at netip.AddrPort, options *env.Options) (netip.AddrPort, error) {
	network := "tcp"
	if at.Addr().Is4() {
		network = "tcp4" // with "tcp", 0.0.0.0 would accept IPv6 too
	}
	config := net.ListenConfig{Control: setBuffers(options), KeepAliveConfig: keepAlive}
	config.SetMultipathTCP(false)
	tcp, err := config.Listen(context.Background(), network, at.String())
	if errors.Is(err, syscall.EADDRINUSE) {
		return at, env.ErrAddressInUse
	}
	if failed, ok := errors.AsType[*os.SyscallError](err); ok {
		err = failed.Err // the caller adds the operation and the address
	}
	if err != nil {
		return at, err
	}
	s.tcp, s.accepted, s.closing = tcp, make(chan net.Conn, acceptedMax), make(chan struct{})
	s.running.Go(s.accept)
	return addressOf(tcp.Addr()), nil
}

// accept runs until close. It backs off while the process is out of descriptors or memory.
func (s *listenSocket) accept() {
	defer close(s.accepted)
	for {
		if conn, err := s.tcp.Accept(); err == nil {
			s.accepted <- conn
			s.registration.Load().signal()
			continue
		}
		select {
		case <-s.closing:
			return
		case <-time.After(acceptPause):
		}
	}
}

func (s *listenSocket) close() {
	close(s.closing)
	_ = s.tcp.Close() // a listening socket has no data to lose
	for conn := range s.accepted {
		_ = conn.Close() // the connection was never used, so no data is lost
	}
	s.running.Wait()
}

func (s *listenSocket) addTo(p *poller, h handler) (token, error) { return p.add(s, eventRead, h) }

func (s *listenSocket) removeFrom(p *poller, t token) { p.unregister(t) }

func (s *listenSocket) attach(r *registration) { s.registration.Store(r) }

func (s *listenSocket) readiness(uint32) uint32 {
	if len(s.accepted) == 0 {
		return 0
	}
	return eventRead
}

// tune does nothing: the portable backend keeps the system's congestion control.
func (s *listenSocket) tune(socket, netip.AddrPort) {}

// ready admits the queued connections. A ConnHandler callback may close the listener during the
// loop.
func (l *listener) ready(uint32) {
	for i := 0; i < acceptsPerTurnMax && !l.closed && len(l.group.accepted) > 0; i++ {
		conn := <-l.group.accepted
		l.handleAccepted(newSocket(conn.(*net.TCPConn)), addressOf(conn.RemoteAddr()))
	}
}
