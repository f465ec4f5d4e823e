package connection

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
)

const (
	bootstrapDefault = "127.0.0.1:9092"
	portDefault      = "9092"
)

// Connector holds the connection flags of a command and creates clients from them.
type Connector struct {
	Console   *cli.Console
	Bootstrap string
	Timeout   time.Duration
	flags     securityFlags
	// Properties are resolved client properties. They override --command-config and the environment.
	Properties map[string]string
	// Security, if nil, is loaded from the flags when the first client is created.
	Security *Security
	// File holds the properties of the profile or of --command-config. Load sets it.
	File map[string]string

	flagSet     *pflag.FlagSet // nil unless Register was called
	profileFlag ProfileFlag
	profile     profile // set with File
	path        string  // of File
	// logger is shared with copies. It is nil unless Register was called.
	logger *atomic.Pointer[slog.Logger]
}

// Register adds the connection flags to a command and its subcommands.
func Register(c *cli.Console, command *cobra.Command) *Connector {
	k := &Connector{Console: c, logger: new(atomic.Pointer[slog.Logger])}
	flags := command.PersistentFlags()
	flags.StringVarP(&k.Bootstrap, "bootstrap", "b", "",
		"bootstrap brokers, comma-separated `HOST:PORT`\n(default $"+
			cli.BootstrapVariable+", the profile, or "+bootstrapDefault+")")
	flags.DurationVar(&k.Timeout, "timeout", 10*time.Second,
		"maximum `TIME` to wait for a broker to respond")
	k.flags.add(flags)
	k.profileFlag.Add(flags)
	cli.ClusterServer.Mark(flags, "bootstrap", "profile", "command-config", "tls", "tls-ca",
		"tls-cert", "tls-key", "user", "password-file", "mechanism", "keytab", "krb5-service")
	k.flagSet = flags
	return k
}

// Load reads the profile and the security settings on first use, and returns the bootstrap
// addresses. Kerberos tickets are renewed in the background until the first ctx ends.
func (k *Connector) Load(ctx context.Context) (seeds []string, err error) {
	if k.Security == nil {
		if k.Security, err = k.loadSecurity(ctx); err != nil {
			return nil, err
		}
		if k.Security.tickets != nil {
			go k.renewTickets(ctx)
		}
	}
	return k.Seeds()
}

func (k *Connector) loadSecurity(ctx context.Context) (*Security, error) {
	values, path, err := k.settings()
	if err != nil {
		return nil, err
	}
	if k.flags.passwordFile != "" {
		delete(values, passwordFileKey) // the file that the flag overrides need not exist
	}
	overrides := maps.Clone(k.Properties)
	delete(overrides, "bootstrap.servers") // Seeds applies it
	file, err := parseClientProperties(values, overrides)
	if err != nil && path != "" && k.profile.Name == "" {
		return nil, clierr.Wrap(path, err)
	} else if err != nil {
		return nil, k.profile.broken(err)
	}
	if err := k.checkDestination(file.Bootstrap); err != nil {
		return nil, err
	}
	defaultUser := ""
	if k.profile.Name == "" && (path+overrides["security.protocol"] == "" || file.Protocol.SASL()) {
		defaultUser = k.Console.Getenv(cli.UserVariable)
	}
	security, err := k.flags.load(ctx, k.Console, file, defaultUser)
	if k.profile.Name != "" {
		err = clierr.Wrap("profile "+k.profile.Name, err)
	}
	return security, err
}

