package servers

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/console/access"
	"odradek/node/logging"
)

// diagnoseTimeout limits the check of the connection flags against a broker.
const diagnoseTimeout = 2 * time.Second

// ConsoleCommand returns `odradek console`.
func ConsoleCommand(c *cli.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "console [flags]",
		Short: "Run the web console for any Kafka cluster",
		Long: `Run the web console and print its URL. The console is an ordinary Kafka client. It starts
even if the cluster is down, and runs until Ctrl-C or SIGTERM.

If the cluster requires SASL, users sign in with their own credentials, and its ACLs apply to each
user. With --allow-unauthenticated, all visitors share the command's own credentials or client
certificate instead, if it has any. On loopback, those visitors are all users of the machine.

On an address other than loopback, the console requires both sign-in and HTTPS, unless you pass
--allow-unauthenticated or --allow-plain-http.

A session ends after 30 minutes without a request, and after 12 hours in any case. Failed sign-ins
are limited for each client address. Without --trusted-proxy, all users of a proxy share those
limits, and the log has the proxy's address.

Odradek's registry receives each user's own credentials, and applies that user's ACLs, if it runs
in the same process, on loopback or with HTTPS. With --registry-user or --registry-token-file, a
registry receives only those credentials. /schema-ids/ID shows the schema with an ID or GUID.

Each attempted change is logged as "console action", at any log level. Its outcome is applied,
unchanged, refused, partial or failed. The field forwarded_for is the unverified claim of a peer
that is not a trusted proxy. Passwords, tokens and the contents of records are never logged.

A search ignores case, but does not normalize Unicode or match the Turkish dotted and dotless I
with i. If you replace the registry, records can appear with its previous schemas for a minute.

To download an export with curl, pass --compressed. Otherwise a proxy can time out.`,
		Example: cli.Examples(
			"odradek console",
			"odradek console --bootstrap kafka:9092 --listen 127.0.0.1:9000 --read-only",
			"odradek console -b kafka:9093 --tls --listen :8443 --https-cert console.pem",
			"odradek console --public-url https://ops.example.com/kafka --trusted-proxy 127.0.0.1",
			"odradek console --connect-url http://127.0.0.1:8083   # also manage connectors",
			"odradek console --registry-url http://127.0.0.1:8081  # also use schemas",
		),
		Args: cli.Args(0, 0, "nothing"),
	}
	o := &consoleOptions{console: c, HTTPListener: HTTPListener{AddressFlag: "listen"}}
	command.Flags().StringVar(&o.Address, o.AddressFlag, "127.0.0.1:8080",
		"listen on `HOST:PORT`; port 0 selects a free port")
	o.register(command.Flags())
	connector := connection.Register(c, command)
	command.RunE = func(command *cobra.Command, _ []string) error {
		return runConsole(command.Context(), o, connector)
	}
	return command
}

func runConsole(ctx context.Context, o *consoleOptions, k *connection.Connector) error {
	if k.Timeout <= 0 {
		return cli.Usagef("--timeout must be positive")
	}
	seeds, err := k.Load(ctx)
	if err != nil {
		return err
	}
	if !o.config.AllowUnauthenticated { // even on loopback, other users could act with the credentials
		k.Security.DropSASL()
	}
	o.config.HasCertificate = k.Security.HasCertificate()
	k.DefaultWorker(&o.worker)
	if err := o.findRegistry(ctx, k); err != nil {
		return err
	}
	server, err := o.listen(ctx)
	if err != nil {
		return err
	}
	defer server.Close()
	warnOfMismatch(ctx, k, seeds[0])
	cluster := &access.Cluster{Seeds: seeds, Dial: k.DialTransport, SASL: k.Security.SASL,
		Secured: k.Security.TLS != nil, Timeout: k.Timeout}
	logger := newLogger(o.console)
	k.LogTo(logger)
	if err := server.Start(ctx, cluster, logger); err != nil {
		return o.explain(err)
	}
	fmt.Fprintln(o.console.Out, "Console:", server.URL())
	<-ctx.Done()
	return nil
}

// warnOfMismatch warns if the connection flags do not match the broker's security settings. This is
// not fatal, because a broker that is starting can cause the same errors.
func warnOfMismatch(ctx context.Context, k *connection.Connector, address string) {
	ctx, cancel := context.WithTimeout(ctx, diagnoseTimeout)
	defer cancel()
	if err := k.Diagnose(ctx, address); err != nil && !errors.Is(err, connection.ErrSASLRequired) {
		fmt.Fprintln(k.Console.Err, "odradek: note:", clierr.Format(err))
	}
}

func newLogger(c *cli.Console) *slog.Logger {
	return slog.New(logging.New(c.Err, logging.Options{Now: c.Now}))
}
