package netio_test

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"runtime"
	"strings"
	"testing"
	"time"

	"odradek/core/env"
	"odradek/core/env/envtest"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/diskio"
	"odradek/netio"
	"odradek/netio/certs"
)

// encrypted is a network on which every connection has TLS.
type encrypted struct{ env.Network }

func (e encrypted) Listen(at env.Address, o env.Options, d env.Door) (env.Listener, error) {
	o.TLS = "SSL"
	return e.Network.Listen(at, o, d)
}

func (e encrypted) Dial(t *task.Task, to env.Address, o env.Options, d env.Door,
	deadline kafka.Instant) (env.Conn, error) {
	o.TLS = "SSL"
	return e.Network.Dial(t, to, o, d, deadline)
}

// mutual is a netio.TLS with one certificate for both sides.
type mutual struct{ *tls.Config }

func (m mutual) Server(string) (*tls.Config, error) { return m.Config, nil }

func (m mutual) Client(_, host string) (*tls.Config, error) {
	c := m.Clone()
	c.ServerName = host
	return c, nil
}

func sure[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func newMutual() mutual {
	authority := sure(certs.NewAuthority("ca", time.Now().Add(time.Hour)))
	own, pool := sure(authority.Issue("node", "127.0.0.1")), x509.NewCertPool()
	pool.AppendCertsFromPEM([]byte(authority.Certificate))
	pair := sure(tls.X509KeyPair([]byte(own.Certificate), []byte(own.Key)))
	return mutual{&tls.Config{Certificates: []tls.Certificate{pair}, RootCAs: pool, ClientCAs: pool,
		ClientAuth: tls.RequireAndVerifyClientCert, ServerName: "127.0.0.1",
		CurvePreferences: []tls.CurveID{tls.X25519}}}
}

// listeningTLS starts a node of one shard; failures gets what it reports of handshakes.
func listeningTLS(t testing.TB, m mutual, door env.Door) (address string, failures chan error) {
	addresses, failures := make(chan env.Address), make(chan error, 100)
	startNodeOf(t, netio.Config{Shards: 1, TLS: m,
		HandshakeFailed: func(why error) { failures <- why },
		Boot: func(w *env.World) {
			addresses <- sure(encrypted{w.Network}.Listen("127.0.0.1:0", roomy(), door)).Address()
		}})
	return string(<-addresses), failures
}

func TestTheNetworkCasesWithTLS(t *testing.T) {
	t.Parallel()
	world := harness{way: diskio.WayCached, on: inMemory, tls: newMutual()}
	for _, c := range envtest.NetworkCases() {
		if strings.HasPrefix(c.Name, "a connection limit") {
			continue // they expect Dial to succeed for a connection that is then closed
		}
		t.Run(c.Name, func(t *testing.T) { envtest.Run(t, world, c) })
	}
}

// corked holds back what is written until the next read, then sends it in pieces of a size.
type corked struct {
	net.Conn
	piece int
	held  bytes.Buffer
}

func (c *corked) Write(p []byte) (int, error) { return c.held.Write(p) }

func (c *corked) SetWriteDeadline(time.Time) error { return nil }

func (c *corked) Read(p []byte) (int, error) {
	for c.held.Len() > 0 {
		_, _ = c.Conn.Write(c.held.Next(c.piece)) // the read fails then
	}
	return c.Conn.Read(p)
}

// With large pieces, the request and close_notify come together with the end of the handshake.
func TestTLSRecordsInAnyPieces(t *testing.T) {
	for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
		m := newMutual()
		m.MaxVersion = version
		address, _ := listeningTLS(t, m, &doorOf{received: func(c env.Conn, f *env.Frame) {
			subject, _ := c.(env.TLSConn).PeerSubject()
			c.Send([]env.Chunk{{Bytes: framed([]byte(subject + string(f.Payload)))}})
			f.Release()
		}})
		for _, piece := range []int{1, 7, 1 << 20} {
			c := tls.Client(&corked{Conn: dial(t, address), piece: piece}, m.Config)
			sure(c.Write(framed([]byte("?"))))
			_ = c.CloseWrite()
			if got, err := io.ReadAll(c); err != nil || !bytes.Equal(got, framed([]byte("CN=node?"))) {
				t.Errorf("version %x in pieces of %d: %q, %v", version, piece, got, err)
			}
		}
	}
}

