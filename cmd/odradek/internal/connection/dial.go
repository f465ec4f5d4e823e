package connection

import (
	"context"
	"errors"
	"net"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/rawconn"
)

// Dialer connects to a broker and logs in, for commands that write requests themselves.
type Dialer func(ctx context.Context, address string) (*rawconn.Conn, error)

// Dial opens an authenticated connection that is closed when ctx is done. NewClient must have
// succeeded first, because it loads the security settings.
func (k *Connector) Dial(ctx context.Context, address string) (*rawconn.Conn, error) {
	transport, err := k.dialTransport(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	conn := rawconn.New(ctx, transport)
	if k.Security.SASL == nil {
		return conn, nil
	}
	transport.SetDeadline(time.Now().Add(k.Timeout))
	if err := k.logIn(ctx, conn, address); err != nil {
		conn.Close()
		return nil, err
	}
	return conn, transport.SetDeadline(time.Time{})
}

// dialTransport connects, with TLS if that was asked for.
func (k *Connector) dialTransport(ctx context.Context, network, address string) (net.Conn, error) {
	tcp := &net.Dialer{Timeout: k.Timeout}
	if k.Security.TLS == nil {
		return tcp.DialContext(ctx, network, address)
	}
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, k.Timeout) // for the handshake, too
	defer cancel()
	conn, err := tcp.DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	return encrypt(ctx, conn, k.Security.TLS.Client(host))
}

// logIn authenticates a new connection. A refusal is a *fault.
func (k *Connector) logIn(ctx context.Context, conn *rawconn.Conn, address string) error {
	login := k.Security.SASL
	offer, err := askMechanisms(conn, login.Name())
	if err != nil {
		return err
	}
	switch err := kerr.ErrorForCode(offer.ErrorCode); {
	case errors.Is(err, kerr.UnsupportedSaslMechanism):
		return &clierr.Error{Message: address + " does not offer " + login.Name(), Cause: err,
			Hint: "--mechanism chooses among " + strings.Join(offer.SupportedMechanisms, ", ")}
	case err != nil:
		return &clierr.Error{Message: address + " takes no login: its listener has no SASL", Cause: err,
			Hint: "leave out --user, or name another listener with --bootstrap"}
	}
	session, message, err := login.Authenticate(ctx, address)
	for done := false; err == nil && !done; {
		var answer kmsg.SASLAuthenticateResponse
		request := &kmsg.SASLAuthenticateRequest{Version: 1, SASLAuthBytes: message}
		if err := conn.RoundTrip(request, &answer); err != nil {
			return err
		}
		if err = kerr.ErrorForCode(answer.ErrorCode); err == nil {
			done, message, err = session.Challenge(answer.SASLAuthBytes)
		} else if answer.ErrorMessage != nil {
			err = errors.New(*answer.ErrorMessage)
		}
	}
	if err != nil {
		return &clierr.Error{Message: address + " refused the login: " + clierr.Message(err), Cause: err,
			Hint: "check the user and the password or token, and that they are for " + login.Name() +
				" (--mechanism)"}
	}
	return nil
}

func askMechanisms(conn *rawconn.Conn, wanted string) (offer kmsg.SASLHandshakeResponse, err error) {
	err = conn.RoundTrip(&kmsg.SASLHandshakeRequest{Version: 1, Mechanism: wanted}, &offer)
	return offer, err
}
