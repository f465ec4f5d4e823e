package serve

import (
	"strings"

	"odradek/client/clientconfig"
	"odradek/cmd/internal/cli"
	"odradek/core/metadata/config"
)

// readJAASFile reads the JAAS file named by the Java options in the environment, if any.
func readJAASFile(environment []string) config.JAASFile {
	variables := map[string]string{}
	for _, pair := range environment {
		name, value, _ := strings.Cut(pair, "=")
		variables[name] = value
	}
	return clientconfig.ReadJAASFile(func(name string) string { return variables[name] },
		func(path string) (string, error) {
			text, _, err := cli.ReadText(nil, path, cli.ConfigBytesMax)
			return text, err
		})
}
