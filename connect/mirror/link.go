package mirror

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/connect"
)

const (
	// pollTimeout is how long an idle Poll waits. Schedules are checked between polls, so it is also
	// their precision.
	pollTimeout = 100 * time.Millisecond
	// compactedSegmentBytes limits the uncompacted part of the connectors' own topics.
	compactedSegmentBytes = "16777216"
)

// cluster is a connection to one side of a link.
type cluster struct {
	id     string
	client *kgo.Client
	admin  *kadm.Client
}

func dial(ctx context.Context, options ...[]kgo.Opt) (*cluster, error) {
	client, err := kgo.NewClient(append(slices.Concat(options...),
		kgo.DisableClientMetrics(), kgo.MetadataMinAge(pollTimeout))...)
	if err != nil {
		return nil, err
	}
	admin := kadm.NewClient(client)
	var metadata kadm.Metadata
	if err = client.Ping(ctx); err == nil { // fail fast: unlike other requests, Ping is not retried
		metadata, err = admin.BrokerMetadata(ctx)
	}
	if err != nil {
		client.Close()
		return nil, err
	}
	return &cluster{metadata.Cluster, client, admin}, nil
}

// createTopic succeeds if the topic already exists.
func (c *cluster) createTopic(
	ctx context.Context, name string, partitions, replicas int, settings map[string]*string,
) error {
	created, err := c.admin.CreateTopic(ctx, int32(partitions), int16(replicas), settings, name)
	if err != nil && !errors.Is(err, kerr.TopicAlreadyExists) {
		return fmt.Errorf("create topic %s: %w %s", name, err, created.ErrMessage)
	}
	return nil
}

func (c *cluster) createCompactedTopic(ctx context.Context, name string, replicas int) error {
	if topics, err := c.admin.ListTopics(ctx); err != nil || topics.Has(name) {
		return err
	}
	return c.createTopic(ctx, name, 1, replicas, map[string]*string{
		"cleanup.policy": new("compact"), "segment.bytes": new(compactedSegmentBytes)})
}

// link holds the clients of the source and target clusters and the topic naming. The tasks of both
// connectors use it.
type link struct {
	task           *connect.Task
	names          naming
	source, target *cluster
}

func openLink(ctx context.Context, task *connect.Task, sourceOptions ...kgo.Opt) (*link, error) {
	l := &link{task: task, names: newNaming(task.Config)}
	var err error
	if l.source, err = l.dialConfigured(ctx, sourcePrefix, sourceOptions); err != nil {
		return nil, err
	}
	if l.target, err = dial(ctx, task.ClientOptions, mapWriterOptions()); err != nil {
		l.source.client.Close()
		return nil, fmt.Errorf("connect to the worker's cluster: %w", err)
	}
	l.names.sameCluster = l.source.id == l.target.id
	if err := l.checkTarget(ctx); err != nil {
		return nil, errors.Join(err, l.Close())
	}
	return l, nil
}

func (l *link) dialConfigured(
	ctx context.Context, prefix string, extra []kgo.Opt,
) (c *cluster, _ error) {
	options, err := clientOptions(l.task, prefix)
	if err == nil {
		c, err = dial(ctx, options, extra)
	}
	if err != nil {
		return nil, fmt.Errorf("connect with the %s* settings: %w", prefix, err)
	}
	return c, nil
}

func (l *link) checkTarget(ctx context.Context) error {
	if l.names.identity && l.names.sameCluster {
		return fmt.Errorf("source and target have the same cluster ID %s, so identity naming would "+
			"copy topics into themselves; check source.cluster.bootstrap.servers", l.source.id)
	}
	if !l.task.Config.Has(targetPrefix + "bootstrap.servers") {
		return nil
	}
	configured, err := l.dialConfigured(ctx, targetPrefix, nil)
	if err != nil {
		return err
	}
	configured.client.Close()
	if configured.id != l.target.id {
		return errors.New("target.cluster.bootstrap.servers is not the worker's cluster; " +
			"run the connector on a worker of the target cluster")
	}
	return nil
}

// listTopics returns the topics of both clusters.
func (l *link) listTopics(ctx context.Context) (sources, targets kadm.TopicDetails, err error) {
	if sources, err = l.source.admin.ListTopics(ctx); err != nil {
		return nil, nil, fmt.Errorf("list the source cluster's topics: %w", err)
	}
	if targets, err = l.target.admin.ListTopics(ctx); err != nil {
		return nil, nil, fmt.Errorf("list the target cluster's topics: %w", err)
	}
	return sources, targets, nil
}

// Close implements connect.Source.
func (l *link) Close() error {
	l.source.client.Close()
	l.target.client.Close()
	return nil
}

func withAdminTimeout(ctx context.Context, task *connect.Task) (context.Context, func()) {
	return context.WithTimeout(ctx, task.Config.Duration("admin.timeout.ms"))
}

// listedOffset returns a partition's offset from a response that may be incomplete.
func listedOffset(offsets kadm.ListedOffsets, topic string, partition int32) (int64, bool) {
	o, ok := offsets.Lookup(topic, partition)
	return o.Offset, ok && o.Err == nil && o.Offset >= 0
}
