package serve

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"odradek/broker"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/console"
	"odradek/core/env"
	"odradek/core/metadata/config"
	"odradek/diskio"
	"odradek/internal/logging"
	"odradek/internal/units"
)

// logCloseTimeout is how long an exiting process waits for a blocked stderr.
const logCloseTimeout = 5 * time.Second

// nodeLog is the log of `odradek serve`.
type nodeLog struct {
	*logging.Handler
	queue *logging.Queue
	json  bool
	// served is set once the node has served clients.
	served atomic.Bool
	stop   context.CancelFunc
}

// openNodeLog starts the log on the console's stderr.
func openNodeLog(c *console.Console, layers config.Layers) *nodeLog {
	format, _, _ := layers.BrokerValue(config.LoggerFormat)
	name, _, _ := layers.BrokerValue(config.LoggerLevel)
	level, _ := config.ParseLogLevel(name) // config.Load has validated it
	ctx, stop := context.WithCancel(context.Background())
	l := &nodeLog{json: format == "json", stop: stop}
	l.queue = logging.NewQueue(c.Err, func(lines int) {
		l.Always(env.LevelWarn, "log lines dropped because stderr was blocked", "count", lines)
	})
	l.Handler = logging.New(l.queue, logging.Options{JSON: l.json, Now: c.Now})
	l.SetLevel(level)
	// By default Go ends the process when the reader of stderr exits.
	brokenPipe := make(chan os.Signal, 1)
	signal.Notify(brokenPipe, syscall.SIGPIPE)
	context.AfterFunc(ctx, func() { signal.Stop(brokenPipe) })
	go everySecond(ctx, l.Tick) // until close
	return l
}

func everySecond(ctx context.Context, do func()) {
	for tick := time.Tick(time.Second); ; {
		select {
		case <-ctx.Done():
			return
		case <-tick:
			do()
		}
	}
}

// close logs the error that ended the node, if any, and flushes the log. In text format a refused
// start is left to be printed like any command's error.
func (l *nodeLog) close(err error) error {
	defer l.stop()
	l.Flush()
	logged := err != nil && !errors.Is(err, clierr.ErrInterrupted) && (l.json || l.served.Load())
	if logged {
		for line := range strings.SplitSeq("node failed: "+clierr.Format(err), "\n") {
			l.Always(env.LevelError, line)
		}
	}
	if flushed := l.queue.Close(logCloseTimeout); logged || err != nil && !flushed {
		return errors.Join(clierr.ErrLogged, err)
	}
	return err
}

// milestone logs a step of startup or shutdown. Programs parse these lines, so they keep their
// text and appear at every level.
func (l *nodeLog) milestone(format string, args ...any) {
	l.Always(env.LevelInfo, fmt.Sprintf(format, args...))
}

// diskSpace logs that the disk has become full or has free space again.
func (l *nodeLog) diskSpace(r diskio.Room) {
	level := env.LevelInfo
	if r.Full {
		level = env.LevelError
	}
	l.Log(level, r.String())
}

// announce logs that the node is ready, where it listens, and what startup found.
func (l *nodeLog) announce(node config.Node, listeners []config.Listener, r broker.Report,
	took time.Duration) {
	if len(listeners) == 0 { // it is only a controller
		listeners = node.AllListeners()
	}
	for _, one := range listeners {
		l.milestone("node %d listens on %s://%s", node.NodeID, one.Name, one.Address())
	}
	l.milestone("%d topics, %d partitions in %s, %d shards, ready after %v",
		r.Topics, r.Partitions, node.LogDir, node.Shards, took.Round(time.Millisecond))
	l.milestone("%s", restarted(r))
	if node.Cluster != nil {
		counted := "node"
		if roles := node.Cluster.Roles; !roles.Broker || !roles.Controller {
			counted = "broker"
		}
		l.milestone("part of cluster %s, which has %s", r.ClusterID, units.Plural(int64(r.Brokers), counted))
	}
	for _, err := range r.Offline {
		l.Always(env.LevelError, fmt.Sprintf("partition offline: %v", err))
	}
	for _, dir := range r.Strays {
		l.Always(env.LevelWarn, fmt.Sprintf("directory %s is left alone: its partition.metadata "+
			"can't be read, or names the partition of another one", dir))
	}
	for _, dir := range r.Aside {
		l.Always(env.LevelWarn, fmt.Sprintf("the metadata do not know the partition in %s: its "+
			"directory was set aside under this name, with all records", dir))
	}
}

// announceContainer prints the lines of Apache Kafka that container tools wait for.
func (l *nodeLog) announceContainer(c *console.Console, node config.Node) {
	text := fmt.Sprintf(containerReady, node.NodeID, node.NodeID)
	if !l.json {
		go fmt.Fprint(c.Out, text) // a blocked stdout must not stall the shard
		return
	}
	for line := range strings.Lines(text) {
		l.milestone("%s", strings.TrimSpace(line))
	}
}
