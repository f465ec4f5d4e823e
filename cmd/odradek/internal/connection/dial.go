package connection

import (
	"context"
	"errors"
	"net"

	"odradek/client/rawconn"
)

// Dialer is the type of Connector.Dial.
type Dialer func(ctx context.Context, address string) (*rawconn.Conn, error)

// Dial opens an authenticated connection that is closed when ctx is done. NewClient must have
// succeeded first, because it loads the security settings.
func (k *Connector) Dial(ctx context.Context, address string) (*rawconn.Conn, error) {
	conn, err := k.dialer().Dial(ctx, address)
	if mismatch, ok := errors.AsType[*rawconn.SecurityError](err); ok {
		return nil, k.explainMismatch(address, mismatch)
	}
	return conn, err
}

func (k *Connector) dialer() rawconn.Dialer {
	return rawconn.Dialer{Transport: k.DialTransport, TLS: k.Security.TLS != nil,
		SASL: k.Security.SASL, Timeout: k.Timeout}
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
