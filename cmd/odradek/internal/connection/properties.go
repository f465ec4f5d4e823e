package connection

import (
	"cmp"
	"fmt"
	"maps"
	"strings"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/textfile"
	"odradek/core/metadata/config"
	"odradek/diskio/providers"
	"odradek/internal/clientconfig"
)

// librdkafkaNames maps librdkafka's property names to those of the Java client.
var librdkafkaNames = map[string]string{
	"ssl.ca.location":          config.SSLTruststoreLocation,
	"ssl.certificate.location": config.SSLKeystoreLocation,
	"sasl.mechanisms":          "sasl.mechanism",
}

// readClientProperties reads a Java or librdkafka properties file, unless path is empty, and then
// applies overrides.
func readClientProperties(
	path string, overrides map[string]string,
) (clientconfig.Properties, error) {
	if path == "" {
		return parseClientProperties("", overrides)
	}
	text, _, err := textfile.Read(nil, path, textfile.ConfigBytesMax)
	if err != nil {
		return clientconfig.Properties{}, err
	}
	p, err := parseClientProperties(text, overrides)
	return p, clierr.Wrap(path, err)
}

func parseClientProperties(
	text string, overrides map[string]string,
) (p clientconfig.Properties, err error) {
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
	maps.Copy(values, overrides)
	return clientconfig.Parse(values, textfile.ReadSecret)
}

// resolveClientSettings expands config provider references, such as ${file:...}, in the bootstrap
// and security settings. The commands ignore all other settings.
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
