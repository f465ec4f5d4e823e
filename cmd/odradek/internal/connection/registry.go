package connection

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
)

// A schema ID means something only in its own registry, and another registry may well have that ID.
// So the default address applies only together with the default cluster, and the environment does
// not override a profile.

// RegistryDefault is the address of the schema registry of the default cluster.
const RegistryDefault = "127.0.0.1:8081"

// The client properties of a registry. Those outside "odradek." are Confluent's.
const (
	registryPrefix          = "schema.registry."
	registryURLKey          = registryPrefix + "url"
	registryUserInfoKey     = "basic.auth.user.info"
	registrySourceKey       = "basic.auth.credentials.source"
	registryTokenKey        = "bearer.auth.token"
	registryUserKey         = "odradek.registry.user"
	registryPasswordFileKey = "odradek.registry.password.file"
	registryTokenFileKey    = "odradek.registry.token.file"
)

func isRegistryKey(key string) bool {
	return slices.ContainsFunc([]string{registryPrefix, "basic.auth.", "bearer.auth.",
		"odradek.registry."}, func(prefix string) bool { return strings.HasPrefix(key, prefix) })
}

// RegistryFlags holds the flags that select a schema registry and authenticate to it.
type RegistryFlags struct {
	url, user, passwordFile, tokenFile string
	ca, certificate, key               string

	prefix string // of the flag names, with "registry-"
	flags  *pflag.FlagSet
}

// AddRegistryFlags registers --registry-url and the related flags, with a prefix before each name.
func AddRegistryFlags(flags *pflag.FlagSet, prefix string) *RegistryFlags {
	f := &RegistryFlags{prefix: prefix + "registry-", flags: flags}
	add := func(value *string, name, usage string) {
		flags.StringVar(value, f.prefix+name, "", usage)
		cli.RegistryServer.Mark(flags, f.prefix+name)
	}
	add(&f.url, "url", "schema registry `URL`, or several with commas\n(default $"+
		cli.RegistryURLVariable+", or the profile)")
	add(&f.user, "user", "registry user `NAME` (default $"+cli.RegistryUserVariable+")")
	add(&f.passwordFile, "password-file", "`FILE` that contains the registry password\n(default $"+
		cli.RegistryPasswordVariable+", or a prompt)")
	add(&f.tokenFile, "token-file", "`FILE` that contains a bearer token for the registry")
	add(&f.ca, "tls-ca", "CA certificate `FILE` for the registry")
	add(&f.certificate, "tls-cert", "client certificate `FILE` for the registry")
	add(&f.key, "tls-key", "private key `FILE`, if not with that certificate")
	return f
}

// RegisterRegistry adds the connection flags to a command that uses a registry but no broker. Of
// the cluster's flags it has those that can also describe a registry.
func RegisterRegistry(c *cli.Console, command *cobra.Command) (*Connector, *RegistryFlags) {
	flags := command.PersistentFlags()
	k := &Connector{Console: c, flagSet: flags}
	flags.DurationVar(&k.Timeout, "timeout", 30*time.Second,
		"maximum `TIME` to wait for the registry to respond")
	flags.StringVar(&k.flags.propertiesFile, "command-config", "",
		"client properties `FILE` with "+registryURLKey+"\n(default $"+cli.CommandConfigVariable+")")
	k.profileFlag.Add(flags)
	cli.ClusterServer.Mark(flags, "profile", "command-config")
	return k, AddRegistryFlags(flags, "")
}

// Given reports whether any of the flags has a value.
func (f *RegistryFlags) Given() bool {
	return f.url+f.user+f.passwordFile+f.tokenFile+f.ca+f.certificate+f.key != ""
}

func (f *RegistryFlags) flag(name string) string { return "--" + f.prefix + name }

// Connect returns the registry of k's cluster. It sends no request. If the registry requires
// authentication and has no credentials of its own, it receives those of the cluster, provided that
// it is Trusted.
func (f *RegistryFlags) Connect(ctx context.Context, k *Connector) (*Registry, error) {
	r, err := f.locate(k)
	if err != nil {
		return nil, err
	} else if r.Config.URLs == "" {
		if err := f.checkDefault(k); err != nil {
			return nil, err
		}
		r.Config.URLs, r.isDefault = RegistryDefault, true
	}
	return r, r.open(ctx, k, true)
}