// NewClient creates a client and pings a broker, so that a wrong address or security setting fails
// immediately with a clear error.
func (k *Connector) NewClient(ctx context.Context, options ...kgo.Opt) (*kgo.Client, error) {
	seeds, err := k.Load(ctx)
	if err != nil {
		return nil, err
	}
	if err := k.awaitKDC(ctx, seeds[0]); err != nil {
		return nil, err
	}
	client, err := kgo.NewClient(
		slices.Concat(k.options(seeds), k.watchOptions(ctx, seeds), options)...)
	if err != nil {
		return nil, cli.Usagef("%v", err)
	}
	ping, cancel := context.WithTimeout(ctx, k.Timeout)
	defer cancel()
	if err := client.Ping(ping); err != nil {
		client.Close()
		if ctx.Err() != nil {
			return nil, cli.ErrInterrupted
		}
		for _, seed := range seeds {
			if mismatch := k.Diagnose(ping, seed); mismatch != nil {
				return nil, mismatch
			}
		}
		failure := &clierr.UnreachableError{Seeds: seeds, Profile: k.profile.Name, Cause: err}
		if ping.Err() != nil || clierr.IsTimeout(err) {
			failure.Silent = firstListening(ctx, seeds)
		}
		return nil, failure
	}
	return client, nil
}

// OptionsFor returns the client options for another cluster, which only its properties describe.
// It does not connect.
func (k *Connector) OptionsFor(
	ctx context.Context, properties map[string]string,
) ([]kgo.Opt, error) {
	// The flags and the environment have the credentials of a different cluster. Java options supply
	// only Kerberos settings, and a ticket is of no use to another service.
	isolated := &cli.Console{Getenv: javaOptionsOnly(k.Console.Getenv), Err: k.Console.Err}
	other := &Connector{Console: isolated, Timeout: k.Timeout, Properties: properties,
		logger: k.logger}
	seeds, err := other.Load(ctx)
	if err != nil {
		return nil, err
	}
	return other.options(seeds), nil
}

func (k *Connector) options(seeds []string) []kgo.Opt {
	options := []kgo.Opt{
		kgo.SeedBrokers(seeds...),
		kgo.ClientID("odradek"),
		kgo.SoftwareNameAndVersion("odradek", "1"),
		kgo.Dialer(k.DialTransport),
		kgo.RetryTimeout(k.Timeout),
		kgo.DisableClientMetrics(),
	}
	if k.Security.SASL != nil {
		options = append(options, kgo.SASL(k.Security.SASL))
	}
	return options
}

// WithAdmin runs body with an admin client. The context is done when the command is interrupted or
// after three times Timeout.
func (k *Connector) WithAdmin(
	command *cobra.Command, body func(ctx context.Context, adm *kadm.Client) error,
) error {
	return k.WithClients(command, func(ctx context.Context, _ *kgo.Client, adm *kadm.Client) error {
		return body(ctx, adm)
	})
}

// WithClients is like WithAdmin but also passes the kgo client, for requests that kadm does not
// fully expose.
func (k *Connector) WithClients(
	command *cobra.Command,
	body func(ctx context.Context, client *kgo.Client, adm *kadm.Client) error,
) error {
	client, err := k.NewClient(command.Context())
	if err != nil {
		return err
	}
	defer client.Close()
	ctx, cancel := context.WithTimeout(command.Context(), 3*k.Timeout)
	defer cancel()
	adm := kadm.NewClient(client)
	adm.SetTimeoutMillis(int32(k.Timeout.Milliseconds()))
	err = body(ctx, client, adm)
	if err != nil && command.Context().Err() != nil {
		return cli.ErrInterrupted
	}
	return err
}

// FirstResponding returns a client whose only seed is the bootstrap broker that responded first.
func (k *Connector) FirstResponding(ctx context.Context) (first *kgo.Client, err error) {
	seeds, err := k.Load(ctx)
	if err != nil {
		return nil, err
	}
	k.watchOptions(ctx, seeds) // a check of the quorum needs all seeds
	type result struct {
		client *kgo.Client
		err    error
	}
	results := make(chan result)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for _, seed := range seeds {
		one := *k
		one.Bootstrap = seed
		go func() { // exits within Timeout
			client, err := one.NewClient(ctx)
			select {
			case results <- result{client, err}:
			case <-ctx.Done():
				if client != nil {
					client.Close()
				}
			}
		}()
	}
	for range seeds {
		select {
		case <-ctx.Done():
			return nil, cli.ErrInterrupted
		case r := <-results:
			if r.err == nil {
				return r.client, nil
			}
			err = errors.Join(err, r.err)
		}
	}
	return nil, err
}
