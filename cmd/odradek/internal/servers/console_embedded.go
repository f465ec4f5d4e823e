package servers

import (
	"context"
	"log/slog"
	"net/http"

	"github.com/spf13/pflag"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/connection"
	webserver "odradek/cmd/odradek/internal/console"
	"odradek/cmd/odradek/internal/console/access"
	"odradek/cmd/odradek/internal/console/web"
	"odradek/core/metadata/config"
	"odradek/schema/client"
)

// EmbeddedConsole is the console of a command that runs brokers. Without --console, its methods do
// nothing.
type EmbeddedConsole struct {
	options consoleOptions
	server  *webserver.Server
	target  *nodeListener
}

// EmbedConsole adds --console and the --console-* flags, and returns the console that they
// configure. The --console-* flags are hidden to keep the help short.
func EmbedConsole(c *cli.Console, flags *pflag.FlagSet) *EmbeddedConsole {
	e := &EmbeddedConsole{options: consoleOptions{console: c,
		HTTPListener: HTTPListener{AddressFlag: "console", Prefix: "console-"}}}
	flags.StringVar(&e.options.Address, "console", "",
		"serve the web console on `HOST:PORT`; the options of odradek console take the prefix "+
			"--console-, as in --console-read-only")
	e.options.register(flags)
	e.options.Hide(flags)
	return e
}

// Listen binds the console's address. Call it before starting a node, and Close afterwards.
func (e *EmbeddedConsole) Listen(ctx context.Context) (err error) {
	if e.options.Address != "" {
		k := &connection.Connector{Console: e.options.console}
		if err := e.options.findRegistry(ctx, k); err != nil {
			return err
		}
		e.server, err = e.options.listen(ctx)
		return err
	}
	return e.options.CheckUnused(e.options.flags)
}

// UseRegistry connects the console to the schema registry in this process, unless its flags name
// another. transport can be nil. Call it between Listen and starting the console.
func (e *EmbeddedConsole) UseRegistry(url string, transport http.RoundTripper) {
	if e.server != nil && !e.options.registry.Given() {
		e.server.SetRegistry(&web.RegistryConfig{Trusted: true,
			Config: client.Config{URLs: url, Transport: transport}})
	}
}

// URL returns the console's URL after Listen, or "" without --console.
func (e *EmbeddedConsole) URL() string {
	if e.server == nil {
		return ""
	}
	return e.server.URL()
}

// CheckNode selects the broker listener through which StartForNode will connect, and returns an
// error if the console cannot be served safely with it. It implements nodeopts.Options.Check.
func (e *EmbeddedConsole) CheckNode(node config.Node, layers config.Layers) error {
	if e.server == nil {
		return nil
	}
	switch e.target = listenerForVisitors(&node, layers.TLS); {
	case len(node.Listeners) == 0:
		return &cli.Error{Message: "--console: a controller-only node has no client listener",
			Hint: "pass --console to a broker, or run `odradek console`"}
	case e.target == nil:
		return &cli.Error{
			Message: "--console: clients of this node need a certificate, and the console has none",
			Hint:    "add a SASL listener, or run `odradek console --tls-cert FILE`"}
	}
	return e.options.explain(e.server.Exposure().Check(e.target.Protocol.SASL()))
}

// StartForNode serves the console for the node in this process. addrs is the result of the node's
// Addrs method.
func (e *EmbeddedConsole) StartForNode(ctx context.Context, addrs []string,
	logger *slog.Logger) error {
	if e.server == nil {
		return nil
	}
	cluster := &access.Cluster{Secured: e.target.Secured, Timeout: nodeTimeout}
	cluster.Seeds, cluster.Dial = e.target.Connect(addrs)
	return e.options.explain(e.server.Start(ctx, cluster, logger))
}

// CheckPlaintext returns an error if the console's address requires users to sign in. Call it
// before StartPlaintext, which serves the console without sign-in.
func (e *EmbeddedConsole) CheckPlaintext() error {
	if e.server == nil {
		return nil
	}
	return e.options.explain(e.server.Exposure().Check(false))
}

// StartPlaintext serves the console for brokers without TLS or SASL.
func (e *EmbeddedConsole) StartPlaintext(ctx context.Context, seeds []string) error {
	if e.server == nil {
		return nil
	}
	cluster := &access.Cluster{Seeds: seeds, Timeout: nodeTimeout}
	return e.options.explain(e.server.Start(ctx, cluster, newLogger(e.options.console)))
}

// Close stops the console.
func (e *EmbeddedConsole) Close() {
	if e.server != nil {
		e.server.Close()
	}
}
