package rawconn

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl"
)

// Mismatch is a way in which a client's security settings do not match a listener's.
type Mismatch int

// The mismatches.
const (
	TLSRequired Mismatch = iota + 1
	TLSNotOffered
	UnknownAuthority
	WrongHostName
	InvalidCertificate
	ClientCertificateRejected
	ClosedAfterTLS
	SASLRequired
	SASLNotOffered
	MechanismNotOffered
	CredentialsRejected
)

// SecurityError describes a mismatch. The remedy depends on how the caller is configured.
type SecurityError struct {
	Mismatch Mismatch
	Message  string
	// Mechanisms are the listener's SASL mechanisms, for SASLRequired and MechanismNotOffered.
	Mechanisms []string
	Cause      error
}

// Error returns the message.
func (e *SecurityError) Error() string { return e.Message }

// Unwrap returns the cause, which may be nil.
func (e *SecurityError) Unwrap() error { return e.Cause }

// Dialer opens authenticated connections.
type Dialer struct {
	// Transport opens a TCP connection, and performs the TLS handshake if TLS is set.
	Transport func(ctx context.Context, network, address string) (net.Conn, error)
	TLS       bool
	// SASL is nil for a listener without SASL.
	SASL sasl.Mechanism
	// Timeout limits the SASL exchange of Dial.
	Timeout time.Duration
}

// Dial opens a connection that is closed when ctx is done. If the SASL exchange is rejected, the
// error is a *SecurityError.
func (d Dialer) Dial(ctx context.Context, address string) (*Conn, error) {
	transport, err := d.Transport(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	conn := New(ctx, transport)
	if d.SASL == nil {
		return conn, nil
	}
	transport.SetDeadline(time.Now().Add(d.Timeout))
	if err := d.authenticate(ctx, conn, address); err != nil {
		conn.Close()
		return nil, err
	}
	return conn, transport.SetDeadline(time.Time{})
}

func (d Dialer) authenticate(ctx context.Context, conn *Conn, address string) error {
	handshake, err := conn.Handshake(d.SASL.Name())
	if err != nil {
		return err
	}
	switch err := kerr.ErrorForCode(handshake.ErrorCode); {
	case errors.Is(err, kerr.UnsupportedSaslMechanism):
		return &SecurityError{Mismatch: MechanismNotOffered, Cause: err,
			Message:    address + " does not support the SASL mechanism " + d.SASL.Name(),
			Mechanisms: handshake.SupportedMechanisms}
	case err != nil:
		return &SecurityError{Mismatch: SASLNotOffered, Cause: err,
			Message: address + " is not a SASL listener"}
	}
	err = conn.Authenticate(ctx, d.SASL, address)
	if rejected, ok := errors.AsType[*RejectedError](err); ok {
		return &SecurityError{Mismatch: CredentialsRejected, Cause: rejected.Cause,
			Message: address + " rejected the credentials: " + rejected.Error()}
	}
	return err
}

// Diagnose retries a failed connection one step at a time, because a broker usually reports a
// mismatch only by closing the connection. It returns nil if it finds none.
func (d Dialer) Diagnose(ctx context.Context, address string) *SecurityError {
	transport, err := d.Transport(ctx, "tcp", address)
	if err != nil {
		return d.tlsMismatch(address, err)
	}
	conn := New(ctx, transport)
	defer conn.Close()
	err = conn.RoundTrip(&kmsg.ApiVersionsRequest{}, &kmsg.ApiVersionsResponse{})
	if d.TLS && isClosedByPeer(err) {
		return &SecurityError{Mismatch: ClosedAfterTLS, Cause: err,
			Message: address + " closed the connection after the TLS handshake"}
	}
	if err != nil {
		return d.tlsMismatch(address, err)
	}
	if d.SASL != nil {
		rejection, _ := errors.AsType[*SecurityError](d.authenticate(ctx, conn, address))
		return rejection
	}
	handshake, err := conn.Handshake("")
	if err != nil || len(handshake.SupportedMechanisms) == 0 {
		return nil
	}
	return &SecurityError{Mismatch: SASLRequired, Mechanisms: handshake.SupportedMechanisms,
		Message: address + " requires SASL authentication"}
}

// tlsMismatch classifies a TLS error. It returns nil for other errors.
func (d Dialer) tlsMismatch(address string, err error) *SecurityError {
	e := &SecurityError{Message: "TLS connection to " + address + ": " + err.Error(), Cause: err}
	var op *net.OpError
	switch {
	case errors.Is(err, ErrTLSAlert):
		e.Mismatch = TLSRequired
		e.Message = address + " requires TLS"
	case !d.TLS:
		return nil
	case errors.As(err, new(x509.UnknownAuthorityError)):
		e.Mismatch = UnknownAuthority
	case errors.As(err, new(x509.HostnameError)):
		e.Mismatch = WrongHostName
	case errors.As(err, new(x509.CertificateInvalidError)):
		e.Mismatch = InvalidCertificate
	case errors.As(err, &op) && op.Op == "remote error":
		e.Mismatch = ClientCertificateRejected
	case isClosedByPeer(err) || errors.As(err, new(tls.RecordHeaderError)):
		e.Mismatch = TLSNotOffered
		e.Message = address + " did not complete the TLS handshake"
	default:
		return nil
	}
	return e
}

func isClosedByPeer(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) ||
		errors.Is(err, syscall.EPIPE)
}
