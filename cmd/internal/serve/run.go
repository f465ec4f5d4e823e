package serve

import (
	"context"
	"errors"
	"strings"

	"github.com/VictoriaMetrics/metrics"

	"odradek/cmd/internal/cli"
	"odradek/cmd/internal/gctune"
	"odradek/core/env"
	"odradek/core/metadata/config"
	"odradek/diskio"
	"odradek/netio"
	"odradek/node"
	"odradek/node/memlimit"
	"odradek/node/nodeopts"
)

// run runs a node until ctx is done or the node fails.
func run(ctx context.Context, c *cli.Console, o *options, sources config.Sources) (err error) {
	lost, err := cli.ParseNodeIDs(o.lost)
	if err != nil {
		return err
	}
	nodeConfig := node.Config{ClusterID: o.clusterID}
	if o.join != "" {
		nodeConfig.Join = strings.Split(o.join, ",")
	}
	log := &stderrLog{console: c}
	var settings *config.Node
	defer func() { err = log.close(explainStandalone(commandError(c, err), settings)) }()
	defer o.servers.Close()
	if err := o.servers.Listen(ctx); err != nil {
		return err
	}
	stopped := make(chan struct{})
	defer close(stopped)
	n, err := node.Start(nodeopts.With(ctx, nodeopts.Options{
		Sources: &sources, LostVoters: lost, OpenLog: log.open,
		LocalSecret: o.servers.Secret(),
		Check: func(node config.Node, layers config.Layers) error {
			return o.servers.BeforeNode(node, layers, log.Handler)
		},
		Configured: func(final config.Node) {
			settings = &final
			tuneProcess(stopped, log.Log, final.Shards)
		},
	}), nodeConfig)
	// A signal interrupted startup, and nothing else failed.
	if errors.Is(errors.Unwrap(err), context.Canceled) {
		if settings == nil {
			return cli.ErrInterrupted
		}
		notifySupervisor(c, log.Log, "STOPPING=1")
		return nil
	}
	if err != nil {
		return err
	}
	if err := o.servers.AfterNode(ctx, n.Addrs(), log.Handler); err != nil {
		return errors.Join(err, n.Close())
	}
	log.served = true
	if o.container {
		log.announceContainer(settings)
	}
	notifySupervisor(c, log.Log, "READY=1")
	defer context.AfterFunc(ctx, func() {
		notifySupervisor(c, log.Log, "STOPPING=1")
		o.servers.Drain()
		_ = n.Close() // Wait returns the error
	})()
	return n.Wait()
}

// tuneProcess makes the process-wide changes that package node leaves to the program that embeds
// it.
func tuneProcess(stopped <-chan struct{}, log env.Log, shards int) {
	go gctune.TuneBroker(stopped, log, memlimit.Detect().Bytes)
	netio.RaiseGOMAXPROCS(shards)
	metrics.ExposeMetadata(true)
	if _, err := diskio.RaiseDescriptorLimit(); err != nil {
		log.Warn("cannot raise the limit on open files", "error", err)
	}
}
