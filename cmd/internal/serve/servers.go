package serve

import (
	"context"

	"github.com/spf13/pflag"

	"odradek/core/metadata/config"
	"odradek/node/logging"
)

// Servers are the HTTP servers that run in a node's process: the web console and the schema
// registry. The methods are listed in the order of their calls.
type Servers interface {
	// Listen binds their addresses.
	Listen(ctx context.Context) error
	// Secret returns the value for nodeopts.Options.LocalSecret.
	Secret() string
	// BeforeNode checks that the node's final settings suit the servers.
	BeforeNode(node config.Node, layers config.Layers, log *logging.Handler) error
	// AfterNode connects the servers to the node, which serves clients at addrs.
	AfterNode(ctx context.Context, addrs []string, log *logging.Handler) error
	// Drain completes the requests that need the node, which is about to shut down.
	Drain()
	// Close stops the servers. It is also called if startup fails.
	Close()
}

// NoServers is the argument of Command for a program that has only the broker.
func NoServers(*pflag.FlagSet) Servers { return noServers{} }

type noServers struct{}

func (noServers) Listen(context.Context) error                                  { return nil }
func (noServers) Secret() string                                                { return "" }
func (noServers) BeforeNode(config.Node, config.Layers, *logging.Handler) error { return nil }
func (noServers) AfterNode(context.Context, []string, *logging.Handler) error   { return nil }
func (noServers) Drain()                                                        {}
func (noServers) Close()                                                        {}
