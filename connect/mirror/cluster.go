package mirror

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/gateway/franz"
	"odradek/client/rawfetch"
	"odradek/core/protocol/ancestry"
)

const (
	// requestTimeout bounds the time for which one broker can delay the work on others.
	requestTimeout = 10 * time.Second
	// parallelism is the number of concurrent calls in eachInParallel.
	parallelism = 16
	// idleTimeout is long, so that Connections rarely changes while the brokers stay up.
	idleTimeout    = 9 * time.Minute
	metadataAgeMin = 100 * time.Millisecond
	// compactedSegmentBytes limits the uncompacted part of the connectors' own topics.
	compactedSegmentBytes = "16777216"
)

// cluster inspects the topics and logs of one Kafka cluster. Its operations on several topics or
// partitions return an error for each, so that one that is offline or unauthorized does not affect
// the others.
type cluster struct {
	ID     string
	Client *kgo.Client
	Admin  *kadm.Client
	// Topics is the result of the latest Refresh.
	Topics kadm.TopicDetails
	// Restored is set if the cluster has taken over the bucket of another.
	Restored bool

	ancestries  map[string]ancestry.Topic
	brokers     kadm.BrokerDetails
	connections atomic.Int64
	timedOut    sync.Map // the time of each broker's latest timeout
	producers   producerCache
}

// dialCluster connects to a cluster and lists its topics.
func dialCluster(ctx context.Context, options ...[]kgo.Opt) (_ *cluster, err error) {
	c := &cluster{}
	c.Client, err = franz.NewClient(append(slices.Concat(options...), kgo.DisableClientMetrics(),
		kgo.MetadataMinAge(metadataAgeMin), kgo.ConnIdleTimeout(idleTimeout), kgo.WithHooks(c),
		kgo.WithDecompressor(rawfetch.Decompressor()))...)
	if err != nil {
		return nil, err
	}
	c.Admin = kadm.NewClient(c.Client)
	if err = c.Client.Ping(ctx); err == nil { // fail fast: unlike other requests, Ping is not retried
		err = c.Refresh(ctx)
	}
	if err != nil {
		c.Close()
		return nil, err
	}
	return c, nil
}

// Close closes the client. c may be nil.
func (c *cluster) Close() {
	if c != nil {
		c.Client.Close()
	}
}

// OnBrokerConnect implements kgo.HookBrokerConnect.
func (c *cluster) OnBrokerConnect(_ kgo.BrokerMetadata, _ time.Duration, _ net.Conn, err error) {
	if err == nil {
		c.connections.Add(1)
	}
}

// Connections counts the connections opened so far, which is at least 1. It changes before the
// client receives anything from a broker that has restarted, and so may have been restored.
func (c *cluster) Connections() int64 { return c.connections.Load() }

// Refresh lists the topics. It fails if the address now belongs to another cluster.
func (c *cluster) Refresh(ctx context.Context) error {
	metadata, err := c.Admin.Metadata(ctx)
	if err != nil {
		return err
	} else if c.ID != "" && c.ID != metadata.Cluster {
		return fmt.Errorf("the cluster ID has changed from %s to %s", c.ID, metadata.Cluster)
	}
	if err := c.refreshAncestry(ctx, metadata.Topics); err != nil {
		return err
	}
	c.ID, c.brokers, c.Topics = metadata.Cluster, metadata.Brokers, metadata.Topics
	return nil
}

// Is reports whether two clients are connected to one cluster. Separate clusters can have the same
// ID, so they must also share a broker address or a topic ID.
func (c *cluster) Is(other *cluster) bool {
	if c.ID != other.ID {
		return false
	}
	for name, topic := range c.Topics {
		if other.Topics.Has(name) && topic.ID == other.Topics[name].ID {
			return true
		}
	}
	return slices.ContainsFunc(c.brokers, func(a kadm.BrokerDetail) bool {
		return slices.ContainsFunc(other.brokers,
			func(b kadm.BrokerDetail) bool { return a.Host == b.Host && a.Port == b.Port })
	})
}

// Unauthorized returns those of the topics that the client may not describe.
func (c *cluster) Unauthorized(ctx context.Context, topics []string) (denied []string, _ error) {
	if len(topics) == 0 {
		return nil, nil
	}
	response, err := c.describe(ctx, topics...)
	if err != nil {
		return nil, err
	}
	for _, topic := range response.Topics {
		if topic.ErrorCode == kerr.TopicAuthorizationFailed.Code && topic.Topic != nil {
			denied = append(denied, *topic.Topic)
		}
	}
	return denied, nil
}

// Exists asks for a topic, which may be newer than Topics. It fails if that may not be described.
func (c *cluster) Exists(ctx context.Context, name string) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	response, err := c.describe(ctx, name)
	if err != nil {
		return false, fmt.Errorf("describe topic %s: %w: %w", name, err, kerr.NetworkException)
	}
	for _, topic := range response.Topics {
		switch topic.ErrorCode {
		case kerr.TopicAuthorizationFailed.Code:
			return false, kerr.TopicAuthorizationFailed
		case 0, kerr.LeaderNotAvailable.Code:
			return true, nil
		}
	}
	return false, nil
}

func (c *cluster) describe(ctx context.Context, topics ...string) (*kmsg.MetadataResponse, error) {
	request := kmsg.NewPtrMetadataRequest()
	for _, name := range topics {
		request.Topics = append(request.Topics, kmsg.MetadataRequestTopic{Topic: &name})
	}
	return request.RequestWith(ctx, c.Client)
}

// CreateTopic succeeds if the topic already exists.
func (c *cluster) CreateTopic(
	ctx context.Context, name string, partitions, replicas int, settings map[string]*string,
) error {
	created, err := c.Admin.CreateTopic(ctx, int32(partitions), int16(replicas), settings, name)
	if err != nil && !errors.Is(err, kerr.TopicAlreadyExists) {
		return fmt.Errorf("create topic %s: %w %s", name, err, created.ErrMessage)
	}
	return nil
}

// EnsureCompactedTopic creates a compacted topic with one partition, unless it is in Topics.
func (c *cluster) EnsureCompactedTopic(ctx context.Context, name string, replicas int) error {
	if c.Topics.Has(name) {
		return nil
	}
	return c.CreateTopic(ctx, name, 1, replicas, map[string]*string{
		"cleanup.policy": new("compact"), "segment.bytes": new(compactedSegmentBytes)})
}

// request sends one request to a broker. After a timeout it fails at once for a while, so that the
// partitions of a broker that hangs do not each wait in turn.
func (c *cluster) request(
	parent context.Context, broker int32, request kmsg.Request,
) (kmsg.Response, error) {
	if at, ok := c.timedOut.Load(broker); ok && time.Since(at.(time.Time)) < 2*requestTimeout {
		return nil, context.DeadlineExceeded
	}
	ctx, cancel := context.WithTimeout(parent, requestTimeout)
	defer cancel()
	response, err := c.Client.Broker(int(broker)).Request(ctx, request)
	if err != nil && ctx.Err() != nil && parent.Err() == nil {
		c.timedOut.Store(broker, time.Now())
	}
	return response, err
}

// eachInParallel calls f concurrently for the items, and returns the error of each call.
func eachInParallel[T any](items []T, f func(T) error) []error {
	results := make([]error, len(items))
	var taken atomic.Int64
	work := func() {
		for i := taken.Add(1) - 1; i < int64(len(items)); i = taken.Add(1) - 1 {
			results[i] = f(items[i])
		}
	}
	var others sync.WaitGroup
	for range min(len(items), parallelism) - 1 {
		others.Go(work)
	}
	work()
	others.Wait()
	return results
}
