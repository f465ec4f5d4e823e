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
	"odradek/dev/testkit/suite"
	"odradek/diskio"
	"odradek/netio"
	"odradek/netio/certs"
)

// encrypted is a network that uses TLS for every connection.
type encrypted struct{ env.Network }

func (e encrypted) Listen(at env.Address, o env.Options, d env.ConnHandler) (env.Listener, error) {
	o.TLS = "SSL"
	return e.Network.Listen(at, o, d)
}

func (e encrypted) Dial(t *task.Task, to env.Address, o env.Options, d env.ConnHandler,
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

func newMutual() mutual {
	authority := suite.Must(certs.NewAuthority("ca", time.Now().Add(time.Hour)))
	own, pool := suite.Must(authority.Issue("node", "127.0.0.1")), x509.NewCertPool()
	pool.AppendCertsFromPEM([]byte(authority.Certificate))
	pair := suite.Must(tls.X509KeyPair([]byte(own.Certificate), []byte(own.Key)))
	return mutual{&tls.Config{Certificates: []tls.Certificate{pair}, RootCAs: pool, ClientCAs: pool,
		ClientAuth: tls.RequireAndVerifyClientCert, ServerName: "127.0.0.1",
		CurvePreferences: []tls.CurveID{tls.X25519}}}
}

// listeningTLS starts a single-shard node. failures receives its handshake errors.
func listeningTLS(
	t testing.TB, m mutual, handler env.ConnHandler,
) (address string, failures chan error) {
	addresses, failures := make(chan env.Address), make(chan error, 100)
	startNodeWith(t, netio.Config{Shards: 1, TLS: m,
		HandshakeFailed: func(err error) { failures <- err },
		Boot: func(w *env.World) {
			listener, err := encrypted{w.Network}.Listen("127.0.0.1:0", highLimits(), handler)
			addresses <- suite.Must(listener, err).Address()
		}})
	return string(<-addresses), failures
}

// The simulator does not encrypt, so the network suite also runs over real TLS connections.
func TestNetworkConformanceWithTLS(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	world := harness{way: diskio.WayCached, newDir: inMemory, tls: newMutual()}
	for _, c := range envtest.NetworkCases() {
		if strings.HasPrefix(c.Name, "a connection limit") {
			continue // these expect Dial to succeed over the limit, but a TLS handshake fails there
		}
		t.Run(c.Name, func(t *testing.T) { envtest.Run(t, world, c) })
	}
}

// corked buffers writes until the next read, and then sends them in pieces of a fixed size.
type corked struct {
	net.Conn
	piece int
	held  bytes.Buffer
}

func (c *corked) Write(p []byte) (int, error) { return c.held.Write(p) }

func (c *corked) SetWriteDeadline(time.Time) error { return nil }

func (c *corked) Read(p []byte) (int, error) {
	for c.held.Len() > 0 {
		_, _ = c.Conn.Write(c.held.Next(c.piece)) // an error surfaces in the read
	}
	return c.Conn.Read(p)
}

// TLS records are decoded however they are split. With the largest piece size, the request and
// close_notify arrive together with the end of the handshake.
func TestFragmentedTLSRecords(t *testing.T) {
	for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
		m := newMutual()
		m.MaxVersion = version
		address, _ := listeningTLS(t, m, &funcHandler{received: func(c env.Conn, f *env.Frame) {
			subject, _ := c.(env.TLSConn).PeerSubject()
			c.Send([]env.Chunk{{Bytes: framed([]byte(subject + string(f.Payload)))}})
			f.Release()
		}})
		for _, piece := range []int{1, 7, 1 << 20} {
			c := tls.Client(&corked{Conn: dial(t, address), piece: piece}, m.Config)
			suite.Must(c.Write(framed([]byte("?"))))
			_ = c.CloseWrite()
			if got, err := io.ReadAll(c); err != nil || !bytes.Equal(got, framed([]byte("CN=node?"))) {
				t.Errorf("version %x in pieces of %d: %q, %v", version, piece, got, err)
			}
		}
	}
}

func TestTamperedRecordClosesConnection(t *testing.T) {
	m := newMutual()
	address, _ := listeningTLS(t, m, new(echo))
	raw := &corked{Conn: dial(t, address), piece: 1 << 20}
	c := tls.Client(raw, m.Config)
	expectEcho(t, c, "intact")
	suite.Must(c.Write(framed([]byte("tampered"))))
	raw.held.Bytes()[10] ^= 1
	if got, err := io.ReadAll(c); len(got) > 0 || err == nil || !strings.Contains(err.Error(), "MAC") {
		t.Fatalf("read %q, %v", got, err)
	}
}

