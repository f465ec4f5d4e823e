package connect

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"odradek/client/clientconfig"
	"odradek/client/connectapi"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/connect/worker"
	"odradek/core/metadata/config"
	"odradek/diskio/providers"
)

// configuresWorker reports whether properties without a connector.class are those of a worker.
func configuresWorker(values map[string]string) bool {
	typical := []string{"bootstrap.servers", "group.id", "offset.storage.file.filename",
		"key.converter", "value.converter", config.Providers}
	return values["name"] == "" &&
		slices.ContainsFunc(typical, func(key string) bool { return values[key] != "" })
}

// readWorkerFile reads a worker properties file, unless path is empty.
func (f *runtimeFlags) readWorkerFile(path string) error {
	if path == "" {
		return nil
	}
	text, file, err := cli.ReadText(f.Console.In, path, cli.ConfigBytesMax)
	if err != nil {
		return err
	}
	values, err := connectapi.ParseProperties(text)
	if err != nil {
		return clierr.Wrap(file, err)
	}
	if values["connector.class"] != "" || looksLikeJSON(text) || connectapi.RecognizeMM2(values) {
		return &cli.Error{Message: file + " is not a worker properties file",
			Hint: "pass a connector's file or mm2.properties to `odradek connect run`"}
	}
	return f.useWorkerFile(file, values)
}

func looksLikeJSON(text string) bool { return strings.HasPrefix(strings.TrimSpace(text), "{") }

// useWorkerFile validates a worker's properties, and makes them the defaults of the flags.
func (f *runtimeFlags) useWorkerFile(file string, values map[string]string) (err error) {
	if f.Properties != nil {
		return cli.Usagef("%s is a second worker properties file; pass only one", file)
	}
	if f.Properties, err = resolve(values, values); err != nil {
		return clierr.Wrap(file, err)
	}
	ignored, err := worker.ValidateProperties(f.Properties)
	if err = errors.Join(err, f.checkMechanism()); err != nil {
		return &cli.Error{Message: perLine(file, err),
			Hint: "docs/reference/connectors.md lists the settings of a worker"}
	}
	for _, key := range listenerKeys {
		if f.Properties[key] != "" && !f.servesAPI {
			ignored = append(ignored, key)
		}
	}
	f.ignored[file] = ignored
	return nil
}

// checkMechanism lets --check reject a file with which the worker could never authenticate.
func (f *runtimeFlags) checkMechanism() error {
	protocol, _ := config.ParseProtocol(f.Properties["security.protocol"])
	mechanism := strings.ToUpper(f.Properties["sasl.mechanism"])
	if !protocol.SASL() || f.given("mechanism") || f.given("keytab") || f.given("krb5-service") {
		return nil
	}
	if mechanism == "" || mechanism == config.MechanismGSSAPI {
		return checkKerberos(f.Properties, f.Console.Getenv)
	}
	_, err := clientconfig.Credentials{Mechanism: mechanism, User: "any"}.SASL()
	return clierr.Wrap("sasl.mechanism", err)
}

// checkKerberos validates the Krb5LoginModule, if there is one. It does not read the keytab.
func checkKerberos(values map[string]string, getenv func(string) string) error {
	p, err := clientconfig.Parse(values, cli.ReadSecret)
	if err != nil || p.Kerberos.Module == nil {
		return err
	}
	_, err = p.Kerberos.Login(clientconfig.Environment{Getenv: getenv, Open: os.Open})
	return clierr.Wrap("sasl.jaas.config", err)
}

// resolve expands the references in values, with the providers that file declares and the built-in
// ones. The operator wrote the file, so the --allow flags do not apply.
func resolve(values, file map[string]string) (map[string]string, error) {
	declared := providerSettings(file)
	for name, class := range map[string]string{"env": providers.EnvClass,
		"file": providers.FileClass, "directory": providers.DirectoryClass} {
		key := config.Providers + "." + name + ".class"
		declared[key] = cmp.Or(declared[key], class)
		declared[config.Providers] += "," + name
	}
	resolver, err := providers.New(declared)
	if err != nil {
		return nil, err
	}
	resolved := map[string]string{}
	for _, key := range slices.Sorted(maps.Keys(values)) {
		value, err := resolver.Resolve(values[key])
		if err != nil {
			return nil, fmt.Errorf("%s: %w", key, err)
		}
		resolved[key] = strings.TrimSpace(value)
	}
	return resolved, nil
}

func providerSettings(file map[string]string) map[string]string {
	own := maps.Clone(file)
	maps.DeleteFunc(own, func(key, _ string) bool { return !strings.HasPrefix(key, config.Providers) })
	return own
}
