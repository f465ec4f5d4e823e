package access

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl"

	"odradek/internal/app/console/web"
	"odradek/internal/base/rawconn"
)

const (
	timeoutDefault = 10 * time.Second
	// hedgeDelay is how long to wait for a broker before also trying the next broker.
	hedgeDelay = 250 * time.Millisecond
	// fallbacksMax limits the brokers that are remembered in addition to the seeds.
	fallbacksMax = 8
)

// errNotVerifiable means that a listener does not use SASL, or not the requested mechanism.
var errNotVerifiable = errors.New("the listener does not accept this SASL mechanism")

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

	mutex sync.Mutex
	// fallbacks are brokers from metadata, which keep sign-in working while the seeds are down.
	fallbacks []string
}

// mechanisms returns the SASL mechanisms that the listener enables, or none if it does not use
// SASL. It fails if no broker responds.
func (c *Cluster) mechanisms(ctx context.Context) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, c.timeout())
	defer cancel()
	// The response lists the enabled mechanisms whichever mechanism is requested. Request a common
	// mechanism, because the broker logs a failure if it is not enabled.
	h := c.firstHandshake(ctx, "SCRAM-SHA-256")
	switch {
	case h.err != nil:
		return nil, h.err
	case h.response.ErrorCode == kerr.IllegalSaslState.Code:
		return nil, nil
	case len(h.response.SupportedMechanisms) == 0:
		return nil, fmt.Errorf("%s lists no SASL mechanisms (error code %d)", h.address,
			h.response.ErrorCode)
	}
	return h.response.SupportedMechanisms, nil
}

// verify authenticates on a new connection. Use isRejection to classify its error.
func (c *Cluster) verify(ctx context.Context, credentials sasl.Mechanism) error {
	ctx, cancel := context.WithTimeout(ctx, c.timeout())
	defer cancel()
	h := c.firstHandshake(ctx, credentials.Name())
	if h.err != nil {
		return h.err
	}
	if h.response.ErrorCode != 0 {
		return errNotVerifiable
	}
	if err := h.conn.Authenticate(ctx, credentials, h.address); err != nil {
		return err
	}
	// Confirm the result with a Metadata request, which succeeds only on an authenticated connection.
	var metadata kmsg.MetadataResponse
	request := &kmsg.MetadataRequest{Version: 4, Topics: []kmsg.MetadataRequestTopic{}}
	if err := h.conn.RoundTrip(request, &metadata); err != nil {
		return fmt.Errorf("read metadata from %s: %w", h.address, err)
	}
	c.remember(metadata.Brokers)
	return nil
}

// isRejection reports whether an error of verify is a broker's decision rather than an outage.
func isRejection(err error) bool {
	return errors.Is(err, errNotVerifiable) || errors.As(err, new(*rawconn.RejectedError))
}

// newSession returns a session whose clients authenticate with credentials, which may be nil.
func (c *Cluster) newSession(user string, credentials sasl.Mechanism) (*web.Session, error) {
	options := []kgo.Opt{
		kgo.SeedBrokers(c.addresses()...),
		kgo.SoftwareNameAndVersion("odradek", "1"),
		kgo.Dialer(c.dial),
	}
	if credentials != nil {
		options = append(options, kgo.SASL(credentials))
	}
	return web.NewSession(user, options...)
}

// handshake is the result of sending SaslHandshake to one broker.
type handshake struct {
	address  string
	conn     *rawconn.Conn
	response kmsg.SASLHandshakeResponse
	err      error
}

// firstHandshake returns the first response from any broker, or else the first error. The caller
// must cancel ctx, which closes all connections.
func (c *Cluster) firstHandshake(ctx context.Context, mechanism string) handshake {
	addresses := c.addresses()
	results := make(chan handshake, len(addresses))
	var failure error
	for started, failed := 0, 0; failed < len(addresses); {
		if started < len(addresses) {
			address := addresses[started]
			started++
			go func() { results <- c.handshake(ctx, address, mechanism) }() // ends with ctx
		}
		select {
		case h := <-results:
			if h.err == nil {
				return h
			}
			if ctx.Err() != nil {
				h.err = ctx.Err()
			}
			failed++
			failure = cmp.Or(failure, fmt.Errorf("connect to %s: %w", h.address, h.err))
		case <-time.After(hedgeDelay):
		}
	}
	return handshake{err: cmp.Or(failure, errors.New("no bootstrap brokers are configured"))}
}

func (c *Cluster) handshake(ctx context.Context, address, mechanism string) handshake {
	transport, err := c.dial(ctx, "tcp", address)
	if err != nil {
		return handshake{address: address, err: err}
	}
	h := handshake{address: address, conn: rawconn.New(ctx, transport)}
	h.response, h.err = h.conn.Handshake(mechanism)
	return h
}

func (c *Cluster) dial(ctx context.Context, network, address string) (net.Conn, error) {
	if c.Dial != nil {
		return c.Dial(ctx, network, address)
	}
	return (&net.Dialer{Timeout: c.timeout()}).DialContext(ctx, network, address)
}

func (c *Cluster) timeout() time.Duration { return cmp.Or(c.Timeout, timeoutDefault) }

func (c *Cluster) addresses() []string {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	return slices.Concat(c.Seeds, c.fallbacks)
}

func (c *Cluster) remember(brokers []kmsg.MetadataResponseBroker) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	c.fallbacks = nil
	for _, broker := range brokers {
		address := net.JoinHostPort(broker.Host, strconv.Itoa(int(broker.Port)))
		if len(c.fallbacks) < fallbacksMax && !slices.Contains(c.Seeds, address) {
			c.fallbacks = append(c.fallbacks, address)
		}
	}
}
