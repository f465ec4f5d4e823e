package servers

import (
	"context"
	"log/slog"

	"github.com/spf13/pflag"

	"odradek/cmd/internal/cli"
	"odradek/cmd/internal/serve"
	"odradek/core/env"
	"odradek/core/metadata/config"
	"odradek/node/logging"
)

// nodeServers is the console and the registry of `odradek serve`.
type nodeServers struct {
	web      *EmbeddedConsole
	registry *EmbeddedRegistry
}

// NodeServers returns the argument of serve.Command that adds --console and --registry.
func NodeServers(c *cli.Console) func(*pflag.FlagSet) serve.Servers {
	return func(flags *pflag.FlagSet) serve.Servers {
		return nodeServers{web: EmbedConsole(c, flags), registry: EmbedRegistry(flags)}
	}
}

func (s nodeServers) Listen(ctx context.Context) error {
	if err := s.web.Listen(ctx); err != nil {
		return err
	}
	return s.registry.Listen()
}

func (s nodeServers) Secret() string { return s.registry.Secret() }

// BeforeNode also starts the registry, whose probes must respond while the node waits for its
// cluster.
func (s nodeServers) BeforeNode(
	node config.Node, layers config.Layers, log *logging.Handler,
) error {
	if err := s.web.CheckNode(node, layers); err != nil {
		return err
	}
	return s.registry.StartForNode(node, layers, slog.New(log))
}

func (s nodeServers) AfterNode(ctx context.Context, addrs []string, log *logging.Handler) error {
	s.registry.NodeReady(addrs)
	if url := s.registry.URL(); url != "" {
		s.web.UseRegistry(url, s.registry.Transport())
		log.Always(env.LevelInfo, "Schema registry: "+url)
	}
	if err := s.web.StartForNode(ctx, addrs, slog.New(log)); err != nil {
		return err
	}
	if url := s.web.URL(); url != "" {
		log.Always(env.LevelInfo, "Console: "+url)
	}
	return nil
}

func (s nodeServers) Drain() { s.registry.Close() }

func (s nodeServers) Close() {
	s.web.Close()
	s.registry.Close()
}
