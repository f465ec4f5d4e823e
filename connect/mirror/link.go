package mirror

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/connect"
)

// pollTimeout is how long an idle Poll waits. Schedules are checked between polls, so it is also
// their precision.
const pollTimeout = 100 * time.Millisecond

// link holds the clients of the source and target clusters and the topic naming.
type link struct {
	task           *connect.Task
	names          naming
	source, target *cluster
	// established has the topics that have offsets, or whose mirror the task has created. It is nil
	// in a connector that copies no records.
	established map[string]bool
}

func openLink(ctx context.Context, task *connect.Task) (_ *link, err error) {
	l := &link{task: task, names: newNaming(task)}
	if l.source, err = dialConfigured(ctx, task, sourcePrefixes); err != nil {
		return nil, err
	}
	if l.target, err = dialTarget(ctx, task); err == nil {
		err = l.compareClusters()
	}
	if err != nil {
		return nil, errors.Join(err, l.Close())
	}
	return l, nil
}

func dialConfigured(
	ctx context.Context, task *connect.Task, prefixes []string, extra ...kgo.Opt,
) (c *cluster, _ error) {
	options, err := clientOptions(task, prefixes)
	if err == nil {
		c, err = dialCluster(ctx, options, extra)
	}
	if err != nil {
		return nil, fmt.Errorf("connect with the %s* settings: %w", prefixes[0], err)
	}
	return c, nil
}

// dialTarget connects to the worker's cluster, and checks that the config names no other target.
func dialTarget(ctx context.Context, task *connect.Task) (*cluster, error) {
	target, err := dialCluster(ctx, task.ClientOptions, mapWriterOptions())
	if err != nil {
		return nil, fmt.Errorf("connect to the worker's cluster: %w", err)
	} else if clientSetting(task.Config, targetPrefixes, bootstrapServers) == "" {
		return target, nil
	}
	configured, err := dialConfigured(ctx, task, targetPrefixes)
	if configured.Close(); err == nil && !configured.Is(target) {
		err = errors.New("target.cluster.bootstrap.servers is not the worker's cluster; " +
			"run the connector on a worker of the target cluster")
	}
	if err != nil {
		target.Close()
		return nil, err
	}
	return target, nil
}

// listTopics updates the topics of both clusters.
func (l *link) listTopics(ctx context.Context) error {
	if err := l.source.Refresh(ctx); err != nil {
		return fmt.Errorf("list the source cluster's topics: %w", err)
	}
	if err := l.target.Refresh(ctx); err != nil {
		return fmt.Errorf("list the target cluster's topics: %w", err)
	}
	l.names.otherWorkers = l.otherWorkersTopics(ctx)
	reasons, err := l.targetStateTopics(ctx)
	if err != nil {
		return err
	}
	l.names.targetState = reasons
	return l.compareClusters()
}

func (l *link) compareClusters() error {
	if l.names.sameCluster = l.source.Is(l.target); l.names.identity && l.names.sameCluster {
		return fmt.Errorf("source and target are the same cluster %s, so identity naming would "+
			"copy topics into themselves; check source.cluster.bootstrap.servers", l.source.ID)
	}
	return nil
}

// mayBeBidirectional reports whether another mirror may copy the same topics back to the source.
func (l *link) mayBeBidirectional() bool {
	return l.names.identity && l.source.Topics.Has(mapTopic)
}

// logs returns a source partition and its mirror.
func (l *link) logs(p connect.TopicPartition) (source, target *partitionLog) {
	return l.source.Log(p.Topic, p.Partition), l.target.Log(l.names.target(p.Topic), p.Partition)
}

// Close implements connect.Source.
func (l *link) Close() error {
	l.source.Close()
	l.target.Close()
	return nil
}

func withAdminTimeout(ctx context.Context, task *connect.Task) (context.Context, func()) {
	return context.WithTimeout(ctx, task.Config.Duration("admin.timeout.ms"))
}

// ensureOwnTopic creates a connector's own topic. kind selects its replication factor setting.
func ensureOwnTopic(
	ctx context.Context, task *connect.Task, target *cluster, topic, kind string,
) error {
	setting := kind + ".topic.replication.factor"
	if err := target.EnsureCompactedTopic(ctx, topic, task.Config.Int(setting)); err != nil {
		return fmt.Errorf("%w; check %s and the ACLs", err, setting)
	}
	return nil
}
