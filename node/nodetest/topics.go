package nodetest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/netio/wait"
)

// pollInterval is the pause between two checks of the metadata.
const pollInterval = 10 * time.Millisecond

// topicGrace is how long requireTopic waits for a newly created topic to appear in some node's
// metadata.
const topicGrace = 2 * time.Second

// CreateTopic creates a topic and waits until its partitions have leaders. Each config has the form
// "cleanup.policy=compact". The replication factor is default.replication.factor if that is set,
// and otherwise the number of nodes, up to 3.
func (c *Cluster) CreateTopic(name string, partitions int32, configs ...string) {
	c.t.Helper()
	topic := kmsg.NewCreateTopicsRequestTopic()
	topic.Topic, topic.NumPartitions, topic.ReplicationFactor = name, partitions, -1
	for _, text := range configs {
		key, value, ok := strings.Cut(text, "=")
		if !ok {
			c.t.Fatalf("nodetest: create topic %s: config %q is not name=value", name, text)
		}
		topic.Configs = append(topic.Configs,
			kmsg.CreateTopicsRequestTopicConfig{Name: key, Value: &value})
	}
	request, retried := kmsg.NewPtrCreateTopicsRequest(), false
	request.Topics = append(request.Topics, topic)
	c.poll("create topic "+name, func(ctx context.Context, m *majority) error {
		defer func() { retried = true }()
		response, err := request.RequestWith(ctx, m.brokers[0])
		if err != nil {
			return err
		}
		result := response.Topics[0]
		err = kerr.ErrorForCode(result.ErrorCode)
		if retried && errors.Is(err, kerr.TopicAlreadyExists) {
			return nil // an earlier attempt succeeded
		}
		if err != nil && result.ErrorMessage != nil {
			return fmt.Errorf("%w %s", err, *result.ErrorMessage)
		}
		return err
	})
	c.waitForPartitions(name, "leaders", func(m *majority, p partitionState) bool {
		return m.has(p.Leader)
	})
}

// Leader returns the node ID of a partition's leader. After a failure it waits for the election:
// the result is a running node on the majority side of the network, and that side agrees on it.
func (c *Cluster) Leader(topic string, partition int32) int32 {
	c.t.Helper()
	c.requireTopic(topic)
	states := c.waitForPartitions(topic, "a leader", func(m *majority, p partitionState) bool {
		return p.Partition != partition || m.has(p.Leader)
	})
	i := slices.IndexFunc(states, func(p partitionState) bool { return p.Partition == partition })
	if i < 0 {
		c.t.Fatalf("nodetest: topic %s has no partition %d", topic, partition)
	}
	return states[i].Leader
}

// WaitForISR waits until the ISR of each partition of a topic consists of exactly the replicas that
// are running on the majority side of the network.
func (c *Cluster) WaitForISR(topic string) {
	c.t.Helper()
	c.requireTopic(topic)
	c.waitForPartitions(topic, "the ISR", func(m *majority, p partitionState) bool {
		return !slices.ContainsFunc(p.Replicas,
			func(id int32) bool { return m.has(id) != slices.Contains(p.ISR, id) })
	})
}

// requireTopic fails the test if no node of the majority has the topic within topicGrace.
func (c *Cluster) requireTopic(topic string) {
	c.t.Helper()
	request := kmsg.NewPtrMetadataRequest()
	request.Topics = []kmsg.MetadataRequestTopic{{Topic: &topic}}
	deadline, exists := time.Now().Add(topicGrace), false
	c.poll("find topic "+topic, func(ctx context.Context, m *majority) error {
		last := time.Now().After(deadline)
		for i := 0; i < len(m.brokers) && !exists; i++ {
			response, err := request.RequestWith(ctx, m.brokers[i])
			if err != nil {
				return err
			}
			exists = response.Topics[0].ErrorCode != kerr.UnknownTopicOrPartition.Code
		}
		if exists || last {
			return nil
		}
		return kerr.UnknownTopicOrPartition
	})
	if !exists {
		c.t.Fatalf("nodetest: topic %s does not exist", topic)
	}
}

type partitionState = kmsg.MetadataResponseTopicPartition

// waitForPartitions waits until the nodes of the majority report the same leaders for a topic, and
// ready holds for every partition.
func (c *Cluster) waitForPartitions(topic, goal string,
	ready func(*majority, partitionState) bool) (states []partitionState) {
	c.t.Helper()
	request := kmsg.NewPtrMetadataRequest()
	request.Topics = []kmsg.MetadataRequestTopic{{Topic: &topic}}
	sameLeader := func(a, b partitionState) bool { return a.Leader == b.Leader }
	c.poll("wait for "+goal+" of topic "+topic, func(ctx context.Context, m *majority) error {
		for i, broker := range m.brokers {
			response, err := request.RequestWith(ctx, broker)
			if err == nil {
				err = kerr.ErrorForCode(response.Topics[0].ErrorCode)
			}
			if err != nil {
				return err
			}
			if i > 0 && !slices.EqualFunc(states, response.Topics[0].Partitions, sameLeader) {
				return errors.New("the nodes report different leaders")
			}
			states = response.Topics[0].Partitions
			for _, p := range states {
				if !ready(m, p) {
					return fmt.Errorf("partition %d has leader %d and ISR %v", p.Partition, p.Leader, p.ISR)
				}
			}
		}
		return nil
	})
	return states
}

// waitForBrokers waits until the nodes of the majority have each other in their metadata.
func (c *Cluster) waitForBrokers() {
	c.t.Helper()
	request := kmsg.NewPtrMetadataRequest()
	request.Topics = []kmsg.MetadataRequestTopic{} // nil would request all topics
	c.poll("wait for the brokers to register", func(ctx context.Context, m *majority) error {
		for _, broker := range m.brokers {
			response, err := request.RequestWith(ctx, broker)
			if err != nil {
				return err
			}
			listed := slices.DeleteFunc(response.Brokers,
				func(b kmsg.MetadataResponseBroker) bool { return !m.has(b.NodeID) })
			if len(listed) < len(m.members) {
				return fmt.Errorf("%d of %d are unfenced", len(listed), len(m.members))
			}
		}
		return nil
	})
}

// majority is the running nodes that can form a quorum, with a connection to each.
type majority struct {
	members []*member
	brokers []*kgo.Broker
}

func (m *majority) has(id int32) bool {
	return slices.ContainsFunc(m.members, func(other *member) bool { return other.id == id })
}

// poll retries attempt until it succeeds. A timeout or a non-retriable Kafka error fails the test.
func (c *Cluster) poll(operation string, attempt func(context.Context, *majority) error) {
	c.t.Helper()
	var m majority
	for i := 0; i < len(c.members) && m.members == nil; i++ {
		m.members = c.majoritySide(c.members[i], nil)
	}
	if m.members == nil {
		c.t.Fatalf("nodetest: %s: no majority of the nodes is running and connected", operation)
	}
	var seeds []string
	for _, member := range m.members {
		seeds = append(seeds, member.internalAddr)
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(seeds...), kgo.ClientID("nodetest"),
		kgo.DisableClientMetrics())
	c.check(err)
	defer client.Close()
	m.brokers = client.SeedBrokers()
	retriable := func(err error) bool {
		code, isKafka := errors.AsType[*kerr.Error](err)
		return !isKafka || code.Retriable
	}
	ctx := context.Background() // the client times out each request
	err = wait.Retry(ctx, pollInterval, timeout, retriable, func() error { return attempt(ctx, &m) })
	if err != nil {
		c.t.Fatalf("nodetest: %s: %v", operation, err)
	}
}
