package saslcheck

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
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl"

	"odradek/client/rawconn"
)

const (
	timeoutDefault = 10 * time.Second
	// hedgeDelay is how long to wait for a broker before also trying the next broker.
	hedgeDelay = 250 * time.Millisecond
	// fallbacksMax limits the brokers that are remembered in addition to the seeds.
	fallbacksMax = 8
)

// ErrNotVerifiable means that a listener does not use SASL, or not the requested mechanism.
var ErrNotVerifiable = errors.New("the listener does not accept this SASL mechanism")

// Verifier connects to the brokers of a cluster. It is safe for concurrent use, and must not be
// modified or copied after first use.
type Verifier struct {
	// Seeds are the bootstrap brokers, as host:port.
	Seeds []string
	// Dial opens a connection, including the TLS handshake. Nil means plain TCP.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// Timeout is the maximum time to wait for a broker. The default is 10 seconds.
	Timeout time.Duration

	mutex sync.Mutex
	// fallbacks are brokers from metadata, which keep authentication working while the seeds are down.
	fallbacks []string
}

// Mechanisms returns the SASL mechanisms that the listener enables, or none if it does not use
// SASL. It fails if no broker responds.
func (v *Verifier) Mechanisms(ctx context.Context) ([]string, error) {
	ctx, cancel := context.WithTimeout(ctx, v.timeout())
	defer cancel()
	// The response lists the enabled mechanisms whichever mechanism is requested. Request a common
	// mechanism, because the broker logs a failure if it is not enabled.
	h := v.firstHandshake(ctx, "SCRAM-SHA-256")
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

// Verify authenticates on a new connection. Use IsRejection to classify its error.
func (v *Verifier) Verify(ctx context.Context, credentials sasl.Mechanism) error {
	ctx, cancel := context.WithTimeout(ctx, v.timeout())
	defer cancel()
	_, err := v.Connect(ctx, credentials)
	return err
}

// Connect is like Verify, but returns the connection, and leaves the timeout to the caller. The
// caller must cancel ctx, which closes the connection.
func (v *Verifier) Connect(ctx context.Context, credentials sasl.Mechanism) (*rawconn.Conn, error) {
	h := v.firstHandshake(ctx, credentials.Name())
	if h.err != nil {
		return nil, h.err
	}
	if h.response.ErrorCode != 0 {
		return nil, ErrNotVerifiable
	}
	if err := h.conn.Authenticate(ctx, credentials, h.address); err != nil {
		return nil, err
	}
	// Confirm the result with a Metadata request, which succeeds only on an authenticated connection.
	var metadata kmsg.MetadataResponse
	request := &kmsg.MetadataRequest{Version: 4, Topics: []kmsg.MetadataRequestTopic{}}
	if err := h.conn.RoundTrip(request, &metadata); err != nil {
		return nil, fmt.Errorf("read metadata from %s: %w", h.address, err)
	}
	v.remember(metadata.Brokers)
	return h.conn, nil
}

// IsRejection reports whether an error of Verify is a broker's decision rather than an outage.
func IsRejection(err error) bool {
	return errors.Is(err, ErrNotVerifiable) || errors.As(err, new(*rawconn.RejectedError))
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
func (v *Verifier) firstHandshake(ctx context.Context, mechanism string) handshake {
	addresses := v.Addresses()
	results := make(chan handshake, len(addresses))
	var failure error
	for started, failed := 0, 0; failed < len(addresses); {
		if started < len(addresses) {
			address := addresses[started]
			started++
			go func() { results <- v.handshake(ctx, address, mechanism) }() // ends with ctx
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

func (v *Verifier) handshake(ctx context.Context, address, mechanism string) handshake {
	transport, err := v.DialBroker(ctx, "tcp", address)
	if err != nil {
		return handshake{address: address, err: err}
	}
	h := handshake{address: address, conn: rawconn.New(ctx, transport)}
	h.response, h.err = h.conn.Handshake(mechanism)
	return h
}

// DialBroker calls Dial or its default.
func (v *Verifier) DialBroker(ctx context.Context, network, address string) (net.Conn, error) {
	if v.Dial != nil {
		return v.Dial(ctx, network, address)
	}
	return (&net.Dialer{Timeout: v.timeout()}).DialContext(ctx, network, address)
}

func (v *Verifier) timeout() time.Duration { return cmp.Or(v.Timeout, timeoutDefault) }

// Addresses returns the seeds, and some of the brokers that Verify has learned of.
func (v *Verifier) Addresses() []string {
	v.mutex.Lock()
	defer v.mutex.Unlock()
	return slices.Concat(v.Seeds, v.fallbacks)
}

func (v *Verifier) remember(brokers []kmsg.MetadataResponseBroker) {
	v.mutex.Lock()
	defer v.mutex.Unlock()
	v.fallbacks = nil
	for _, broker := range brokers {
		address := net.JoinHostPort(broker.Host, strconv.Itoa(int(broker.Port)))
		if len(v.fallbacks) < fallbacksMax && !slices.Contains(v.Seeds, address) {
			v.fallbacks = append(v.fallbacks, address)
		}
	}
}
