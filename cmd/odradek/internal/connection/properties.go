package connection

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"strings"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/textfile"
	"odradek/core/metadata/config"
	"odradek/diskio/providers"
)

// clientProperties holds the bootstrap and security settings from a Kafka client's properties file.
// Other settings are ignored.
type clientProperties struct {
	given       bool
	bootstrap   string
	protocol    config.Protocol
	tls         config.TLS
	credentials Credentials
}

// librdkafkaNames maps librdkafka's property names to those of the Java client.
var librdkafkaNames = map[string]string{
	"ssl.ca.location":          config.SSLTruststoreLocation,
	"ssl.certificate.location": config.SSLKeystoreLocation,
	"sasl.mechanisms":          "sasl.mechanism",
}

// readClientProperties reads a Java or librdkafka properties file. An empty path yields the zero
// value.
func readClientProperties(path string) (clientProperties, error) {
	if path == "" {
		return clientProperties{}, nil
	}
	text, _, err := textfile.Read(nil, path, textfile.ConfigBytesMax)
	if err != nil {
		return clientProperties{}, err
	}
	p, err := parseClientProperties(text)
	return p, clierr.Wrap(path, err)
}

func parseClientProperties(text string) (p clientProperties, err error) {
	properties, err := config.ParseProperties(text)
	if err != nil {
		return p, err
	}
	values := map[string]string{"security.protocol": "PLAINTEXT",
		config.SSLEndpointIdentification: "https"}
	for _, property := range properties {
		values[cmp.Or(librdkafkaNames[property.Key], property.Key)] = strings.TrimSpace(property.Value)
	}
	if err := resolveClientSettings(values); err != nil {
		return p, err
	}
	if p.protocol, p.given = config.ParseProtocol(values["security.protocol"]); !p.given {
		return p, errors.New("security.protocol must be PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL")
	}
	p.bootstrap = values["bootstrap.servers"]
	p.tls = config.ReadTLS(func(name string) string { return values[name] })
	p.tls.AnyHost = p.tls.AnyHost || values[config.SSLEndpointIdentification] == "none"
	if p.protocol.SASL() {
		p.credentials, err = credentialsIn(values)
	}
	return p, err
}

// resolveClientSettings replaces references to config providers in the settings that are used.
func resolveClientSettings(values map[string]string) error {
	resolver, err := providers.New(values)
	if err != nil {
		return err
	}
	for name, value := range values {
		switch group, _, _ := strings.Cut(name, "."); group {
		case "bootstrap", "security", "ssl", "sasl":
			if value, err = resolver.Resolve(value); err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
			values[name] = strings.TrimSpace(value)
		}
	}
	return nil
}

func credentialsIn(values map[string]string) (Credentials, error) {
	creds := Credentials{Mechanism: values["sasl.mechanism"], User: values["sasl.username"],
		Password: values["sasl.password"]}
	if text := values["sasl.jaas.config"]; text != "" {
		modules, err := config.ParseJAAS(text)
		if err == nil && len(modules) != 1 {
			err = errors.New("expected exactly one login module")
		}
		if err != nil {
			return creds, fmt.Errorf("sasl.jaas.config: %w", err)
		}
		creds.User, creds.Password = modules[0].Option("username"), modules[0].Option("password")
		creds.delegated = strings.EqualFold(modules[0].Option("tokenauth"), "true")
	}
	endpoint, err := url.Parse(values["sasl.oauthbearer.token.endpoint.url"])
	if err == nil && endpoint.Scheme == "file" && creds.Mechanism == "OAUTHBEARER" {
		creds.Password, err = textfile.ReadSecret(endpoint.Path)
	}
	return creds, err
}
