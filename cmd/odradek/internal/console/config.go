package console

import (
	"crypto/tls"
	"net/netip"

	"odradek/client/connectapi"
	"odradek/cmd/odradek/internal/console/web"
)

// Config configures a Server. Only Address is required.
type Config struct {
	// Address is the host:port to listen on. Port 0 selects a free port.
	Address string
	// TLS enables HTTPS.
	TLS *tls.Config
	// AllowedHosts are the host names to serve, in addition to IP addresses, localhost and the host
	// of Address.
	AllowedHosts []string
	// PublicURL is the address at which a reverse proxy serves the console.
	PublicURL web.PublicURL
	// TrustedProxies may report the client's address in X-Forwarded-For.
	TrustedProxies []netip.Prefix
	// FlagPrefix is prepended to the names of flags in messages.
	FlagPrefix string
	// HasCertificate reports that connections to the brokers present a client certificate.
	HasCertificate bool
	// AllowUnauthenticated permits that, or a non-loopback address, although users do not sign in.
	AllowUnauthenticated bool
	// AllowPlainHTTP permits sign-in without TLS on a non-loopback address.
	AllowPlainHTTP bool
	// ReadOnly rejects all changes, whatever the ACLs allow.
	ReadOnly bool
	// Connect is a Kafka Connect worker, or nil.
	Connect *connectapi.Client
	// Registry is a schema registry, or nil.
	Registry *web.RegistryConfig
	// Simulator configures the simulator section. Its Enabled field is ignored; see EnableSimulator.
	Simulator SimulatorOptions
	// EnableSimulator overrides the default, which enables the simulator only for an unsecured
	// cluster.
	EnableSimulator *bool
}
