package servers

import (
	"context"
	"errors"
	"log/slog"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"

	"odradek/client/gateway"
	"odradek/client/gateway/franz"
	"odradek/cmd/internal/cli"
	"odradek/schema/registry"
	"odradek/schema/registry/api"
	"odradek/schema/registry/instance"
	"odradek/schema/registry/state"
)

const registryAddressDefault = "127.0.0.1:8081"

// registryOptions holds the flags that all commands with a registry share.
type registryOptions struct {
	HTTPListener
	allowUnauthenticated, allowPlainHTTP bool
	level                                string
	store                                registry.Config
}

func newRegistryOptions(flags *pflag.FlagSet, addressFlag, p string) *registryOptions {
	o := &registryOptions{HTTPListener: HTTPListener{Server: "registry",
		Example: registryAddressDefault, AddressFlag: addressFlag, Prefix: p}}
	o.Register(flags)
	flags.BoolVar(&o.allowUnauthenticated, p+"allow-unauthenticated", false,
		"let every client do everything, on any address")
	flags.BoolVar(&o.allowPlainHTTP, p+"allow-plain-http", false,
		"accept passwords beyond loopback without HTTPS")
	flags.StringVar(&o.level, p+"compatibility", "BACKWARD",
		"compatibility `LEVEL` unless the API has set one")
	flags.StringVar(&o.store.Topic, p+"topic", registry.DefaultTopic, "store the schemas in `TOPIC`")
	flags.Int16Var(&o.store.ReplicationFactor, p+"replication-factor", 0,
		"create the topic with `N` replicas\n(default the number of brokers, up to 3)")
	flags.StringVar(&o.store.Group, p+"previous-group", instance.DefaultGroup,
		"reject changes while `GROUP`, that of a Confluent\nor Karapace registry, has members")
	flags.Int32Var(&o.store.IDMin, p+"min-id", 0,
		"assign no ID below `N`; set it after restoring\nthe brokers from snapshots of their disks")
	return o
}

// listen validates the flags, reads the files that they name, and binds the address.
func (o *registryOptions) listen() (_ *registryServer, err error) {
	if o.store.Compatibility, err = state.ParseLevel(o.level); err != nil {
		return nil, cli.Usagef("--%scompatibility: %v", o.Prefix, err)
	}
	if o.store.Topic == "" || !api.IsTopicName(o.store.Topic+"_ids") {
		return nil, cli.Usagef("--%stopic: invalid name %q: use up to 245 letters, digits, "+
			"'.', '_' and '-'", o.Prefix, o.store.Topic)
	}
	if o.store.Topic == registry.DefaultTopic+instance.IDsSuffix {
		return nil, cli.Usagef("--%stopic: %s holds the IDs of the default registry; choose another",
			o.Prefix, o.store.Topic)
	}
	if o.store.Group == "" {
		return nil, cli.Usagef("--%sprevious-group is empty; to skip the check, name a group that "+
			"does not exist", o.Prefix)
	}
	if o.store.ReplicationFactor < 0 {
		return nil, cli.Usagef("--%sreplication-factor must be positive", o.Prefix)
	}
	if o.store.IDMin < 0 {
		return nil, cli.Usagef("--%smin-id must be positive", o.Prefix)
	}
	if err := o.Load(); err != nil {
		return nil, err
	}
	s, err := newRegistryServer(registryServerConfig{Address: o.Address, TLS: o.TLS,
		AllowedHosts: o.AllowedHosts, FlagPrefix: o.Prefix,
		AllowUnauthenticated: o.allowUnauthenticated, AllowPlainHTTP: o.allowPlainHTTP})
	return s, o.explain(err)
}

// storeAt returns the registry's config for a cluster. dial and identity can be nil.
func (o *registryOptions) storeAt(
	seeds []string, dial nodeDial, identity sasl.Mechanism, logger *slog.Logger,
) registry.Config {
	client := []kgo.Opt{kgo.SeedBrokers(seeds...), kgo.ClientID("odradek-registry"),
		kgo.SoftwareNameAndVersion("odradek", "1")}
	if dial != nil {
		client = append(client, kgo.Dialer(dial))
	}
	if identity != nil {
		client = append(client, kgo.SASL(identity))
	}
	store := o.store
	store.Logger = logger
	store.Connect = func(ctx context.Context) (gateway.Gateway, error) {
		return franz.New(ctx, logger, client...)
	}
	return store
}

// explain adds the remedy to a startup error, which may be nil.
func (o *registryOptions) explain(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, errUnauthenticated):
		return o.Explain(err, "listen on 127.0.0.1, use a SASL listener of the cluster so that it can "+
			"verify clients, or pass --"+o.Prefix+"allow-unauthenticated")
	case errors.Is(err, errPlainHTTP):
		return o.Explain(err, o.HTTPSHint())
	}
	return o.Explain(err, "")
}