func TestATamperedRecordEndsItsConnection(t *testing.T) {
	m := newMutual()
	address, _ := listeningTLS(t, m, new(echo))
	raw := &corked{Conn: dial(t, address), piece: 1 << 20}
	c := tls.Client(raw, m.Config)
	ask(t, c, "intact")
	sure(c.Write(framed([]byte("tampered"))))
	raw.held.Bytes()[10] ^= 1
	if got, err := io.ReadAll(c); len(got) > 0 || err == nil || !strings.Contains(err.Error(), "MAC") {
		t.Fatalf("read %q, %v", got, err)
	}
}

func TestFailedHandshakesAreReportedOnce(t *testing.T) {
	m := newMutual()
	address, failures := listeningTLS(t, m, &doorOf{opened: func(env.Conn) { t.Error("opened") }})
	refused := func(c net.Conn, sent []byte, want string) {
		t.Helper()
		_, _ = c.Write(sent)
		_, _ = io.ReadAll(c)
		if want == "" {
			return
		}
		if got := <-failures; !strings.Contains(got.Error(), want) {
			t.Errorf("reported %q, want %q", got, want)
		}
	}
	_ = dial(t, address).Close()
	refused(dial(t, address), framed(nil), "is not using TLS")
	refused(dial(t, address), framed(nil), "")
	nameless, stranger := m.Clone(), newMutual()
	nameless.Certificates, stranger.RootCAs = nil, m.RootCAs
	refused(tls.Client(dial(t, address), nameless), nil, "provide a certificate (1 earlier")
	refused(tls.Client(dial(t, address), stranger.Config), nil, "unknown authority")
	endless := append([]byte{22, 3, 1, 4, 0, 1, 0, 0xff, 0xff}, make([]byte, 1020)...)
	refused(dial(t, address), bytes.Repeat(endless, 60), "sent more than")
}

func TestDialWithTLSFails(t *testing.T) {
	stranger, _ := listeningTLS(t, newMutual(), new(echo))
	silent := sure(net.Listen("tcp", "127.0.0.1:0"))
	defer silent.Close()
	world := harness{way: diskio.WayCached, on: inMemory, tls: newMutual()}
	world.Run(t, world.Directory(t), func(tk *task.Task, w *env.World) {
		try := func(to string, span time.Duration, want error) {
			_, err := w.Network.Dial(tk, env.Address(to), roomy(), new(echo), tk.Now().Plus(span))
			if !errors.Is(err, want) {
				t.Errorf("got %v, want %v", err, want)
			}
		}
		try(stranger, time.Minute, env.ErrHandshake)
		try(silent.Addr().String(), 20*time.Millisecond, env.ErrTimedOut)
	})
}

func TestStalledHandshakesMakeWay(t *testing.T) {
	const handshakesMax, more = 512, 100
	m := newMutual()
	address, failures := listeningTLS(t, m, new(echo))
	for range handshakesMax + more {
		sure(dial(t, address).Write([]byte{22, 3, 1, 0, 1, 1}))
	}
	if got := <-failures; !strings.Contains(got.Error(), "stalled") {
		t.Errorf("reported %q", got)
	}
	ask(t, tls.Client(dial(t, address), m.Config), "served")
	stacks := make([]byte, 16<<20)
	running := bytes.Count(stacks[:runtime.Stack(stacks, true)], []byte("netio.(*handshake).wait("))
	if running == 0 || running > handshakesMax {
		t.Errorf("%d goroutines for handshakes", running)
	}
}

