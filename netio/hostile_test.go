package netio_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"math"
	"math/rand/v2"
	"net"
	"os"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"odradek/core/env"
	"odradek/dev/testkit/suite"
	"odradek/jepsen/process"
	"odradek/netio"
)

// expectEcho sends text and checks that the server echoes it.
func expectEcho(t testing.TB, c net.Conn, text string) {
	t.Helper()
	if _, err := c.Write(framed([]byte(text))); err != nil {
		t.Fatal(err)
	}
	if got := readFrame(t, c); string(got) != text {
		t.Fatalf("%q was echoed as %q", text, got)
	}
}

func TestGarbageDoesNotAffectOtherConnections(t *testing.T) {
	address := listening(t, 1, highLimits(), newEcho)
	other := dial(t, address)
	source := rand.NewChaCha8([32]byte{1})
	for range 200 {
		c := dial(t, address)
		garbage := make([]byte, 1+source.Uint64()%5000)
		_, _ = source.Read(garbage)
		_, _ = c.Write(garbage) // the server may have closed already
		if source.Uint64()%2 == 0 {
			_ = c.Close()
		}
	}
	expectEcho(t, other, "still here")
}

func TestInvalidLengthClosesConnection(t *testing.T) {
	options := highLimits()
	address := listening(t, 1, options, newEcho)
	other := dial(t, address)
	for _, length := range []uint32{
		uint32(options.FrameBytesMax) + 1, 0x7fffffff, 0x80000000, 0xffffffff,
		binary.BigEndian.Uint32([]byte("GET ")), binary.BigEndian.Uint32([]byte{22, 3, 1, 2}),
	} {
		c := dial(t, address)
		_, _ = c.Write(binary.BigEndian.AppendUint32(nil, length))
		if n, err := c.Read(make([]byte, 1)); n != 0 || err == nil {
			t.Fatalf("length %#x: read %d bytes", length, n)
		}
	}
	expectEcho(t, other, "still here")
}

// residentBytes returns the resident set size of this process.
func residentBytes(t testing.TB) int {
	t.Helper()
	memory, err := process.ReadMemory(os.Getpid())
	if errors.Is(err, os.ErrNotExist) {
		t.Skipf("no /proc: %v", err)
	}
	return int(suite.Must(memory, err).Resident)
}

func TestLengthPrefixDoesNotPreallocate(t *testing.T) {
	options := highLimits()
	options.FrameBytesMax = 100 << 20
	address := listening(t, 1, options, newEcho)
	expectEcho(t, dial(t, address), "warm")
	before := residentBytes(t)
	for range 100 {
		c := dial(t, address)
		_, _ = c.Write(append(binary.BigEndian.AppendUint32(nil, 100<<20), 1, 2, 3))
	}
	expectEcho(t, dial(t, address), "still here") // one shard, so the other connections are read first
	const each = 64 << 10
	if grown := residentBytes(t) - before; grown > 100*each {
		t.Fatalf("100 announcements of 100 MiB took %d KiB", grown>>10)
	}
}

func TestTruncatedFrameIsNotDelivered(t *testing.T) {
	causes := make(chan error, 10)
	address := listening(t, 1, highLimits(), func(*env.World) env.ConnHandler {
		return &funcHandler{
			received: func(_ env.Conn, f *env.Frame) { t.Errorf("a frame: %q", f.Payload) },
			closed:   func(_ env.Conn, cause error) { causes <- cause },
		}
	})
	whole := framed(make([]byte, 100000))
	for _, cut := range []int{1, 3, 4, 5, 60000, len(whole) - 1} {
		c := dial(t, address)
		_, _ = c.Write(whole[:cut])
		_ = c.Close()
		if cause := <-causes; !errors.Is(cause, env.ErrReset) {
			t.Fatalf("cut at %d: closed with %v", cut, cause)
		}
	}
}

// One client sends many requests and reads nothing. Its queued responses must stay bounded, and
// another client must still be served.
func TestClientThatNeverReads(t *testing.T) {
	const copiedBytesMax = 1 << 20
	response := framed(make([]byte, 256<<10))
	unsent := make(chan int64, 100000)
	address := listening(t, 1, highLimits(), func(*env.World) env.ConnHandler {
		return &funcHandler{received: func(c env.Conn, f *env.Frame) {
			if len(f.Payload) == 1 {
				c.Send([]env.Chunk{{Bytes: response}})
				unsent <- c.Unsent()
			} else {
				c.Send([]env.Chunk{{Bytes: framed(f.Payload)}})
			}
			f.Release()
		}}
	})
	greedy := dial(t, address)
	_ = greedy.SetWriteDeadline(time.Now().Add(100 * time.Millisecond)) // the server stops reading
	requests := bytes.Repeat(framed([]byte{1}), 100000)
	_, _ = greedy.Write(requests)
	expectEcho(t, dial(t, address), "served meanwhile")
	limit := int64(copiedBytesMax + len(response))
	for range len(unsent) {
		if n := <-unsent; n > limit {
			t.Fatalf("%d bytes wait for a client that never reads", n)
		}
	}
}

