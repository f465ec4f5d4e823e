package connection

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"odradek/client/clientconfig"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/core/metadata/config"
	"odradek/diskio/providers"
)

// The properties for settings that Kafka's clients lack.
const (
	passwordFileKey        = "odradek.password.file"
	connectURLKey          = "odradek.connect.url"
	connectUserKey         = "odradek.connect.user"
	connectPasswordFileKey = "odradek.connect.password.file"
	connectCAKey           = "odradek.connect.ca.file"
)

// pathKeys are the properties that name a file.
var pathKeys = []string{config.SSLTruststoreLocation, config.SSLKeystoreLocation,
	config.SSLKeyLocation, passwordFileKey, connectPasswordFileKey, connectCAKey,
	registryPrefix + config.SSLTruststoreLocation, registryPrefix + config.SSLKeystoreLocation,
	registryPrefix + config.SSLKeyLocation, registryPasswordFileKey, registryTokenFileKey,
	clientconfig.KerberosKeytab}

// publicKeys are the other properties whose values may be printed.
var publicKeys = []string{"bootstrap.servers", "security.protocol", "sasl.mechanism",
	"sasl.username", config.SSLEndpointIdentification, connectURLKey, connectUserKey,
	"ssl.truststore.type", "ssl.keystore.type", registryURLKey, registryUserKey,
	clientconfig.KerberosPrincipal, clientconfig.KerberosService}

// profile is a named set of connection settings. The zero value means no profile.
type profile struct {
	Name, Path string
	// values has absolute paths, and unexpanded references to config providers.
	values map[string]string
}

// readProfile reads a profile, but not the files that it refers to.
func readProfile(profiles profileStore, name string) (p profile, err error) {
	p.Name = name
	if p.Path, err = profiles.Find(name); err != nil {
		return p, err
	}
	if p.values, err = readProperties(p.Path); err == nil {
		makePathsAbsolute(p.values, filepath.Dir(p.Path))
		err = clierr.Wrap(p.Path, checkAddresses(p.values))
	}
	return p, p.broken(err)
}

// checkAddresses rejects a profile that names no cluster, or has a password in an address.
func checkAddresses(values map[string]string) error {
	bootstrap := values["bootstrap.servers"]
	switch {
	case bootstrap == "":
		return errors.New("bootstrap.servers is missing")
	case strings.Contains(bootstrap+values[connectURLKey], "@"):
		return errors.New("an address must not contain credentials")
	case strings.Contains(bootstrap, "${"):
		return nil // checked after its expansion
	}
	_, err := parseSeeds(bootstrap, true)
	return err
}

// broken adds the profile and a remedy to an error in its settings.
func (p profile) broken(err error) error {
	if err == nil || p.Name == "" {
		return err
	}
	return &cli.Error{Message: "profile " + p.Name + ": " + clierr.Message(err),
		Hint: fmt.Sprintf("edit %s, or replace it with `odradek profiles create %s --replace "+
			"--bootstrap HOST:PORT`", p.Path, p.Name)}
}

// label appends the name of the profile, if there is one, to an address.
func (p profile) label(address string) string {
	if p.Name == "" {
		return address
	}
	return address + " (profile " + p.Name + ")"
}

// Public returns the connection properties, and hides each value that might be a secret.
func (p profile) Public() map[string]string {
	public := connectionProperties(p.values)
	for key, value := range public {
		if !slices.Contains(publicKeys, key) && !slices.Contains(pathKeys, key) ||
			key == registryURLKey && strings.Contains(value, "@") {
			public[key] = "(hidden)"
		}
	}
	public["security.protocol"] = cmp.Or(public["security.protocol"], "PLAINTEXT")
	return public
}

// connectionProperties returns a copy without the settings that the commands ignore.
func connectionProperties(values map[string]string) map[string]string {
	kept := maps.Clone(values)
	maps.DeleteFunc(kept, func(key, _ string) bool {
		return !isConnectionKey(key) && !isRegistryKey(key) && !strings.HasPrefix(key, config.Providers)
	})
	return kept
}

// makePathsAbsolute resolves relative paths against dir, including those in ${file:...}.
func makePathsAbsolute(values map[string]string, dir string) {
	relative := func(path string) bool {
		return path != "" && !filepath.IsAbs(path) && !strings.HasPrefix(path, "${")
	}
	for key, value := range values {
		if slices.Contains(pathKeys, key) && relative(value) {
			value = filepath.Join(dir, value)
		}
		values[key] = config.ReplaceReferences(value, func(r config.Reference) string {
			class := values[config.Providers+"."+r.Provider+".class"]
			if (class == providers.FileClass || class == providers.DirectoryClass) && relative(r.Path) {
				return "${" + r.Provider + ":" + filepath.Join(dir, r.Path) + ":" + r.Key + "}"
			}
			return r.Text
		})
	}
}
