package connection

import (
	"context"
	"errors"
	"net"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/cmd/odradek/internal/cli/clierr"
	"odradek/core/metadata/config"
	"odradek/internal/client/rawconn"
	"odradek/internal/security/kerberos/initiator"
)

// Dialer is the type of Connector.Dial.
type Dialer func(ctx context.Context, address string) (*rawconn.Conn, error)

// Dial opens an authenticated connection that is closed when ctx is done. NewClient must have
// succeeded first, because it loads the security settings.
func (k *Connector) Dial(ctx context.Context, address string) (*rawconn.Conn, error) {
	transport, err := k.DialTransport(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	conn := rawconn.New(ctx, transport)
	if k.Security.SASL == nil {
		return conn, nil
	}
	transport.SetDeadline(time.Now().Add(k.Timeout))
	if err := k.authenticate(ctx, conn, address); err != nil {
		conn.Close()
		return nil, err
	}
	return conn, transport.SetDeadline(time.Time{})
}

// DialTransport opens a TCP connection and performs the TLS handshake if TLS is enabled.
func (k *Connector) DialTransport(ctx context.Context, network, address string) (net.Conn, error) {
	if k.Security.tickets != nil {
		return k.Security.tickets.Dialer(k.dial)(ctx, network, address)
	}
	return k.dial(ctx, network, address)
}

func (k *Connector) dial(ctx context.Context, network, address string) (net.Conn, error) {
	tcp := &net.Dialer{Timeout: k.Timeout}
	if k.Security.TLS == nil {
		return tcp.DialContext(ctx, network, address)
	}
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, k.Timeout) // includes the handshake
	defer cancel()
	conn, err := tcp.DialContext(ctx, network, address)
	if err != nil {
		return nil, err
	}
	return encrypt(ctx, conn, k.Security.TLS.Client(host))
}

// authenticate performs the SASL exchange. It returns a *clierr.Error if the broker rejects it.
func (k *Connector) authenticate(ctx context.Context, conn *rawconn.Conn, address string) error {
	mechanism := k.Security.SASL
	handshake, err := conn.Handshake(mechanism.Name())
	if err != nil {
		return err
	}
	switch err := kerr.ErrorForCode(handshake.ErrorCode); {
	case errors.Is(err, kerr.UnsupportedSaslMechanism):
		return &clierr.Error{Message: address + " does not support the SASL mechanism " +
			mechanism.Name(), Cause: err,
			Hint: "set --mechanism to one of " + strings.Join(handshake.SupportedMechanisms, ", ")}
	case err != nil:
		return &clierr.Error{Message: address + " is not a SASL listener", Cause: err,
			Hint: "omit --user, or select another listener with --bootstrap"}
	}
	err = conn.Authenticate(ctx, mechanism, address)
	if own, ok := errors.AsType[*initiator.Error](err); ok {
		return &clierr.Error{Message: own.Error(), Cause: own}
	}
	rejected, ok := errors.AsType[*rawconn.RejectedError](err)
	if !ok {
		return err
	}
	hint := "check that the user name and the password or token are valid for " + mechanism.Name() +
		" (--mechanism)"
	if mechanism.Name() == config.MechanismGSSAPI {
		hint = "the broker's log has the cause; check that its keytab has the current key for this " +
			"host name, that the clocks agree, and that its rules map your principal to a user"
	}
	return &clierr.Error{Cause: rejected.Cause, Hint: hint,
		Message: address + " rejected the credentials: " + clierr.Message(rejected.Cause)}
}
