package connection

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/cmd/odradek/internal/clierr"
)

// exchangeBytesMax bounds an answer of exchange.
const exchangeBytesMax = 1 << 20

// errAlert: what came instead of an answer begins like a TLS alert.
var errAlert = errors.New("the broker answered with a TLS alert")

// Dialer connects to a broker and logs in, for commands that write requests themselves.
type Dialer func(ctx context.Context, address string) (net.Conn, error)

// Dial is a dialer, once client has succeeded.
func (k *Connector) Dial(ctx context.Context, address string) (net.Conn, error) {
	conn, err := k.dialTransport(ctx, "tcp", address)
	if err != nil || k.Security.SASL == nil {
		return conn, err
	}
	conn.SetDeadline(time.Now().Add(k.Timeout))
	if err := k.logIn(ctx, conn, address); err != nil {
		conn.Close()
		return nil, err
	}
	return conn, conn.SetDeadline(time.Time{})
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
func (k *Connector) logIn(ctx context.Context, conn net.Conn, address string) error {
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
		if err := exchange(conn, request, &answer); err != nil {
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

func askMechanisms(conn net.Conn, wanted string) (offer kmsg.SASLHandshakeResponse, err error) {
	err = exchange(conn, &kmsg.SASLHandshakeRequest{Version: 1, Mechanism: wanted}, &offer)
	return offer, err
}

// exchange sends a request of a version without tagged fields, and reads its answer.
func exchange(conn net.Conn, request kmsg.Request, answer kmsg.Response) error {
	format := kmsg.NewRequestFormatter(kmsg.FormatterClientID("odradek"))
	if _, err := conn.Write(format.AppendRequest(nil, request, 0)); err != nil {
		return err
	}
	const correlationBytes = 4
	var head [4]byte
	if _, err := io.ReadFull(conn, head[:]); err != nil {
		return err
	}
	if string(head[:2]) == "\x15\x03" {
		return errAlert
	}
	size := binary.BigEndian.Uint32(head[:])
	if size < correlationBytes || size > exchangeBytesMax {
		return fmt.Errorf("an answer of %d bytes", size)
	}
	frame := make([]byte, size)
	if _, err := io.ReadFull(conn, frame); err != nil {
		return err
	}
	answer.SetVersion(request.GetVersion())
	return answer.ReadFrom(frame[correlationBytes:])
}
