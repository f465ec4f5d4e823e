package connection

import (
	"context"
	"errors"
	"net"
	"slices"
	"strings"
	"time"

	"odradek/client/rawconn"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/core/metadata/config"
	"odradek/netio/kerberos"
)

// ErrSASLRequired is the cause of the error that Diagnose returns if the listener requires SASL and
// no credentials were given.
var ErrSASLRequired = errors.New("SASL authentication is required")

// mismatchHints has the remedies that are the same for all listeners and mechanisms.
var mismatchHints = map[rawconn.Mismatch]string{
	rawconn.TLSRequired: "pass --tls, --tls-ca FILE or --command-config FILE",
	rawconn.TLSNotOffered: "the listener may not use TLS; omit the --tls flags or connect to " +
		"another listener",
	rawconn.UnknownAuthority: "pass the CA that issued the broker's certificate with --tls-ca FILE",
	rawconn.WrongHostName: "use a host name from the broker's certificate, or reissue the " +
		"certificate with this name",
	rawconn.InvalidCertificate: "check this machine's clock; if it is correct, renew the broker's " +
		"certificate",
	rawconn.ClientCertificateRejected: "the broker may require a client certificate from a CA that " +
		"it trusts; pass --tls-cert FILE and check the broker log",
	rawconn.ClosedAfterTLS: "the broker may have rejected the client certificate; check the " +
		"broker log",
	rawconn.SASLNotOffered: "omit --user, or select another listener with --bootstrap",
}

// Diagnose explains a failed connection if the security flags do not match the listener. It
// returns nil if it finds no mismatch.
func (k *Connector) Diagnose(ctx context.Context, address string) error {
	if mismatch := k.dialer().Diagnose(ctx, address); mismatch != nil {
		return k.explainMismatch(address, mismatch)
	}
	return nil
}

// explainMismatch adds the flags that correct a mismatch.
func (k *Connector) explainMismatch(address string, e *rawconn.SecurityError) error {
	if own, ok := errors.AsType[*kerberos.ClientError](e); ok {
		return &cli.Error{Message: own.Error(), Cause: own}
	}
	explained := &cli.Error{Message: e.Message, Hint: mismatchHints[e.Mismatch], Cause: e.Cause}
	mechanisms := strings.Join(e.Mechanisms, ", ")
	switch e.Mismatch {
	case rawconn.SASLRequired:
		flags := "--user NAME"
		if slices.Equal(e.Mechanisms, []string{config.MechanismGSSAPI}) {
			flags = "--mechanism GSSAPI after kinit,"
		}
		explained.Hint = "pass " + flags + " or --command-config FILE; enabled mechanisms: " + mechanisms
		explained.Cause = ErrSASLRequired
	case rawconn.MechanismNotOffered:
		explained.Hint = "set --mechanism to one of " + mechanisms
	case rawconn.CredentialsRejected:
		explained.Message = address + " rejected the credentials: " + clierr.Message(e.Cause)
		explained.Hint = credentialsHint(k.Security.SASL.Name())
	}
	return explained
}

func credentialsHint(mechanism string) string {
	if mechanism == config.MechanismGSSAPI {
		return "the broker's log has the cause; check that its keytab has the current key for this " +
			"host name, that the clocks agree, and that its rules map your principal to a user"
	}
	return "check that the user name and the password or token are valid for " + mechanism +
		" (--mechanism)"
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
