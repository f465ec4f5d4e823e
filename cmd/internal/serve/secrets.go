package serve

import (
	"path/filepath"
	"strings"

	"odradek/cmd/internal/cli"
)

// containerSecrets is where Apache Kafka's image looks for key stores and their passwords.
const containerSecrets = "/etc/kafka/secrets"

// secretVariables maps each variable of Kafka's image that names a file in containerSecrets to the
// variable of the corresponding setting.
var secretVariables = map[string]string{
	"KAFKA_SSL_KEYSTORE_FILENAME":      "KAFKA_SSL_KEYSTORE_LOCATION",
	"KAFKA_SSL_TRUSTSTORE_FILENAME":    "KAFKA_SSL_TRUSTSTORE_LOCATION",
	"KAFKA_SSL_KEY_CREDENTIALS":        "KAFKA_SSL_KEY_PASSWORD",
	"KAFKA_SSL_KEYSTORE_CREDENTIALS":   "KAFKA_SSL_KEYSTORE_PASSWORD",
	"KAFKA_SSL_TRUSTSTORE_CREDENTIALS": "KAFKA_SSL_TRUSTSTORE_PASSWORD",
}

// resolveSecrets returns environment with each key of secretVariables replaced by the variable that
// it maps to. The new variable's value is the path of the named file in directory or, for a
// password, the file's contents. It overrides any value that environment already has for that
// variable.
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
			if value, err = cli.ReadSecret(value); err != nil {
				return nil, &cli.Error{Message: name + ": " + err.Error(), Cause: err}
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
