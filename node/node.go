package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"odradek/core/env"
	"odradek/node/logdir"
	"odradek/node/nodeopts"
)

// Errors of Start, for use with errors.Is.
var (
	// ErrConfig means that a setting is unknown, invalid, or in conflict with another, or that
	// the log directory belongs to another node.id.
	ErrConfig = nodeopts.ErrConfig
	// ErrDirectoryLocked means that another node, in any process, is using the log directory.
	ErrDirectoryLocked = logdir.ErrLocked
	// ErrAddressInUse means that the port of a listener is taken.
	ErrAddressInUse = env.ErrAddressInUse
)

// shutdownTimeout bounds Close. Acknowledged records do not depend on a clean shutdown.
const shutdownTimeout = 30 * time.Second

var errShutdownTimeout = errors.New("shutdown timed out after " + shutdownTimeout.String() +
	"; acknowledged records are on disk")

// Config configures a node. The zero value has the defaults of `odradek serve`: a single node on
// 127.0.0.1:9092 with its data in ./odradek-data.
type Config struct {
	// Settings are broker settings by name, as in server.properties: "listeners", "log.dirs",
	// "num.partitions". docs/reference/broker-configs.md lists them.
	Settings map[string]string
	// Logger receives the events at or above the setting logger.level, with repeats rate-limited. Its
	// handler runs on the node's event loops, so it must not block or call Close. Nil discards the
	// log. The setting logger.format does not apply.
	Logger *slog.Logger
	// ClusterID is the cluster ID for a new log directory. If it is empty, one is generated.
	ClusterID string
	// Join lists the host:port addresses of nodes in the cluster to join. The node chooses its own
	// node.id and listeners unless they are in Settings. Pass Join again when restarting the node.
	Join []string
}

// Node is a running node. Its methods are safe for concurrent use.
type Node struct {
	addrs       []string
	metricsAddr string
	stop        context.CancelFunc
	// done is closed after err is set.
	done chan struct{}
	err  error
}

// Start starts a node and returns when it serves clients. It waits for log recovery, for free space
// if the disk is full, and in a cluster for a controller quorum, so start the voters of a cluster
// concurrently.
//
// ctx bounds startup only. If it is done first, Start stops the node and returns an error that
// wraps ctx.Err() and says what startup was waiting for. After a successful Start, the caller
// must call Close.
func Start(ctx context.Context, c Config) (*Node, error) {
	r := &runner{config: c, options: nodeopts.From(ctx), ready: make(chan struct{})}
	if ctx.Err() != nil {
		return nil, fmt.Errorf("start node: %w", ctx.Err())
	}
	lifetime, stop := context.WithCancel(context.Background())
	n := &Node{stop: stop, done: make(chan struct{})}
	go n.supervise(lifetime, r) // exits when the node stops
	select {
	case <-r.ready:
	case <-n.done:
		if !r.isReady() {
			return nil, n.err
		}
	case <-ctx.Done():
		err := n.Close()
		if err == nil { // the runner has finished, so its fields can be read
			err = fmt.Errorf("start node: %w", ctx.Err())
			if r.stage != "" {
				err = fmt.Errorf("%w: %s", err, r.stage)
			}
		}
		return nil, &nodeopts.Error{Kind: ctx.Err(), Err: err}
	}
	n.addrs, n.metricsAddr = r.addrs, r.metrics.Addr()
	return n, nil
}

// Addrs returns the advertised host:port of each client listener, in the order of the setting
// listeners, with the actual port in place of port 0. It is empty on a controller-only node.
func (n *Node) Addrs() []string { return slices.Clone(n.addrs) }

// MetricsAddr returns the host:port that serves /metrics, /healthz and /readyz, or "" if
// metrics.listener is not set.
func (n *Node) MetricsAddr() string { return n.metricsAddr }

// Wait blocks until the node has stopped and released its resources. It returns nil after a
// successful Close, and otherwise the cause, such as a disk failure or a failed assertion.
func (n *Node) Wait() error {
	<-n.done
	return n.err
}

// Close performs a controlled shutdown and returns the result of Wait. It may be called repeatedly.
// If the shutdown takes more than 30 seconds, as on a hung disk, Close returns an error, and the
// node releases its resources when the disk responds.
func (n *Node) Close() error {
	n.stop()
	return n.Wait()
}

// supervise runs the node until ctx is done, and publishes the result.
func (n *Node) supervise(ctx context.Context, r *runner) {
	defer close(n.done)
	defer n.stop()
	r.abandoned = n.done
	result := make(chan error, 1)
	go func() { result <- r.run(ctx) }()
	select {
	case n.err = <-result:
		return
	case <-ctx.Done():
	}
	select {
	case err := <-result:
		if !errors.Is(err, context.Canceled) {
			n.err = err
		}
	case <-time.After(shutdownTimeout):
		n.err = errShutdownTimeout
	}
}
