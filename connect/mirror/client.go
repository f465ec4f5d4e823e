package mirror

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/clientconfig"
	"odradek/client/connectapi"
	"odradek/connect"
	"odradek/core/metadata/config"
	"odradek/netio/certs"
	"odradek/netio/kerberos"
)

const (
	bootstrapServers = "bootstrap.servers"
	saslMechanism    = "sasl.mechanism"
	dialTimeout      = 10 * time.Second
)

// The prefixes of each cluster's client properties, in increasing order of precedence.
var (
	consumerPrefixes = []string{"consumer.", "source.consumer."}
	sourcePrefixes   = append([]string{"source.cluster.", "source.admin."}, consumerPrefixes...)
	targetPrefixes   = []string{"target.cluster.", "target.admin."}
)

// clientSettings declares the Kafka client properties of one cluster: each by name under the first
// prefix, and in groups under the others.
func clientSettings(prefixes []string) []connect.Setting {
	settings := connectionSettings(prefixes[0])
	for _, prefix := range prefixes[1:] {
		for _, name := range []string{bootstrapServers, "security.protocol", "ssl.", "sasl."} {
			settings = append(settings, connect.Setting{Name: prefix + name,
				Prefix: strings.HasSuffix(name, "."), Doc: "Overrides the same in " + prefixes[0]})
		}
		for _, s := range connectionSettings(prefix) {
			if s.Type == connect.Password && !connectapi.SuggestsSecret(s.Name) {
				settings = append(settings, s)
			}
		}
	}
	return settings
}

// clientSetting returns a property from the last prefix that has it, or else its default.
func clientSetting(c connect.Config, prefixes []string, name string) string {
	for _, prefix := range slices.Backward(prefixes) {
		if c.Has(prefix + name) {
			return strings.TrimSpace(c.String(prefix + name))
		}
	}
	return c.String(prefixes[0] + name)
}

func connectionSettings(prefix string) []connect.Setting {
	storeTypes := []string{"JKS", "PKCS12", "PEM"} // the format is detected from the contents
	settings := []connect.Setting{
		{Name: bootstrapServers},
		{Name: "security.protocol", Default: "PLAINTEXT",
			Values: []string{"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"}},
		{Name: saslMechanism, Default: "SCRAM-SHA-256",
			Values: []string{"SCRAM-SHA-256", "SCRAM-SHA-512", "PLAIN", "OAUTHBEARER", "GSSAPI"}},
		{Name: "sasl.jaas.config", Type: connect.Password},
		{Name: "sasl.oauthbearer.token.endpoint.url"},
		{Name: clientconfig.KerberosService},
		{Name: config.SSLEndpointIdentification, Default: "https", Values: []string{"https", ""}},
		{Name: config.SSLEnabledProtocols},
		{Name: config.SSLCipherSuites},
		{Name: "ssl.truststore.type", Values: storeTypes},
		{Name: config.SSLTruststoreLocation},
		{Name: config.SSLTruststorePassword, Type: connect.Password},
		{Name: config.SSLTruststoreCertificates, Type: connect.Password},
		{Name: "ssl.keystore.type", Values: storeTypes},
		{Name: config.SSLKeystoreLocation},
		{Name: config.SSLKeystorePassword, Type: connect.Password},
		{Name: config.SSLKeystoreChain, Type: connect.Password},
		{Name: config.SSLKeystoreKey, Type: connect.Password},
		{Name: config.SSLKeyPassword, Type: connect.Password},
	}
	for i, s := range settings {
		settings[i].Name, settings[i].Doc = prefix+s.Name, "The Kafka client's "+s.Name+"."
	}
	return settings
}

// clientOptions returns the options that connect to the cluster whose settings have the prefixes.
func clientOptions(task *connect.Task, prefixes []string) ([]kgo.Opt, error) {
	values := map[string]string{}
	for _, s := range connectionSettings("") {
		values[s.Name] = clientSetting(task.Config, prefixes, s.Name)
	}
	hasMechanism := func(prefix string) bool { return task.Config.Has(prefix + saslMechanism) }
	if !slices.ContainsFunc(prefixes, hasMechanism) {
		delete(values, saslMechanism) // the default depends on the credentials
	}
	readFile := func(path string) (string, error) {
		contents, err := task.Access.ReadFile(path)
		return string(contents), err
	}
	properties, err := clientconfig.Parse(values, func(path string) (string, error) {
		token, err := readFile(path)
		return strings.TrimSpace(token), err
	})
	if err != nil {
		return nil, err
	}
	seeds := strings.Fields(strings.ReplaceAll(properties.Bootstrap, ",", " "))
	for i, seed := range seeds {
		if _, address, hasScheme := strings.Cut(seed, "://"); hasScheme {
			seeds[i] = address
		}
	}
	if len(seeds) == 0 {
		return nil, errors.New("bootstrap.servers must list at least one HOST:PORT")
	}
	dial := (&net.Dialer{Timeout: dialTimeout}).DialContext
	if properties.Protocol.TLS() {
		profile, err := certs.LoadWith(properties.TLS, readFile)
		if err != nil {
			return nil, err
		}
		dial = tlsDialer(profile)
	}
	options := []kgo.Opt{kgo.SeedBrokers(seeds...), kgo.ClientID("odradek-mirror")}
	if !properties.Protocol.SASL() {
		return append(options, kgo.Dialer(dial)), nil
	}
	login, err := saslOptions(task, properties, task.Config.String(prefixes[0]+saslMechanism), dial)
	return append(options, login...), err
}

// saslOptions returns the SASL mechanism and the dialer for one client. Kerberos credentials are
// files, so the worker's own keytab and ticket cache serve only if the task may read them.
func saslOptions(
	task *connect.Task, p clientconfig.Properties, otherwise string, dial kerberos.Dialer,
) ([]kgo.Opt, error) {
	env := clientconfig.Environment{Getenv: os.Getenv,
		Open: func(path string) (*os.File, error) { return task.Access.OpenFile(path, os.O_RDONLY, 0) }}
	creds := p.Credentials
	if creds.Mechanism == config.MechanismGSSAPI ||
		creds.Mechanism+creds.User == "" && p.Kerberos.Configured(env) {
		tickets, err := p.Kerberos.Client(env)
		if err != nil {
			return nil, err
		}
		mechanism := tickets.RenewingMechanism(func(err error) {
			task.Logger.Warn("cannot renew the Kerberos tickets", "error", err)
		})
		return []kgo.Opt{kgo.SASL(mechanism), kgo.Dialer(tickets.Dialer(dial))}, nil
	}
	if creds.Password == "" {
		return nil, errors.New("SASL needs a password or a Krb5LoginModule in sasl.jaas.config, or a " +
			"file: URL in sasl.oauthbearer.token.endpoint.url")
	}
	creds.Mechanism = cmp.Or(creds.Mechanism, otherwise)
	mechanism, err := creds.SASL()
	return []kgo.Opt{kgo.SASL(mechanism), kgo.Dialer(dial)}, err
}

func tlsDialer(profile *certs.Profile) kerberos.Dialer {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		host, _, err := net.SplitHostPort(address)
		if err != nil {
			return nil, err
		}
		dialer := tls.Dialer{NetDialer: &net.Dialer{Timeout: dialTimeout}, Config: profile.Client(host)}
		return dialer.DialContext(ctx, network, address)
	}
}
