package netio

import (
	"context"
	"net"
	"net/netip"
	"runtime"
	"testing"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// localsHandler records the local addresses of accepted connections.
type localsHandler struct{ locals task.Queue[env.Address] }

func (d *localsHandler) Opened(c env.Conn)               { d.locals.Put(c.Local()) }
func (*localsHandler) Received(_ env.Conn, f *env.Frame) { f.Release() }
func (*localsHandler) Closed(env.Conn, error)            {}

// withNames runs body on a node that resolves host names with the lookup function.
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
func listenOn(s *Shard, at env.Address, handler env.ConnHandler) env.Address {
	l, err := s.Listen(at, env.Options{}, handler)
	if err != nil {
		panic(err)
	}
	_, port, _ := net.SplitHostPort(string(l.Address()))
	return env.Address(":" + port)
}

func expectDial(t *testing.T, tk *task.Task, s *Shard, to, want env.Address) {
	c, err := s.Dial(tk, to, env.Options{}, &localsHandler{}, tk.Now().Plus(time.Minute))
	if err != nil {
		t.Error(err)
	} else if c.Remote() != want {
		t.Errorf("%s led to %s, want %s", to, c.Remote(), want)
	}
}

func TestWildcardListenerReportsTheDialedAddress(t *testing.T) {
	hosts := []env.Address{"127.0.0.1"}
	if runtime.GOOS == "linux" {
		hosts = append(hosts, "127.0.0.11")
	}
	if l, err := net.Listen("tcp", "[::1]:0"); err == nil && l.Close() == nil {
		hosts = append(hosts, "[::1]")
	}
	withNames(t, nil, func(tk *task.Task, s *Shard) {
		handler := &localsHandler{}
		port := listenOn(s, ":0", handler)
		for _, host := range hosts {
			if expectDial(t, tk, s, host+port, host+port); t.Failed() {
				return
			}
			if local, _ := handler.locals.Take(tk, kafka.Never, "a connection"); local != host+port {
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
