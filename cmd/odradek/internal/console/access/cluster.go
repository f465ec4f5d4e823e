package access

import (
	"context"
	"net"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"

	"odradek/client/saslcheck"
	"odradek/cmd/odradek/internal/console/web"
)

// Cluster describes how to connect to Kafka. It must not be modified or copied after first use.
type Cluster struct {
	// Seeds are the bootstrap brokers, as host:port.
	Seeds []string
	// Dial opens a connection, including the TLS handshake. Nil means plain TCP.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// SASL, if set, is the identity of all visitors, and there is no sign-in.
	SASL sasl.Mechanism
	// Secured reports that the cluster is known to use TLS or ACLs.
	Secured bool
	// Timeout is the maximum time to wait for a broker. The default is 10 seconds.
	Timeout time.Duration

	once    sync.Once
	brokers *saslcheck.Verifier
}

func (c *Cluster) verifier() *saslcheck.Verifier {
	c.once.Do(func() {
		c.brokers = &saslcheck.Verifier{Seeds: c.Seeds, Dial: c.Dial, Timeout: c.Timeout}
	})
	return c.brokers
}

// newSession returns a session whose clients authenticate with credentials, which may be nil.
func (c *Cluster) newSession(user string, credentials sasl.Mechanism) (*web.Session, error) {
	options := []kgo.Opt{
		kgo.SeedBrokers(c.verifier().Addresses()...),
		kgo.SoftwareNameAndVersion("odradek", "1"),
		kgo.Dialer(c.verifier().DialBroker),
	}
	if credentials != nil {
		options = append(options, kgo.SASL(credentials))
	}
	return web.NewSession(user, options...)
}
