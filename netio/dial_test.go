package netio_test

import (
	"errors"
	"net"
	"os"
	"strconv"
	"testing"

	"golang.org/x/sys/unix"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/dev/testkit/suite"
	"odradek/netio/loopback"
)

// runOnNode runs body on a single-shard node and waits for it.
func runOnNode(t *testing.T, body func(tk *task.Task, w *env.World)) {
	t.Helper()
	done := make(chan struct{})
	startNode(t, 1, func(w *env.World) {
		w.Loop.Spawn("dials", func(tk *task.Task) {
			defer close(done)
			body(tk, w)
		})
	})
	<-done
}

func TestDialHostNamesAndBothFamilies(t *testing.T) {
	for _, host := range []string{"localhost", "127.0.0.1", "::1", ""} {
		if host == "::1" && !hasIPv6() {
			continue
		}
		listen := "127.0.0.1:0"
		if host == "::1" {
			listen = "[::1]:0"
		}
		l, err := net.Listen("tcp", listen)
		if err != nil {
			t.Fatal(err)
		}
		go func() { // exits when the listener is closed
			for {
				c, err := l.Accept()
				if err != nil {
					return
				}
				_, _ = c.Write(framed([]byte("welcome")))
			}
		}()
		_, port, _ := net.SplitHostPort(l.Addr().String())
		runOnNode(t, func(tk *task.Task, w *env.World) {
			var got task.Future[string]
			handler := &funcHandler{received: func(_ env.Conn, f *env.Frame) {
				got.Resolve(string(f.Payload), nil)
				f.Release()
			}}
			to := env.Address(net.JoinHostPort(host, port))
			if _, err := w.Network.Dial(tk, to, highLimits(), handler, kafka.Never); err != nil {
				t.Errorf("dial %s: %v", to, err)
				return
			}
			if text, err := got.Await(tk, kafka.Never, "a welcome"); text != "welcome" || err != nil {
				t.Errorf("dial %s: %q, %v", to, text, err)
			}
		})
		_ = l.Close()
	}
}

func TestDialErrors(t *testing.T) {
	closed := loopback.MustFreeAddress(t)
	runOnNode(t, func(tk *task.Task, w *env.World) {
		// The resolver rejects this name without sending a query.
		_, err := w.Network.Dial(tk, "no..host:1", highLimits(), new(funcHandler), kafka.Never)
		if err == nil {
			t.Error("a host that is not there was dialled")
		}
		before := sockets(t)
		for to, want := range map[string]error{
			closed: env.ErrRefused, "nonsense": nil, "127.0.0.1:99999": nil,
		} {
			_, err := w.Network.Dial(tk, env.Address(to), highLimits(), new(funcHandler), kafka.Never)
			if err == nil || want != nil && !errors.Is(err, want) {
				t.Errorf("dial %s: %v, want %v", to, err, want)
			}
		}
		_, err = w.Network.Dial(tk, env.Address(closed), highLimits(), new(funcHandler), tk.Now())
		if !errors.Is(err, env.ErrTimedOut) && !errors.Is(err, env.ErrRefused) {
			t.Errorf("a dial past its deadline: %v", err)
		}
		if after := sockets(t); after > before {
			t.Errorf("%d sockets before, %d after", before, after)
		}
	})
}

// sockets counts the open sockets of this process.
func sockets(t *testing.T) (count int) {
	t.Helper()
	for _, mode := range descriptors(t) {
		if mode == unix.S_IFSOCK {
			count++
		}
	}
	return count
}

// descriptors returns the file type of each open descriptor.
func descriptors(t *testing.T) (types []int) {
	dir := suite.Must(os.Open("/dev/fd"))
	defer dir.Close()
	for _, name := range suite.Must(dir.Readdirnames(-1)) {
		var stat unix.Stat_t
		if unix.Fstat(suite.Must(strconv.Atoi(name)), &stat) == nil {
			types = append(types, int(stat.Mode&unix.S_IFMT))
		}
	}
	if len(types) == 0 {
		t.Error("/dev/fd is empty")
	}
	return types
}
