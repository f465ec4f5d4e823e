package httptransport

import (
	"crypto/tls"
	"maps"
	"strings"

	"odradek/connect"
	"odradek/core/metadata/config"
	"odradek/netio/certs"
)

// TLSSettings returns a Kafka client's ssl.* settings with a prefix, and with an alias for each
// further prefix.
func TLSSettings(prefix string, aliasPrefixes ...string) []connect.Setting {
	storeTypes := []string{"JKS", "PKCS12", "PEM"} // the format is detected from the contents
	settings := []connect.Setting{
		{Name: "ssl.truststore.type", Values: storeTypes},
		{Name: config.SSLTruststoreLocation},
		{Name: config.SSLTruststorePassword, Type: connect.Password},
		{Name: config.SSLTruststoreCertificates},
		{Name: "ssl.keystore.type", Values: storeTypes},
		{Name: config.SSLKeystoreLocation},
		{Name: config.SSLKeystorePassword, Type: connect.Password},
		{Name: config.SSLKeystoreChain},
		{Name: config.SSLKeystoreKey, Type: connect.Password},
		{Name: config.SSLKeyPassword, Type: connect.Password},
		{Name: config.SSLEnabledProtocols, Type: connect.List},
		{Name: config.SSLCipherSuites, Type: connect.List},
		{Name: config.SSLEndpointIdentification, Default: "https", Values: []string{"https", ""}},
	}
	for i, s := range settings {
		settings[i].Name, settings[i].Doc = prefix+s.Name, "Like a Kafka client's "+s.Name+"."
		for _, alias := range aliasPrefixes {
			settings[i].Aliases = append(settings[i].Aliases, alias+s.Name)
		}
	}
	return settings
}

func loadTLS(access connect.Access, values map[string]string) (*tls.Config, error) {
	maps.DeleteFunc(values, func(name, _ string) bool { return !strings.HasPrefix(name, "ssl.") })
	if len(values) == 0 {
		return nil, nil
	}
	settings := config.ReadTLS(func(name string) string { return values[name] })
	profile, err := certs.LoadWith(settings, func(path string) (string, error) {
		contents, err := access.ReadFile(strings.TrimSpace(path))
		return string(contents), err
	})
	if err != nil {
		return nil, err
	}
	t := profile.Client("")
	if algorithm, set := values[config.SSLEndpointIdentification]; !set || algorithm != "" {
		// Use Go's standard verification. The profile's own accepts one fixed host, but a token endpoint
		// or a proxy may be on another.
		t.RootCAs, t.InsecureSkipVerify, t.VerifyConnection = t.ClientCAs, false, nil
	}
	return t, nil
}