func TestFailedHandshakesAreReportedOnce(t *testing.T) {
	m := newMutual()
	address, failures := listeningTLS(t, m, &funcHandler{opened: func(env.Conn) { t.Error("opened") }})
	expectFailure := func(c net.Conn, sent []byte, want string) {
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
	expectFailure(dial(t, address), framed(nil), "is not using TLS")
	expectFailure(dial(t, address), framed(nil), "")
	anonymous, untrusted := m.Clone(), newMutual()
	anonymous.Certificates, untrusted.RootCAs = nil, m.RootCAs
	expectFailure(tls.Client(dial(t, address), anonymous), nil, "provide a certificate (1 earlier")
	expectFailure(tls.Client(dial(t, address), untrusted.Config), nil, "unknown authority")
	endless := append([]byte{22, 3, 1, 4, 0, 1, 0, 0xff, 0xff}, make([]byte, 1020)...)
	expectFailure(dial(t, address), bytes.Repeat(endless, 60), "sent more than")
}

func TestDialWithTLSFails(t *testing.T) {
	untrusted, _ := listeningTLS(t, newMutual(), new(echo))
	silent := suite.Must(net.Listen("tcp", "127.0.0.1:0"))
	defer silent.Close()
	world := harness{way: diskio.WayCached, newDir: inMemory, tls: newMutual()}
	world.Run(t, world.Directory(t), func(tk *task.Task, w *env.World) {
		try := func(to string, duration time.Duration, want error) {
			_, err := w.Network.Dial(tk, env.Address(to), highLimits(), new(echo), tk.Now().Plus(duration))
			if !errors.Is(err, want) {
				t.Errorf("got %v, want %v", err, want)
			}
		}
		try(untrusted, time.Minute, env.ErrHandshake)
		try(silent.Addr().String(), 20*time.Millisecond, env.ErrTimedOut)
	})
}

func TestStalledHandshakesAreAborted(t *testing.T) {
	suite.LongOnly(t)
	const handshakesMax, more = 512, 100
	m := newMutual()
	address, failures := listeningTLS(t, m, new(echo))
	for range handshakesMax + more {
		suite.Must(dial(t, address).Write([]byte{22, 3, 1, 0, 1, 1}))
	}
	if got := <-failures; !strings.Contains(got.Error(), "stalled") {
		t.Errorf("reported %q", got)
	}
	expectEcho(t, tls.Client(dial(t, address), m.Config), "served")
	stacks := make([]byte, 16<<20)
	running := bytes.Count(stacks[:runtime.Stack(stacks, true)], []byte("netio.(*handshake).wait("))
	if running == 0 || running > handshakesMax {
		t.Errorf("%d goroutines for handshakes", running)
	}
}

// sleepOnNode waits until duration has passed on the node's clock.
func sleepOnNode(node *netio.Node, duration time.Duration) {
	passed := make(chan struct{})
	onShard(node, 0, func() {
		loop := node.Shard(0).Loop()
		loop.NewTimer(func() { close(passed) }).Set(loop.Now().Plus(duration))
	})
	<-passed
}

func TestFullNodeEvictsUnauthenticatedConnections(t *testing.T) {
	t.Parallel()
	m, options, addresses := newMutual(), highLimits(), make(chan env.Address)
	options.InitialFrameBytesMax = 100
	node := startNodeWith(t, netio.Config{Shards: 1, TLS: m, ConnectionsMax: 3,
		Boot: func(w *env.World) {
			handler := &funcHandler{received: func(c env.Conn, f *env.Frame) {
				if string(f.Payload) == "login" {
					c.LiftFrameLimit()
				}
				new(echo).Received(c, f)
			}}
			addresses <- suite.Must(encrypted{w.Network}.Listen("127.0.0.1:0", options, handler)).Address()
		}})
	address := string(<-addresses)
	connect := func() *tls.Conn { return tls.Client(dial(t, address), m.Config) }
	first := connect()
	expectEcho(t, first, "login")
	dial(t, address)
	expectEcho(t, connect(), "no login")
	sleepOnNode(node, 250*time.Millisecond)
	expectEcho(t, connect(), "login")
	expectEcho(t, connect(), "login")
	if connect().Handshake() == nil {
		t.Error("a fourth connection was taken")
	}
	expectEcho(t, first, "still here")
}

func TestEvictionReachesEveryShard(t *testing.T) {
	suite.LongOnly(t)
	t.Parallel()
	const shards = 3
	for silent := range shards {
		m, addresses := newMutual(), make(chan env.Address, shards)
		node := startNodeWith(t, netio.Config{Shards: shards, TLS: m, ConnectionsMax: shards,
			Boot: func(w *env.World) {
				listener := suite.Must(encrypted{w.Network}.Listen("127.0.0.1:0", highLimits(), new(echo)))
				addresses <- listener.Address()
			}})
		var address string
		for range shards {
			address = string(<-addresses)
		}
		connect := func() *tls.Conn { return tls.Client(dial(t, address), m.Config) }
		for i := range shards { // one connection for each shard
			if i == silent {
				dial(t, address)
			} else {
				expectEcho(t, connect(), "served")
			}
		}
		sleepOnNode(node, 400*time.Millisecond)
		expectEcho(t, connect(), "in the place of the silent one")
		if connect().Handshake() == nil {
			t.Error("a connection more than allowed was taken")
		}
	}
}

// uncached is a file whose bytes are cached only after a prefetch.
type uncached struct{ coldFile }

func (f *uncached) ReadNow(p []byte, position kafka.Position) (int, error) {
	if int64(position)+int64(len(p)) > f.to {
		return 0, env.ErrCold
	}
	return f.File.ReadNow(p, position)
}

func TestColdFileIsSentOverTLS(t *testing.T) {
	content := framed(bytes.Repeat([]byte("0123456"), 1<<19))
	world := harness{way: diskio.WayCached, newDir: inMemory, tls: newMutual()}
	world.Run(t, world.Directory(t), func(tk *task.Task, w *env.World) {
		cold := &uncached{coldFile{File: suite.Must(w.Disk.Create("cold")).(*diskio.File)}}
		defer cold.Close()
		suite.MustSucceed(cold.WriteAt(content, 0))
		var equal task.Future[bool]
		l := suite.Must(w.Network.Listen("127.0.0.1:0", highLimits(), &funcHandler{
			received: func(_ env.Conn, f *env.Frame) {
				equal.Resolve(bytes.Equal(f.Payload, content[4:]), nil)
				f.Release()
			}}))
		c := suite.Must(w.Network.Dial(tk, l.Address(), highLimits(), new(echo), kafka.Never))
		c.Send([]env.Chunk{{File: cold, Length: int64(len(content))}})
		if !suite.Must(equal.Await(tk, kafka.Never, "the file")) {
			t.Error("other bytes arrived")
		}
	})
}