func TestConnectionLimits(t *testing.T) {
	for _, c := range []struct {
		ofNode, allowed, ofHost int
		why                     error
	}{{2, 100, 100, netio.ErrNodeFull}, {100, 2, 100, netio.ErrTooMany},
		{100, 100, 2, netio.ErrTooManyOfHost}} {
		t.Run(c.why.Error(), func(t *testing.T) {
			addresses, refused := make(chan env.Address, 1), make(chan error, 10)
			startNodeWith(t, netio.Config{Shards: 1, ConnectionsMax: c.ofNode,
				Rejected: func(reason error) { refused <- reason },
				Boot: func(w *env.World) {
					w.Network.LimitConnections(env.ConnectionLimits{Max: c.allowed, PerHostMax: c.ofHost})
					l, err := w.Network.Listen("127.0.0.1:0", highLimits(), new(echo))
					if err != nil {
						t.Errorf("listen: %v", err)
					}
					addresses <- l.Address()
				}})
			address := string(<-addresses)
			expectEcho(t, dial(t, address), "first")
			expectEcho(t, dial(t, address), "second")
			for range 2 {
				if n, err := dial(t, address).Read(make([]byte, 1)); n != 0 || err == nil {
					t.Error("a third connection is open")
				}
			}
			if reason := <-refused; !errors.Is(reason, c.why) || len(refused) > 0 {
				t.Errorf("refused because %v, and told %d times more", reason, len(refused))
			}
		})
	}
}

func TestConnectionShareKeepsAReserve(t *testing.T) {
	addresses := make(chan env.Address, 2)
	node := startNodeWith(t, netio.Config{Shards: 2, ConnectionsMax: 32, Boot: func(w *env.World) {
		addresses <- suite.Must(w.Network.Listen("127.0.0.1:0", highLimits(), new(echo))).Address()
	}})
	address := string(<-addresses)
	for open := range 31 {
		if share := node.Shard(0).ConnectionShare(); share != math.MaxInt {
			t.Fatalf("the share is %d with %d connections", share, open)
		}
		expectEcho(t, dial(t, address), "served")
	}
	if share := node.Shard(0).ConnectionShare(); share != 15 {
		t.Errorf("the share is %d, want 15", share)
	}
}

func TestConnectionsUseSpareDescriptors(t *testing.T) {
	var spare atomic.Int64
	spare.Store(30)
	addresses := make(chan env.Address, 1)
	node := startNodeWith(t, netio.Config{Shards: 1, ConnectionsMax: 2,
		SpareDescriptors: func() int { return int(spare.Load()) },
		Boot: func(w *env.World) {
			addresses <- suite.Must(w.Network.Listen("127.0.0.1:0", highLimits(), new(echo))).Address()
		}})
	address := string(<-addresses)
	for range 20 {
		expectEcho(t, dial(t, address), "served")
	}
	node.Shard(0).ConnectionShare()
	spare.Store(14)
	expectEcho(t, dial(t, address), "served until the shard knows its new share")
	if share := node.Shard(0).ConnectionShare(); share != 15 {
		t.Errorf("the share is %d, want 15", share)
	}
	if n, err := dial(t, address).Read(make([]byte, 1)); n != 0 || err == nil {
		t.Error("a connection has taken a descriptor that is not spare")
	}
}

// The server closes after a response while further requests are unread in its socket. The client
// must still receive the whole response.
func TestResetDoesNotOvertakeLastResponse(t *testing.T) {
	response := framed(make([]byte, 1<<20))
	address := listening(t, 1, highLimits(), func(*env.World) env.ConnHandler {
		return &funcHandler{received: func(c env.Conn, f *env.Frame) {
			c.Send([]env.Chunk{{Bytes: response}})
			c.CloseAfterSend()
			f.Release()
		}}
	})
	c := dial(t, address)
	requests := bytes.Repeat(framed(make([]byte, 1000)), 1000)
	go func() { _, _ = c.Write(requests) }() // exits when the server has closed
	got, err := io.ReadAll(c)
	if len(got) != len(response) {
		t.Fatalf("%d of %d bytes arrived: %v", len(got), len(response), err)
	}
}

