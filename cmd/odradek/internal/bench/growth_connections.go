package bench

import (
	"crypto/tls"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/base/units"
	"odradek/netio/wait"
)

const (
	// idleTime is how long idle connections are watched.
	idleTime = time.Second
	// handshakeAttempts limits the TLS handshakes of one client.
	handshakeAttempts = 10
)

func growConnections(t *trial) {
	t.step("connect")
	conns := t.connect(t.size)
	t.step("idle")
	wait.Sleep(t.ctx, idleTime)
	t.scrape()
	t.step("close")
	for _, c := range conns {
		c.do(&kmsg.ApiVersionsRequest{})
	}
	for _, c := range conns {
		c.close()
	}
	t.connect(1)
}

func stormTLS(t *trial) {
	// Apache Kafka has no post-quantum key exchange, which Go would prefer.
	config := &tls.Config{
		RootCAs: t.cluster.roots, ServerName: "localhost", CurvePreferences: []tls.CurveID{tls.X25519}}
	var dropped atomic.Int64
	t.storm(func() *conn {
		// An overloaded broker may close a slow handshake, after which any client reconnects.
		for attempt := 1; ; attempt++ {
			c := newGrowthLoad(t.ctx, "").dialAt(t.cluster.secure, config)
			c.do(&kmsg.ApiVersionsRequest{})
			if c.ok() || attempt == handshakeAttempts {
				t.check(c.failure())
				return &conn{t.growthLoad, c.raw}
			}
			dropped.Add(1)
		}
	})
	if n := dropped.Load(); n > 0 {
		t.note = units.Plural(n, "failed handshake") + " had to be repeated"
	}
}

func stormSCRAM(t *trial) {
	t.createUsers([]string{"user"})
	t.storm(func() *conn { return t.authenticate("user") })
}

// storm makes all clients connect at once and request metadata, and then reconnect at once.
func (t *trial) storm(connect func() *conn) {
	conns := make([]*conn, t.size)
	for _, name := range []string{"connect", "reconnect"} {
		t.step(name)
		together(t.size, func(i int) {
			conns[i] = connect()
			t.expect("topics", 1, len(conns[i].metadata([]string{probeTopic}).Topics))
		})
		for _, c := range conns {
			c.close()
		}
	}
}
