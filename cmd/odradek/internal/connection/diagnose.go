package connection

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"net"
	"strings"
	"syscall"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/rawconn"
)

// Diagnose connects step by step to a broker that a client could not use, to find out whether their
// security settings differ: a broker mostly just closes such a connection. Nil if it finds nothing.
func (k *Connector) Diagnose(ctx context.Context, address string) error {
	transport, err := k.dialTransport(ctx, "tcp", address)
	if err != nil {
		return k.transportFault(address, err)
	}
	conn := rawconn.New(ctx, transport)
	defer conn.Close()
	err = conn.RoundTrip(&kmsg.ApiVersionsRequest{}, &kmsg.ApiVersionsResponse{})
	if k.Security.TLS != nil && isClosedByPeer(err) {
		return &clierr.Error{Message: address + " closed the connection after the TLS handshake", Cause: err,
			Hint: "it may not accept this client's certificate; its log says why"}
	}
	if err != nil {
		return k.transportFault(address, err)
	}
	if k.Security.SASL != nil {
		if refusal, ok := errors.AsType[*clierr.Error](k.logIn(ctx, conn, address)); ok {
			return refusal
		}
		return nil
	}
	if offer, err := askMechanisms(conn, ""); err == nil && len(offer.SupportedMechanisms) > 0 {
		return &clierr.Error{Message: address + " requires a login",
			Hint: "give --user NAME, or --command-config FILE; its mechanisms are " +
				strings.Join(offer.SupportedMechanisms, ", ")}
	}
	return nil
}

// transportFault explains an error of TLS; nil for any other.
func (k *Connector) transportFault(address string, err error) error {
	f := &clierr.Error{Message: "TLS with " + address + ": " + err.Error(), Cause: err}
	var op *net.OpError
	switch {
	case errors.Is(err, rawconn.ErrTLSAlert):
		f.Message, f.Hint = address+" requires TLS", "give --tls, --tls-ca FILE or --command-config FILE"
	case k.Security.TLS == nil:
		return nil
	case errors.As(err, new(x509.UnknownAuthorityError)):
		f.Hint = "--tls-ca FILE names the authority that issued the broker's certificate"
	case errors.As(err, new(x509.HostnameError)):
		f.Hint = "connect by a name that the broker's certificate has, or issue one with this name"
	case errors.As(err, new(x509.CertificateInvalidError)):
		f.Hint = "the broker needs a new certificate, unless this machine's clock is wrong"
	case errors.As(err, &op) && op.Op == "remote error":
		f.Hint = "the broker may require a certificate from an authority that it trusts: " +
			"--tls-cert FILE; its log says more"
	case isClosedByPeer(err) || errors.As(err, new(tls.RecordHeaderError)):
		f.Message = address + " did not answer the TLS handshake"
		f.Hint = "its listener may have no TLS: leave out the --tls flags, or name another listener"
	default:
		return nil
	}
	return f
}

func isClosedByPeer(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) ||
		errors.Is(err, syscall.EPIPE)
}
