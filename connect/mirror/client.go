package mirror

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/connect"
	"odradek/core/metadata/config"
	"odradek/internal/clientconfig"
	"odradek/netio/certs"
)

const (
	sourcePrefix = "source.cluster."
	targetPrefix = "target.cluster."
	dialTimeout  = 10 * time.Second
)

// clientSettings declares the Kafka client properties of one cluster.
func clientSettings(prefix string) []connect.Setting {
	storeTypes := []string{"JKS", "PKCS12", "PEM"} // the format is detected from the contents
	settings := []connect.Setting{
		{Name: "bootstrap.servers", Required: prefix == sourcePrefix},
		{Name: "security.protocol", Default: "PLAINTEXT",
			Values: []string{"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"}},
		{Name: "sasl.mechanism", Default: "SCRAM-SHA-256",
			Values: []string{"SCRAM-SHA-256", "SCRAM-SHA-512", "PLAIN", "OAUTHBEARER"}},
		{Name: "sasl.jaas.config", Type: connect.Password},
		{Name: "sasl.oauthbearer.token.endpoint.url"},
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

// clientOptions returns the options that connect to the cluster whose settings have the prefix.
func clientOptions(task *connect.Task, prefix string) ([]kgo.Opt, error) {
	values := map[string]string{}
	for _, s := range clientSettings("") {
		values[s.Name] = strings.TrimSpace(task.Config.String(prefix + s.Name))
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
	seeds := task.Config.List(prefix + "bootstrap.servers")
	if len(seeds) == 0 {
		return nil, errors.New("bootstrap.servers must list at least one HOST:PORT")
	}
	options := []kgo.Opt{kgo.SeedBrokers(seeds...), kgo.ClientID("odradek-mirror")}
	if properties.Protocol.SASL() {
		if properties.Credentials.Password == "" {
			return nil, errors.New("SASL needs a password in sasl.jaas.config, or a file: URL in " +
				"sasl.oauthbearer.token.endpoint.url")
		}
		mechanism, err := properties.Credentials.SASL()
		if err != nil {
			return nil, err
		}
		options = append(options, kgo.SASL(mechanism))
	}
	if properties.Protocol.TLS() {
		profile, err := certs.LoadWith(properties.TLS, readFile)
		if err != nil {
			return nil, err
		}
		options = append(options, tlsDialer(profile))
	}
	return options, nil
}

func tlsDialer(profile *certs.Profile) kgo.Opt {
	return kgo.Dialer(func(ctx context.Context, network, address string) (net.Conn, error) {
		host, _, err := net.SplitHostPort(address)
		if err != nil {
			return nil, err
		}
		dialer := tls.Dialer{NetDialer: &net.Dialer{Timeout: dialTimeout}, Config: profile.Client(host)}
		return dialer.DialContext(ctx, network, address)
	})
}
