package netio

import (
	"errors"
	"net"
	"net/netip"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"odradek/core/env"
	"odradek/core/task"
)

// These tests need loopback addresses other than 127.0.0.1.

// dropPackets opens a listener whose accept queue is full.
func dropPackets(t *testing.T, at env.Address) {
	address := netip.MustParseAddrPort(string(at))
	sa := &unix.SockaddrInet4{Addr: address.Addr().As4(), Port: int(address.Port())}
	for i := range 5 {
		fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
		if i == 0 {
			err = errors.Join(err, unix.Bind(fd, sa), unix.Listen(fd, 0))
		} else if err == nil {
			err = unix.Connect(fd, sa)
		}
		if err != nil && !errors.Is(err, unix.EINPROGRESS) {
			t.Error(err)
		}
		t.Cleanup(func() { _ = unix.Close(fd) })
	}
}

func TestDialTriesEveryAddress(t *testing.T) {
	withNames(t, func() ([]netip.Addr, error) {
		return ips("127.0.0.2", "127.0.0.3", "127.0.0.4", "127.0.0.5"), nil
	}, func(tk *task.Task, s *Shard) {
		port := listenOn(s, "127.0.0.4:0", &localsHandler{})
		dropPackets(t, "127.0.0.2"+port)
		name := "peer.test" + port
		expectDial(t, tk, s, name, "127.0.0.4"+port)
		if order := s.Addresses(name); order[0] != "127.0.0.4"+port {
			t.Errorf("the next dial tries %v", order)
		}
		listenOn(s, "127.0.0.5"+port, &localsHandler{})
		s.Demote(name, "127.0.0.4"+port)
		expectDial(t, tk, s, name, "127.0.0.5"+port)
	})
}

func TestDialUsesCacheDuringDNSOutage(t *testing.T) {
	results := make(chan []netip.Addr, 1)
	withNames(t, func() ([]netip.Addr, error) {
		if found := <-results; found != nil {
			return found, nil
		}
		return nil, &net.DNSError{IsTimeout: true}
	}, func(tk *task.Task, s *Shard) {
		defer close(results) // unblocks the running lookup, which Node.Wait waits for
		port := listenOn(s, "127.0.0.2:0", &localsHandler{})
		listenOn(s, "127.0.0.3"+port, &localsHandler{})
		name := "peer.test" + port
		// respond completes the running lookup and starts another, which hangs.
		respond := func(found []netip.Addr) {
			done := s.node.resolver.refresh(name, 0).done
			results <- found
			<-done
			s.node.resolver.refresh(name, 0)
		}
		_, err := s.Dial(tk, name, env.Options{}, &localsHandler{}, tk.Now().Plus(time.Millisecond))
		if !errors.Is(err, env.ErrTimedOut) {
			t.Errorf("before the first result: %v", err)
		}
		respond(ips("127.0.0.2"))
		expectDial(t, tk, s, name, "127.0.0.2"+port)
		respond(nil)
		expectDial(t, tk, s, name, "127.0.0.2"+port)
		respond(ips("127.0.0.3"))
		expectDial(t, tk, s, name, "127.0.0.3"+port)
	})
}
