package growth

import (
	"crypto/tls"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/internal/base/wait"
)

// idleTime is how long idle connections are watched.
const idleTime = time.Second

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
	t.storm(func() *conn { return t.dialAt(t.cluster.secure, config) })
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
