package franz

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"reflect"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/gateway"
	"odradek/client/gateway/calls"
	"odradek/netio/wait"
)

const (
	// rejectionsMax is how many times in a row connect's request must fail before connect looks for
	// the cause. One failure is not enough, because a crashing broker also drops a request.
	rejectionsMax = 5

	brokerRemedy    = "check that a broker is running at that address"
	removeTLSRemedy = "the listener does not use TLS, so remove the TLS option or use another port"
)

// call is calls.Client.Call for an attempt that uses kgo directly.
func (g *Gateway) call(operation string, attempt func(context.Context) error) error {
	return g.Call(operation, func(t calls.Transport) error { return classify(attempt(contextOf(t))) })
}

// guard implements calls.Client.Guard.
func (g *Gateway) guard(t calls.Transport, attempts func() error) error {
	err := g.connect(contextOf(t))
	if err == nil {
		err = attempts()
	}
	if gateway.Retriable(err) && unreachable(err) {
		return fmt.Errorf("%w; %s", err, brokerRemedy)
	}
	return err
}

// connect checks once that a broker accepts the connection options. A broker that expects another
// security protocol sends no error code and closes the connection, but so does a proxy whose broker
// is not up yet. The error is therefore permanent only if a response proves a mistake.
func (g *Gateway) connect(ctx context.Context) error {
	for rejections := 1; !g.connected; rejections++ {
		_, err := calls.MetadataRequest(nil).RequestWith(ctx, g.admin)
		switch err = classify(err); {
		case err == nil:
			g.connected = true
		case !gateway.Retriable(err) || unreachable(err):
			return err
		case rejections == rejectionsMax || !wait.Sleep(ctx, backoff(rejections)):
			if remedy := g.diagnose(ctx, err); remedy != "" {
				return rejected(err, remedy)
			}
			return fmt.Errorf("%w; either the broker is not up yet, for example behind a proxy, or "+
				"the TLS and SASL options do not match its listener", err)
		}
	}
	return nil
}

func rejected(cause error, remedy string) error {
	return fmt.Errorf("%w: %w (%s)", gateway.ErrAuthentication, cause, remedy)
}

// diagnose tries the other security protocols on the seed brokers, without sending credentials. It
// returns the remedy if a seed responds to one of them, and otherwise "".
func (g *Gateway) diagnose(ctx context.Context, cause error) string {
	if tlsAlert(cause) {
		return "check the client certificate, the server name and the versions in the TLS options"
	}
	if mechanisms := reflect.ValueOf(g.admin.OptValue(kgo.SASL)); mechanisms.Len() == 0 {
		for _, seed := range g.admin.SeedBrokers() {
			r, err := requestMechanisms(ctx, seed)
			if err == nil && r.ErrorCode == kerr.UnsupportedSaslMechanism.Code {
				return fmt.Sprintf("the listener requires SASL, so add a SASL option for one of %v",
					r.SupportedMechanisms)
			}
		}
	}
	if g.usesTLS {
		if g.anySeed(ctx, new(net.Dialer).DialContext, func(err error) bool { return err == nil }) {
			return removeTLSRemedy
		}
	} else if g.anySeed(ctx, g.dialTLS, speaksTLS) {
		return "the listener requires TLS, so add the TLS option"
	}
	return ""
}

// requestMechanisms retries, because the client's own Metadata requests share the connection, and
// a SASL listener closes it in response to them.
func requestMechanisms(ctx context.Context, seed *kgo.Broker) (*kmsg.SASLHandshakeResponse, error) {
	for attempts := 1; ; attempts++ {
		r, err := kmsg.NewPtrSASLHandshakeRequest().RequestWith(ctx, seed)
		if err == nil || unreachable(err) || attempts == rejectionsMax {
			return r, err
		}
	}
}

// anySeed sends ApiVersions to each seed broker through dial, until matches accepts the outcome.
func (g *Gateway) anySeed(ctx context.Context, dial dialFunc, matches func(error) bool) bool {
	seeds, _ := g.admin.OptValue(kgo.SeedBrokers).([]string)
	client, err := NewClient(kgo.SeedBrokers(seeds...), kgo.Dialer(dial),
		kgo.DisableClientMetrics(), kgo.WithContext(ctx))
	if err != nil {
		return false
	}
	defer client.Close()
	for _, seed := range client.SeedBrokers() {
		if _, err := seed.Request(ctx, kmsg.NewPtrApiVersionsRequest()); matches(err) {
			return true
		}
	}
	return false
}

// dialTLS adds TLS to the configured dialer.
func (g *Gateway) dialTLS(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := g.quarantine.dial(ctx, network, address)
	if err != nil {
		return nil, err
	}
	host, _, _ := net.SplitHostPort(address) // kgo has validated the address
	secure := tls.Client(conn, &tls.Config{ServerName: host})
	if err := secure.HandshakeContext(ctx); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return secure, nil
}

// speaksTLS reports whether the outcome of a request over TLS shows that the peer uses TLS.
func speaksTLS(err error) bool {
	_, untrusted := errors.AsType[*tls.CertificateVerificationError](err)
	return err == nil || untrusted || tlsAlert(err)
}

// tlsAlert reports whether the peer sent a TLS alert, for which package tls exports no type.
func tlsAlert(err error) bool {
	op, ok := errors.AsType[*net.OpError](err)
	return ok && op.Op == "remote error"
}
