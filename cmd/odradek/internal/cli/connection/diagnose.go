package connection

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/cmd/odradek/internal/cli/clierr"
	"odradek/core/metadata/config"
	"odradek/internal/client/rawconn"
)

// ErrSASLRequired is the cause of the error that Diagnose returns if the listener requires SASL and
// no credentials were given.
var ErrSASLRequired = errors.New("SASL authentication is required")

// Diagnose retries a failed connection one step at a time to detect security settings that do not
// match the listener's. A broker usually reports such a mismatch only by closing the connection.
// Diagnose returns nil if it finds no mismatch.
func (k *Connector) Diagnose(ctx context.Context, address string) error {
	transport, err := k.DialTransport(ctx, "tcp", address)
	if err != nil {
		return k.tlsError(address, err)
	}
	conn := rawconn.New(ctx, transport)
	defer conn.Close()
	err = conn.RoundTrip(&kmsg.ApiVersionsRequest{}, &kmsg.ApiVersionsResponse{})
	if k.Security.TLS != nil && isClosedByPeer(err) {
		return &clierr.Error{Message: address + " closed the connection after the TLS handshake",
			Cause: err,
			Hint:  "the broker may have rejected the client certificate; check the broker log"}
	}
	if err != nil {
		return k.tlsError(address, err)
	}
	if k.Security.SASL != nil {
		if rejection, ok := errors.AsType[*clierr.Error](k.authenticate(ctx, conn, address)); ok {
			return rejection
		}
		return nil
	}
	if handshake, err := conn.Handshake(""); err == nil &&
		len(handshake.SupportedMechanisms) > 0 {
		flags := "--user NAME"
		if slices.Equal(handshake.SupportedMechanisms, []string{config.MechanismGSSAPI}) {
			flags = "--mechanism GSSAPI after kinit,"
		}
		return &clierr.Error{Message: address + " requires SASL authentication", Cause: ErrSASLRequired,
			Hint: "pass " + flags + " or --command-config FILE; enabled mechanisms: " +
				strings.Join(handshake.SupportedMechanisms, ", ")}
	}
	return nil
}

// firstListening returns an address that accepts connections, or "".
func firstListening(ctx context.Context, seeds []string) string {
	for _, seed := range seeds {
		if conn, err := (&net.Dialer{Timeout: time.Second}).DialContext(ctx, "tcp", seed); err == nil {
			conn.Close()
			return seed
		}
	}
	return ""
}

// tlsError adds a hint to a TLS error. It returns nil for other errors.
func (k *Connector) tlsError(address string, err error) error {
	f := &clierr.Error{Message: "TLS connection to " + address + ": " + err.Error(), Cause: err}
	var op *net.OpError
	switch {
	case errors.Is(err, rawconn.ErrTLSAlert):
		f.Message, f.Hint = address+" requires TLS", "pass --tls, --tls-ca FILE or --command-config FILE"
	case k.Security.TLS == nil:
		return nil
	case errors.As(err, new(x509.UnknownAuthorityError)):
		f.Hint = "pass the CA that issued the broker's certificate with --tls-ca FILE"
	case errors.As(err, new(x509.HostnameError)):
		f.Hint = "use a host name from the broker's certificate, or reissue the certificate with this " +
			"name"
	case errors.As(err, new(x509.CertificateInvalidError)):
		f.Hint = "check this machine's clock; if it is correct, renew the broker's certificate"
	case errors.As(err, &op) && op.Op == "remote error":
		f.Hint = "the broker may require a client certificate from a CA that it trusts; pass " +
			"--tls-cert FILE and check the broker log"
	case isClosedByPeer(err) || errors.As(err, new(tls.RecordHeaderError)):
		f.Message = address + " did not complete the TLS handshake"
		f.Hint = "the listener may not use TLS; omit the --tls flags or connect to another listener"
	default:
		return nil
	}
	return f
}

func isClosedByPeer(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) ||
		errors.Is(err, syscall.EPIPE)
}
