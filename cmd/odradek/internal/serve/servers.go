package serve

import (
	"context"
	"log/slog"

	"odradek/core/env"
	"odradek/core/metadata/config"
)

// listen binds the addresses of the embedded servers: the web console and the schema registry.
func (o *options) listen(ctx context.Context) error {
	if err := o.web.Listen(ctx); err != nil {
		return err
	}
	return o.registry.Listen()
}

// beforeNode checks that the node's settings suit the servers, and starts the registry, whose
// probes must respond while the node waits for its cluster.
func (o *options) beforeNode(node config.Node, layers config.Layers, log *stderrLog) error {
	if err := o.web.CheckNode(node, layers); err != nil {
		return err
	}
	return o.registry.StartForNode(node, layers, slog.New(log.Handler))
}

// afterNode connects the servers to the node, which serves clients at addrs.
func (o *options) afterNode(ctx context.Context, addrs []string, log *stderrLog) error {
	o.registry.NodeReady(addrs)
	if url := o.registry.URL(); url != "" {
		o.web.UseRegistry(url, o.registry.Transport())
		log.Always(env.LevelInfo, "Schema registry: "+url)
	}
	if err := o.web.StartForNode(ctx, addrs, slog.New(log.Handler)); err != nil {
		return err
	}
	if url := o.web.URL(); url != "" {
		log.Always(env.LevelInfo, "Console: "+url)
	}
	return nil
}

func (o *options) closeServers() {
	o.web.Close()
	o.registry.Close()
}
