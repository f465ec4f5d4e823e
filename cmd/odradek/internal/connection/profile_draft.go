package connection

import (
	"cmp"
	"context"
	"maps"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"odradek/client/clientconfig"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/core/metadata/config"
)

// profileDraft holds the flags that describe a new profile.
type profileDraft struct {
	bootstrap string
	security  securityFlags
	worker    WorkerFlags
	registry  *RegistryFlags
}

// newProfileDraft registers the flags. They take no defaults from the environment or another
// profile.
func newProfileDraft(flags *pflag.FlagSet) *profileDraft {
	d := &profileDraft{worker: WorkerFlags{Prefix: "connect-"}}
	flags.StringVarP(&d.bootstrap, "bootstrap", "b", "",
		"bootstrap brokers, comma-separated `HOST:PORT`")
	d.security.add(flags)
	flags.Lookup("user").Usage = "SASL user `NAME`"
	flags.Lookup("command-config").Usage = "Kafka client properties `FILE` to copy settings from"
	flags.StringVar(&d.worker.URL, "connect-url", "", "`URL` of a Connect worker")
	flags.StringVar(&d.worker.User, "connect-user", "", "Connect API user `NAME`")
	flags.StringVar(&d.worker.PasswordFile, "connect-password-file", "",
		"`FILE` that contains the Connect API password")
	flags.StringVar(&d.worker.CA, "connect-tls-ca", "", "CA certificate `FILE` of the worker")
	d.registry = AddRegistryFlags(flags, "")
	flags.Lookup("registry-url").Usage = "schema registry `URL`, or several with commas"
	flags.Lookup("registry-user").Usage = "registry user `NAME`"
	flags.Lookup("registry-password-file").Usage = "`FILE` that contains the registry password"
	return d
}

// Properties returns the validated contents of the profile. It does not connect.
func (d *profileDraft) Properties(
	ctx context.Context, c *cli.Console,
) (values map[string]string, err error) {
	values = map[string]string{}
	path := d.security.propertiesFile
	if path != "" {
		if values, err = readProperties(path); err != nil {
			return nil, err
		}
	}
	imported, err := parseClientProperties(values, nil)
	if err != nil {
		return nil, clierr.Wrap(path, err)
	}
	if d.bootstrap+imported.Bootstrap == "" {
		return nil, cli.Usagef("a profile requires --bootstrap HOST:PORT")
	}
	dir, err := os.Getwd()
	if err != nil {
		return nil, clierr.Wrap("resolve relative paths", err)
	}
	values = connectionProperties(values)
	d.override(c, values, imported)
	makePathsAbsolute(values, dir)
	_, err = parseSeeds(cmp.Or(d.bootstrap, imported.Bootstrap), d.bootstrap == "")
	if err = cmp.Or(checkAddresses(values), err); err != nil {
		return nil, err
	}
	return values, d.validate(ctx, values, javaOptionsOnly(c.Getenv))
}