// letPass returns when a span has passed on the clock of the node.
func letPass(node *netio.Node, span time.Duration) {
	passed := make(chan struct{})
	onShard(node, 0, func() {
		loop := node.Shard(0).Loop()
		loop.NewTimer(func() { close(passed) }).Set(loop.Now().Plus(span))
	})
	<-passed
}

func TestAFullNodeDisplacesUnauthenticatedConnections(t *testing.T) {
	t.Parallel()
	m, options, addresses := newMutual(), roomy(), make(chan env.Address)
	options.InitialFrameBytesMax = 100
	node := startNodeOf(t, netio.Config{Shards: 1, TLS: m, ConnectionsMax: 3,
		Boot: func(w *env.World) {
			door := &doorOf{received: func(c env.Conn, f *env.Frame) {
				if string(f.Payload) == "login" {
					c.(env.FrameLimiter).LiftFrameLimit()
				}
				new(echo).Received(c, f)
			}}
			addresses <- sure(encrypted{w.Network}.Listen("127.0.0.1:0", options, door)).Address()
		}})
	address := string(<-addresses)
	connect := func() *tls.Conn { return tls.Client(dial(t, address), m.Config) }
	first := connect()
	ask(t, first, "login")
	dial(t, address)
	ask(t, connect(), "no login")
	letPass(node, 250*time.Millisecond)
	ask(t, connect(), "login")
	ask(t, connect(), "login")
	if connect().Handshake() == nil {
		t.Error("a fourth connection was taken")
	}
	ask(t, first, "still here")
}

func TestAConnectionOfAnyShardIsDisplaced(t *testing.T) {
	t.Parallel()
	const shards = 3
	for silent := range shards {
		m, addresses := newMutual(), make(chan env.Address, shards)
		node := startNodeOf(t, netio.Config{Shards: shards, TLS: m, ConnectionsMax: shards,
			Boot: func(w *env.World) {
				addresses <- sure(encrypted{w.Network}.Listen("127.0.0.1:0", roomy(), new(echo))).Address()
			}})
		var address string
		for range shards {
			address = string(<-addresses)
		}
		connect := func() *tls.Conn { return tls.Client(dial(t, address), m.Config) }
		for i := range shards { // one for each shard
			if i == silent {
				dial(t, address)
			} else {
				ask(t, connect(), "served")
			}
		}
		letPass(node, 400*time.Millisecond)
		ask(t, connect(), "in the place of the silent one")
		if connect().Handshake() == nil {
			t.Error("a connection more than allowed was taken")
		}
	}
}

// uncached is a file of which only what was prefetched is in memory.
type uncached struct{ forgetful }

func (f *uncached) ReadNow(p []byte, position kafka.Position) (int, error) {
	if int64(position)+int64(len(p)) > f.to {
		return 0, env.ErrCold
	}
	return f.File.ReadNow(p, position)
}

func TestAColdFileLeavesEncrypted(t *testing.T) {
	content := framed(bytes.Repeat([]byte("0123456"), 1<<19))
	world := harness{way: diskio.WayCached, on: inMemory, tls: newMutual()}
	world.Run(t, world.Directory(t), func(tk *task.Task, w *env.World) {
		cold := &uncached{forgetful{File: sure(w.Disk.Create("cold")).(*diskio.File)}}
		defer cold.Close()
		sure(0, cold.WriteAt(content, 0))
		var equal task.Future[bool]
		l := sure(w.Network.Listen("127.0.0.1:0", roomy(), &doorOf{
			received: func(_ env.Conn, f *env.Frame) {
				equal.Resolve(bytes.Equal(f.Payload, content[4:]), nil)
				f.Release()
			}}))
		c := sure(w.Network.Dial(tk, l.Address(), roomy(), new(echo), kafka.Never))
		c.Send([]env.Chunk{{File: cold, Length: int64(len(content))}})
		if !sure(equal.Await(tk, kafka.Never, "the file")) {
			t.Error("other bytes arrived")
		}
	})
}
