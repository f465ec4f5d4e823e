package netio

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// localsDoor records the local addresses of accepted connections.
type localsDoor struct{ locals task.Queue[env.Address] }

func (d *localsDoor) Opened(c env.Conn)               { d.locals.Put(c.Local()) }
func (*localsDoor) Received(_ env.Conn, f *env.Frame) { f.Release() }
func (*localsDoor) Closed(env.Conn, error)            {}

// withNames runs a body on a node whose name service is lookup.
func withNames(t *testing.T, lookup func() ([]netip.Addr, error), body func(*task.Task, *Shard)) {
	n, err := Start(Config{Shards: 1, Boot: func(w *env.World) {
		s := w.Network.(*Shard)
		s.node.resolver.lookup = func(context.Context, string) ([]netip.Addr, error) { return lookup() }
		w.Loop.Spawn("test", func(tk *task.Task) {
			defer s.node.Stop()
			body(tk, s)
		})
	}})
	if err == nil {
		err = n.Wait()
	}
	if err != nil {
		t.Fatal(err)
	}
}

func ips(texts ...string) (all []netip.Addr) {
	for _, text := range texts {
		all = append(all, netip.MustParseAddr(text))
	}
	return all
}

// listenOn opens a listener and returns its ":port".
func listenOn(s *Shard, at env.Address, door env.Door) env.Address {
	l, err := s.Listen(at, env.Options{}, door)
	if err != nil {
		panic(err)
	}
	_, port, _ := net.SplitHostPort(string(l.Address()))
	return env.Address(":" + port)
}

func expectDial(t *testing.T, tk *task.Task, s *Shard, to, want env.Address) {
	c, err := s.Dial(tk, to, env.Options{}, &localsDoor{}, tk.Now().Plus(time.Minute))
	if err != nil {
		t.Error(err)
	} else if c.Remote() != want {
		t.Errorf("%s led to %s, want %s", to, c.Remote(), want)
	}
}

// dropPackets opens a listener whose accept queue is full.
func dropPackets(t *testing.T, at env.Address) {
	sa, family := sockaddr(netip.MustParseAddrPort(string(at)))
	for i := range 5 {
		fd, err := unix.Socket(family, unix.SOCK_STREAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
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
		port := listenOn(s, "127.0.0.4:0", &localsDoor{})
		dropPackets(t, "127.0.0.2"+port)
		name := "peer.test" + port
		expectDial(t, tk, s, name, "127.0.0.4"+port)
		if order := s.Addresses(name); order[0] != "127.0.0.4"+port {
			t.Errorf("the next dial tries %v", order)
		}
		listenOn(s, "127.0.0.5"+port, &localsDoor{})
		s.Demote(name, "127.0.0.4"+port)
		expectDial(t, tk, s, name, "127.0.0.5"+port)
	})
}

func TestDialSurvivesTheNameService(t *testing.T) {
	results := make(chan []netip.Addr, 1)
	withNames(t, func() ([]netip.Addr, error) {
		if found := <-results; found != nil {
			return found, nil
		}
		return nil, &net.DNSError{IsTimeout: true}
	}, func(tk *task.Task, s *Shard) {
		defer close(results) // Wait joins the lookups
		port := listenOn(s, "127.0.0.2:0", &localsDoor{})
		listenOn(s, "127.0.0.3"+port, &localsDoor{})
		name := "peer.test" + port
		// respond ends the running lookup, and starts one that hangs.
		respond := func(found []netip.Addr) {
			done := s.node.resolver.refresh(name, 0).done
			results <- found
			<-done
			s.node.resolver.refresh(name, 0)
		}
		_, err := s.Dial(tk, name, env.Options{}, &localsDoor{}, tk.Now().Plus(time.Millisecond))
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

func TestWildcardListenerReportsTheDialedAddress(t *testing.T) {
	hosts := []env.Address{"127.0.0.11"}
	if l, err := net.Listen("tcp", "[::1]:0"); err == nil && l.Close() == nil {
		hosts = append(hosts, "[::1]")
	}
	withNames(t, nil, func(tk *task.Task, s *Shard) {
		door := &localsDoor{}
		port := listenOn(s, ":0", door)
		for _, host := range hosts {
			if expectDial(t, tk, s, host+port, host+port); t.Failed() {
				return
			}
			if local, _ := door.locals.Take(tk, kafka.Never, "a connection"); local != host+port {
				t.Errorf("a client of %s came in at %s", host+port, local)
			}
		}
	})
}

func TestChooseHost(t *testing.T) {
	own := ips("192.0.2.1", "2001:db8::1")
	for want, got := range map[string]string{
		"name":        chooseHost("name", ips("::ffff:192.0.2.1"), own, own[1:]),
		"2001:db8::1": chooseHost("name", ips("127.0.1.1"), own, own[1:]),
		"192.0.2.1":   chooseHost("name", nil, own, ips("127.0.0.1")),
		"localhost":   chooseHost("name", nil, nil, nil),
	} {
		if got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
