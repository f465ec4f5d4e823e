package metrics

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/internal/admin"
)

// addOffsets adds the partitions that the node leads and the groups that it coordinates.
func (s *Server) addOffsets(ctx context.Context, set gauges) error {
	if s.client == nil {
		client, err := kgo.NewClient(kgo.SeedBrokers("this-node"), kgo.ClientID("odradek-metrics"),
			kgo.DisableClientMetrics(), kgo.RetryTimeout(time.Second), kgo.Dialer(s.dial))
		if err != nil {
			return err
		}
		s.client = client
	}
	ctx, cancel := context.WithTimeout(ctx, offsetsTimeout)
	defer cancel()
	adm := kadm.NewClient(s.client)
	topics, err := adm.ListTopicsWithInternal(ctx)
	if err != nil {
		return fmt.Errorf("list topics: %w", err)
	}
	return errors.Join(set.addTopics(ctx, adm, topics, s.nodeID), set.addGroups(ctx, s.client))
}

func (g gauges) addTopics(
	ctx context.Context, adm *kadm.Client, topics kadm.TopicDetails, leader int32,
) error {
	if len(topics) == 0 {
		return nil // an empty list would request all topics
	}
	names := topics.Names()
	starts, err := adm.ListStartOffsets(ctx, names...)
	if err != nil && len(starts) == 0 {
		return fmt.Errorf("list start offsets: %w", err)
	}
	ends, err := adm.ListEndOffsets(ctx, names...)
	if err != nil && len(ends) == 0 {
		return fmt.Errorf("list end offsets: %w", err)
	}
	for _, topic := range names {
		g.put(int64(len(topics[topic].Partitions)), "kafka_topic_partitions", "topic", topic)
		for _, p := range topics[topic].Partitions.Sorted() {
			if p.Leader != leader {
				continue
			}
			labels := []string{"topic", topic, "partition", strconv.Itoa(int(p.Partition))}
			if start := admin.ListedOffset(starts, topic, p.Partition); start >= 0 {
				g.put(start, "kafka_topic_partition_oldest_offset", labels...)
			}
			if end := admin.ListedOffset(ends, topic, p.Partition); end >= 0 {
				g.put(end, "kafka_topic_partition_current_offset", labels...)
			}
		}
	}
	return nil
}

// addGroups adds the committed offsets and lag of each group. A partition without a committed
// offset has neither.
func (g gauges) addGroups(ctx context.Context, client *kgo.Client) error {
	listed, err := admin.ListGroups(ctx, client, admin.GroupFilter{})
	if err != nil {
		return fmt.Errorf("list groups: %w", err)
	}
	names := make([]string, len(listed))
	for i := range listed {
		names[i] = listed[i].Name
	}
	// The client sends ListGroups once per broker, but all its connections lead to this node, so each
	// group is listed several times.
	names = slices.Compact(names)
	described, err := admin.DescribeGroups(ctx, client, names)
	if err != nil {
		return err
	}
	for _, name := range names {
		group := described[name]
		if group == nil || group.Err != nil {
			continue // deleted since it was listed
		}
		g.put(int64(len(group.Members)), "kafka_consumergroup_members", "consumergroup", name)
		for _, p := range group.Partitions {
			labels := []string{"consumergroup", name, "topic", p.Topic,
				"partition", strconv.Itoa(int(p.Partition))}
			if committed := p.Committed; committed >= 0 {
				g.put(committed, "kafka_consumergroup_current_offset", labels...)
			}
			if lag := p.Lag; lag >= 0 {
				g.put(lag, "kafka_consumergroup_lag", labels...)
			}
		}
	}
	return nil
}