// override applies the flags to imported properties, with the effect that they have on a command.
func (d *profileDraft) override(
	c *cli.Console, values map[string]string, imported clientconfig.Properties,
) {
	set := func(key, value string, replaced ...string) {
		if value != "" {
			values[key] = value
			for _, key := range replaced {
				delete(values, key)
			}
		}
	}
	f, protocol := &d.security, "PLAINTEXT"
	if f.wantsTLS() || imported.Protocol.TLS() {
		protocol = "SSL"
	}
	if f.wantsSASL() || imported.Protocol.SASL() {
		protocol = "SASL_" + protocol
		set("sasl.mechanism", f.mechanismFor(c, imported, cmp.Or(f.user, imported.Credentials.User)))
	}
	if values["sasl.mechanism"] == config.MechanismGSSAPI {
		set(clientconfig.KerberosPrincipal, f.user)
		set(clientconfig.KerberosKeytab, f.keytab)
		set(clientconfig.KerberosService, f.service)
	} else if f.user != imported.Credentials.User {
		set("sasl.username", f.user, "sasl.jaas.config", "sasl.password", passwordFileKey)
	}
	set("bootstrap.servers", d.bootstrap)
	set("security.protocol", protocol)
	set(passwordFileKey, f.passwordFile, "sasl.password")
	set(config.SSLTruststoreLocation, f.ca, config.SSLTruststoreCertificates)
	set(config.SSLKeystoreLocation, f.certificate,
		config.SSLKeystoreChain, config.SSLKeyLocation, config.SSLKeystoreKey)
	set(config.SSLKeyLocation, f.key, config.SSLKeystoreKey)
	set(connectURLKey, d.worker.URL, connectUserKey, connectPasswordFileKey, connectCAKey)
	set(connectUserKey, d.worker.User, connectPasswordFileKey)
	set(connectPasswordFileKey, d.worker.PasswordFile)
	set(connectCAKey, d.worker.CA)
	r, ssl := d.registry, func(key string) string { return registryPrefix + key }
	if own := values[registryURLKey]; own != "" && r.url != "" && !sameRegistry(own, r.url) {
		maps.DeleteFunc(values, func(key, _ string) bool { return isRegistryKey(key) })
	}
	secrets := []string{registryUserInfoKey, registryPrefix + registryUserInfoKey, registryTokenKey,
		registryPrefix + registryTokenKey}
	set(registryURLKey, r.url)
	set(registryUserKey, r.user, append(secrets, registryPasswordFileKey, registryTokenFileKey)...)
	set(registryPasswordFileKey, r.passwordFile)
	set(registryTokenFileKey, r.tokenFile,
		append(secrets, registryUserKey, registryPasswordFileKey)...)
	set(ssl(config.SSLTruststoreLocation), r.ca, ssl(config.SSLTruststoreCertificates))
	set(ssl(config.SSLKeystoreLocation), r.certificate,
		ssl(config.SSLKeystoreChain), ssl(config.SSLKeyLocation), ssl(config.SSLKeystoreKey))
	set(ssl(config.SSLKeyLocation), r.key, ssl(config.SSLKeystoreKey))
}

// validate loads the settings as a command would.
func (d *profileDraft) validate(
	ctx context.Context, values map[string]string, getenv func(string) string,
) error {
	for _, key := range pathKeys {
		path := values[key]
		if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() ||
			path == "/dev/stdin" || strings.HasPrefix(path, "/dev/fd/") {
			return cli.Usagef("a profile stores the path %s, so it must be a regular file", path)
		}
	}
	file, err := parseClientProperties(values, nil)
	if err != nil {
		return err
	}
	c := &cli.Console{Getenv: func(name string) string {
		if name == cli.PasswordVariable || name == cli.RegistryPasswordVariable {
			return "supplied at each use"
		}
		return getenv(name)
	}}
	if err := checkKerberosPaths(file.Kerberos); err != nil {
		return err
	}
	// The flags are in values by now, but load rejects some combinations of these.
	f := securityFlags{mechanism: d.security.mechanism, keytab: d.security.keytab,
		service: d.security.service, passwordFile: d.security.passwordFile}
	if _, err := f.load(ctx, c, file, ""); err != nil {
		return err
	}
	if d.registry.Given() {
		k := &Connector{Console: c, Timeout: time.Second, File: values, path: "the profile",
			flagSet: d.registry.flags}
		if _, err := d.registry.Named(ctx, k); err != nil {
			return err
		}
	}
	w := WorkerFlags{Prefix: d.worker.Prefix}
	if w.adopt(profile{values: values}); w.URL != "" {
		_, err = w.Client(ctx, c, &http.Transport{})
	} else if d.worker.User+d.worker.PasswordFile+d.worker.CA != "" {
		err = cli.Usagef("the other --connect- flags require --connect-url")
	}
	return err
}
