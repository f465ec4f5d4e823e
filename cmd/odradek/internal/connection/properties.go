package connection

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"odradek/client/clientconfig"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/core/metadata/config"
	"odradek/diskio/providers"
)

// librdkafkaNames maps librdkafka's property names to those of the Java client.
var librdkafkaNames = map[string]string{
	"ssl.ca.location":          config.SSLTruststoreLocation,
	"ssl.certificate.location": config.SSLKeystoreLocation,
	"sasl.mechanisms":          "sasl.mechanism",
}

// readProperties reads a Java or librdkafka properties file.
func readProperties(path string) (map[string]string, error) {
	text, _, err := cli.ReadText(nil, path, cli.ConfigBytesMax)
	if err != nil {
		return nil, err
	}
	properties, err := config.ParseProperties(text)
	values := map[string]string{}
	for _, property := range properties {
		values[cmp.Or(librdkafkaNames[property.Key], property.Key)] = strings.TrimSpace(property.Value)
	}
	return values, clierr.Wrap(path, err)
}

// parseClientProperties interprets a file's properties after applying overrides.
func parseClientProperties(
	file, overrides map[string]string,
) (p clientconfig.Properties, err error) {
	values := map[string]string{"security.protocol": "PLAINTEXT",
		config.SSLEndpointIdentification: "https"}
	maps.Copy(values, file)
	if err := resolveSettings(values, isConnectionKey); err != nil {
		return p, err
	}
	if overrides["sasl.jaas.config"]+overrides["sasl.username"] != "" {
		// These belong to the file's user.
		delete(values, passwordFileKey)
		delete(values, clientconfig.KerberosKeytab)
		delete(values, clientconfig.KerberosPrincipal)
	}
	maps.Copy(values, overrides)
	p, err = clientconfig.Parse(values, cli.ReadSecret)
	if path := values[passwordFileKey]; err == nil && path != "" && p.Protocol.SASL() {
		p.Credentials.Password, err = cli.ReadSecret(path)
	}
	return p, err
}

func isConnectionKey(key string) bool {
	group, _, _ := strings.Cut(key, ".")
	return slices.Contains([]string{"bootstrap", "security", "ssl", "sasl", "odradek"}, group)
}

// resolveSettings expands config provider references, such as ${file:...}, in the selected
// settings.
func resolveSettings(values map[string]string, selected func(key string) bool) error {
	resolver, err := providers.New(values)
	if err != nil {
		return err
	}
	for name, value := range values {
		if selected(name) {
			if value, err = resolver.Resolve(value); err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
			values[name] = strings.TrimSpace(value)
		}
	}
	return nil
}
