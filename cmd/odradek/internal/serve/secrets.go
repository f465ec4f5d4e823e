package serve

import (
	"path/filepath"
	"strings"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/textfile"
)

// containerSecrets is where Apache Kafka's image looks for key stores and their passwords.
const containerSecrets = "/etc/kafka/secrets"

// secretVariables maps the image's variables that name a secret file to their settings.
var secretVariables = map[string]string{
	"KAFKA_SSL_KEYSTORE_FILENAME":      "KAFKA_SSL_KEYSTORE_LOCATION",
	"KAFKA_SSL_TRUSTSTORE_FILENAME":    "KAFKA_SSL_TRUSTSTORE_LOCATION",
	"KAFKA_SSL_KEY_CREDENTIALS":        "KAFKA_SSL_KEY_PASSWORD",
	"KAFKA_SSL_KEYSTORE_CREDENTIALS":   "KAFKA_SSL_KEYSTORE_PASSWORD",
	"KAFKA_SSL_TRUSTSTORE_CREDENTIALS": "KAFKA_SSL_TRUSTSTORE_PASSWORD",
}

// resolveSecrets replaces secretVariables with the corresponding settings, which they override.
func resolveSecrets(environment []string, directory string) (resolved []string, err error) {
	replaced := map[string]bool{}
	for _, variable := range environment {
		name, file, _ := strings.Cut(variable, "=")
		setting, ok := secretVariables[name]
		if !ok || file == "" {
			continue
		}
		value := filepath.Join(directory, file)
		if strings.HasSuffix(name, "_CREDENTIALS") {
			if value, err = textfile.ReadSecret(value); err != nil {
				return nil, clierr.Wrap(name, err)
			}
		}
		resolved, replaced[setting] = append(resolved, setting+"="+value), true
	}
	for _, variable := range environment {
		if name, _, _ := strings.Cut(variable, "="); !replaced[name] && secretVariables[name] == "" {
			resolved = append(resolved, variable)
		}
	}
	return resolved, nil
}