func TestHalfClosedClientReceivesResponses(t *testing.T) {
	c := dial(t, listening(t, 1, highLimits(), newEcho))
	for range 10 {
		if _, err := c.Write(framed([]byte("asked"))); err != nil {
			t.Fatal(err)
		}
	}
	if err := c.(*net.TCPConn).CloseWrite(); err != nil {
		t.Fatal(err)
	}
	got, err := io.ReadAll(c)
	if want := bytes.Repeat(framed([]byte("asked")), 10); !bytes.Equal(got, want) || err != nil {
		t.Fatalf("%d of %d bytes, %v", len(got), len(want), err)
	}
}

func TestResetClosesPausedConnection(t *testing.T) {
	causes := make(chan error, 1)
	opened := make(chan bool, 1)
	address := listening(t, 1, highLimits(), func(*env.World) env.ConnHandler {
		return &funcHandler{
			opened: func(c env.Conn) { c.Pause(true); opened <- true },
			closed: func(_ env.Conn, cause error) { causes <- cause },
		}
	})
	c := dial(t, address)
	<-opened
	_, _ = c.Write(framed([]byte("unread")))
	_ = c.(*net.TCPConn).SetLinger(0)
	_ = c.Close()
	if cause := <-causes; !errors.Is(cause, env.ErrReset) {
		t.Fatalf("closed with %v", cause)
	}
}

func TestBusyShardsDoNotBlockGC(t *testing.T) {
	suite.LongOnly(t)
	p := newPair(t, 4, new(echo))
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	p.node.Shard(1).Post(func() { p.start(20000, 4) })
	for range 20 {
		runtime.GC()
	}
	<-p.load.done
}

func TestAddresses(t *testing.T) {
	for _, c := range []struct{ listen, dial string }{
		{"127.0.0.1:0", "127.0.0.1"}, {"0.0.0.0:0", "127.0.0.1"}, {"localhost:0", "127.0.0.1"},
		{":0", "127.0.0.1"}, {":0", "::1"}, {"[::1]:0", "::1"}, {"[::]:0", "127.0.0.1"},
	} {
		if strings.Contains(c.listen+c.dial, "::") && !hasIPv6() {
			continue
		}
		var at env.Address
		booted := make(chan error, 1)
		startNode(t, 1, func(w *env.World) {
			l, err := w.Network.Listen(env.Address(c.listen), highLimits(), new(echo))
			if err == nil {
				at = l.Address()
			}
			booted <- err
		})
		if err := <-booted; err != nil {
			t.Errorf("listen at %s: %v", c.listen, err)
			continue
		}
		_, port, err := net.SplitHostPort(string(at))
		if err != nil || port == "0" {
			t.Errorf("%s became %s", c.listen, at)
			continue
		}
		expectEcho(t, dial(t, net.JoinHostPort(c.dial, port)), c.listen)
	}
}

func hasIPv6() bool {
	l, err := net.Listen("tcp", "[::1]:0")
	if err != nil {
		return false
	}
	_ = l.Close()
	return true
}

func TestListenRejectsInvalidAddresses(t *testing.T) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = taken.Close() }()
	for at, want := range map[string]string{
		"":                    "not host:port",
		"localhost":           "not host:port",
		"127.0.0.1:port":      "between 0 and 65535",
		"127.0.0.1:65536":     "between 0 and 65535",
		"127.0.0.1:-1":        "between 0 and 65535",
		"no..host:9092":       "look up host",
		"192.0.2.1:0":         unix.EADDRNOTAVAIL.Error(),
		taken.Addr().String(): env.ErrAddressInUse.Error(),
	} {
		result := make(chan error, 1)
		startNode(t, 1, func(w *env.World) {
			_, err := w.Network.Listen(env.Address(at), highLimits(), new(echo))
			result <- err
		})
		if err := <-result; err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("listen at %q: %v, want %q", at, err, want)
		}
	}
}

func TestStartRejectsInvalidConfig(t *testing.T) {
	boot := func(*env.World) {}
	for _, c := range []netio.Config{
		{Shards: 0, Boot: boot}, {Shards: -1, Boot: boot}, {Shards: 1000, Boot: boot}, {Shards: 1},
	} {
		if n, err := netio.Start(c); err == nil {
			n.Stop()
			t.Errorf("%+v was started", c)
		}
	}
}
