package servers

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"github.com/spf13/cobra"

	"odradek/client/saslcheck"
	"odradek/cmd/internal/cli"
	"odradek/cmd/internal/gctune"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
	"odradek/core/env"
	"odradek/node/logging"
)

// logCloseTimeout is how long an exiting process waits for a blocked stderr.
const logCloseTimeout = 5 * time.Second

// RegistryCommand returns `odradek registry`.
func RegistryCommand(c *cli.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "registry [flags]",
		Short: "Run a schema registry for any Kafka cluster",
		Long: `Run a schema registry with Confluent's REST API, and print its URL. It is a Kafka client
that keeps the schemas in a topic, so any number of instances can run at once. It starts even if
the cluster is down, and runs until Ctrl-C or SIGTERM.

If the registry connects with SASL, its clients must send their own Kafka credentials, and the
cluster's ACLs apply to them. On an address other than loopback, the registry requires that and
HTTPS, unless you pass --allow-unauthenticated or --allow-plain-http.

Clients send a password as Basic credentials, or an OAUTHBEARER token as a bearer token. Client
certificates and delegation tokens are not accepted. A schema with references also needs the
permission to read all that it imports. Changes and denials are logged with the user and address.

After a restart, the registry skips one ID for each second from its last change until that start, so
even its first ID is not always 1. That keeps IDs unique if the brokers' disks were restored from a
backup, unless more schemas were lost or an import had brought higher IDs. --min-id covers those
cases, and you need not remove it afterwards.`,
		Example: cli.Examples(
			"odradek registry",
			"odradek registry --bootstrap kafka:9092 --listen 127.0.0.1:8082",
			"odradek registry -b kafka:9093 --tls --user registry --listen :8081 --https-cert sr.pem",
			"odradek registry --listen :8081 --allow-unauthenticated --allow-host registry",
		),
		Args: cli.Args(0, 0, "nothing"),
	}
	flags := command.Flags()
	o := newRegistryOptions(flags, "listen", "")
	flags.StringVar(&o.Address, o.AddressFlag, registryAddressDefault,
		"listen on `HOST:PORT`; port 0 selects a free port")
	var level slog.Level
	flags.TextVar(&level, "log-level", slog.LevelInfo, "log `LEVEL`: DEBUG, INFO, WARN or ERROR")
	asJSON := flags.Bool("json", false, "log one JSON object per line")
	connector := connection.Register(c, command)
	command.RunE = func(command *cobra.Command, _ []string) error {
		var log *logging.Handler
		queue := logging.NewQueue(c.Err, func(lines int) {
			log.Always(env.LevelWarn, "log lines dropped because stderr was blocked", "count", lines)
		})
		defer queue.Close(logCloseTimeout)
		log = logging.New(queue, logging.Options{JSON: *asJSON, Now: c.Now})
		defer log.Flush()
		log.SetLevel(env.Level(level))
		return runRegistry(command.Context(), o, connector, log)
	}
	return command
}

func runRegistry(ctx context.Context, o *registryOptions, k *connection.Connector,
	log *logging.Handler) error {
	if k.Timeout <= 0 {
		return cli.Usagef("--timeout must be positive")
	}
	seeds, err := k.Load(ctx)
	if err != nil {
		return err
	}
	if k.Security.SASL == nil && k.Security.HasCertificate() && !o.allowUnauthenticated {
		return &cli.Error{
			Message: "the registry cannot verify its clients without SASL, so every local user would " +
				"have the permissions of its certificate",
			Hint: "connect to a SASL listener, or pass --allow-unauthenticated"}
	}
	server, err := o.listen()
	if err != nil {
		return err
	}
	defer server.Close()
	go gctune.TuneRegistry(ctx.Done())
	var brokers *saslcheck.Verifier
	if k.Security.SASL != nil {
		brokers = &saslcheck.Verifier{Seeds: seeds, Dial: k.DialTransport, Timeout: k.Timeout}
	}
	logger := slog.New(log)
	k.LogTo(logger)
	if err := server.Start(o.storeAt(seeds, k.DialTransport, k.Security.SASL, logger),
		brokers); err != nil {
		return o.explain(err)
	}
	if o.allowUnauthenticated || brokers == nil && k.Security.TLS != nil {
		logger.Warn(openRegistryWarning)
	}
	fmt.Fprintln(k.Console.Out, "Schema registry:", server.URL())
	// A mismatch is not fatal, because a broker that is starting can cause the same errors.
	diagnosis, cancel := context.WithTimeout(ctx, diagnoseTimeout)
	defer cancel()
	if err := k.Diagnose(diagnosis, seeds[0]); err != nil {
		logger.Warn("the connection flags do not match the broker", "error", clierr.Format(err))
	}
	for tick := time.Tick(time.Second); ; {
		select {
		case <-tick:
			log.Tick()
		case <-ctx.Done():
			return nil
		}
	}
}

const openRegistryWarning = "the schema registry has no authentication: " +
	"any client can change any schema"