// Named is like Connect, but returns nil instead of the default, and never adds the cluster's
// credentials. A command without connection flags passes a Connector that has only a Console; it
// then reads no profile or properties file.
func (f *RegistryFlags) Named(ctx context.Context, k *Connector) (*Registry, error) {
	r, err := f.locate(k)
	switch {
	case err != nil:
		return nil, err
	case r.Config.URLs != "":
		return r, r.open(ctx, k, false)
	case f.Given():
		return nil, cli.Usagef("the other %s flags require %s", f.flag(""), f.flag("url"))
	}
	return nil, nil
}

// locate selects the URL, if there is one, and the properties that belong to it.
func (f *RegistryFlags) locate(k *Connector) (r *Registry, err error) {
	if f.url == "" && f.flags.Changed(f.prefix+"url") { // as from an unset shell variable
		return nil, cli.Usagef("%s is empty", f.flag("url"))
	} else if strings.Contains(f.url, "@") {
		return nil, cli.Usagef("pass credentials with %s and %s, not in the URL",
			f.flag("user"), f.flag("password-file"))
	}
	r = &Registry{flags: f}
	if k.flagSet != nil {
		if r.values, err = k.registryProperties(); err != nil {
			return nil, err
		}
	}
	own, variable, p := r.values[registryURLKey], k.Console.Getenv(cli.RegistryURLVariable), k.profile
	switch named := k.profileFlag.name != nil; {
	case p.Name == "":
	case named && own != "" && f.url != "" && !sameRegistry(f.url, own):
		return nil, cli.Usagef("profile %s has another schema registry; omit --profile or %s",
			p.Name, f.flag("url"))
	case !named && f.url == "" && variable != "" && !sameRegistry(variable, own):
		return nil, cli.Usagef("$%s is not the schema registry of profile %s; unset it, or pass %s",
			cli.RegistryURLVariable, p.Name, f.flag("url"))
	default:
		variable = ""
	}
	r.Config.URLs = cmp.Or(f.url, variable, own)
	if own != "" && sameRegistry(r.Config.URLs, own) {
		r.Config.URLs, r.profile = own, p
	} else if own != "" || p.Name != "" {
		r.values, r.foreign = nil, true
	}
	return r, nil
}

func sameRegistry(a, b string) bool {
	plain := func(url string) string {
		return strings.TrimSuffix(strings.TrimPrefix(url, "http://"), "/")
	}
	return plain(a) == plain(b)
}

// registryProperties returns the properties of the profile or file, with those of the registry
// expanded.
func (k *Connector) registryProperties() (map[string]string, error) {
	values, path, err := k.settings()
	if err != nil {
		return nil, err
	}
	values = maps.Clone(values)
	return values, clierr.Wrap(path, resolveSettings(values, isRegistryKey))
}

// checkDefault fails unless the cluster is at the default address.
func (f *RegistryFlags) checkDefault(k *Connector) error {
	probe := *k
	probe.Security = cmp.Or(k.Security, &Security{bootstrap: k.File["bootstrap.servers"]})
	seeds, err := probe.Seeds()
	if err != nil {
		return err
	}
	local, usual := true, false
	for _, seed := range seeds {
		host, port, _ := net.SplitHostPort(seed) // validated
		local, usual = local && isLoopback(host), usual || port == portDefault
	}
	if local && usual {
		return nil
	}
	hint := fmt.Sprintf("pass %s URL, or set $%s", f.flag("url"), cli.RegistryURLVariable)
	if k.profile.Name != "" {
		hint = fmt.Sprintf("pass %s URL, or add %s=URL to %s", f.flag("url"), registryURLKey,
			k.profile.Path)
	}
	return &cli.Error{Message: "no schema registry is set for " + probe.Target(), Hint: hint}
}

func isLoopback(host string) bool { return host == "localhost" || net.ParseIP(host).IsLoopback() }
