package gateway

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/internal/gateway"
)

// readCommitted is the isolation level in Fetch and ListOffsets.
const readCommitted = 1

// CountBrokers implements gateway.Admin.
func (g *Gateway) CountBrokers() (int, error) {
	m, err := g.metadata()
	if err != nil {
		return 0, err
	}
	return len(m.Brokers), nil
}

// DescribeTopics implements gateway.Admin.
func (g *Gateway) DescribeTopics(names []string) (topics []gateway.Topic, err error) {
	m, err := g.metadata()
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		topics = append(topics, describe(m, name))
	}
	return topics, nil
}

// ListTopics implements gateway.Admin.
func (g *Gateway) ListTopics() (topics []gateway.Topic, err error) {
	m, err := g.metadata()
	if err != nil {
		return nil, err
	}
	for _, t := range m.Topics {
		if !t.IsInternal {
			topics = append(topics, describe(m, *t.Topic))
		}
	}
	slices.SortFunc(topics, func(a, b gateway.Topic) int { return cmp.Compare(a.Name, b.Name) })
	return topics, nil
}

func (g *Gateway) metadata() (m *kmsg.MetadataResponse, err error) {
	err = g.retry(func() error {
		m, err = g.router.metadata(g.task)
		return err
	})
	return m, err
}

// CreateTopics implements gateway.Admin.
func (g *Gateway) CreateTopics(topics []gateway.TopicSpec) error {
	q := &kmsg.CreateTopicsRequest{Version: 7, TimeoutMillis: millis(requestTimeout)}
	for _, spec := range topics {
		topic := kmsg.CreateTopicsRequestTopic{Topic: spec.Name, NumPartitions: spec.Partitions,
			ReplicationFactor: cmp.Or(spec.ReplicationFactor, -1)}
		for _, c := range spec.Configs {
			topic.Configs = append(topic.Configs,
				kmsg.CreateTopicsRequestTopicConfig{Name: c.Name, Value: &c.Value})
		}
		q.Topics = append(q.Topics, topic)
	}
	return g.retry(func() error {
		r, err := call[*kmsg.CreateTopicsResponse](g.task, &g.router, g.router.anyBroker(), q)
		if err != nil {
			return err
		}
		for _, t := range r.Topics {
			if t.ErrorCode != 0 && t.ErrorCode != kerr.TopicAlreadyExists.Code {
				return fmt.Errorf("create topic %s: %w (%s)", t.Topic,
					gateway.CodeError(t.ErrorCode), orEmpty(t.ErrorMessage))
			}
		}
		return nil
	})
}

// ListOffsets implements gateway.Admin.
func (g *Gateway) ListOffsets(boundary gateway.Boundary, partitions []gateway.TopicPartition) (
	[]int64, error) {
	const latest, earliest = -1, -2
	q := &kmsg.ListOffsetsRequest{Version: 7, ReplicaID: -1}
	timestamp := int64(latest)
	if boundary == gateway.LogStartOffset {
		timestamp = earliest
	} else if boundary == gateway.LastStableOffset {
		q.IsolationLevel = readCommitted
	}
	offsets := make([]int64, len(partitions))
	for i, p := range partitions {
		err := g.withLeader(p, func(l leader) error {
			q.Topics = []kmsg.ListOffsetsRequestTopic{{Topic: p.Topic,
				Partitions: []kmsg.ListOffsetsRequestTopicPartition{{Partition: p.Partition,
					CurrentLeaderEpoch: l.epoch, Timestamp: timestamp}}}}
			r, err := call[*kmsg.ListOffsetsResponse](g.task, &g.router, l.address, q)
			if err != nil {
				return err
			}
			offsets[i] = r.Topics[0].Partitions[0].Offset
			return gateway.CodeError(r.Topics[0].Partitions[0].ErrorCode)
		})
		if err != nil {
			return nil, err
		}
	}
	return offsets, nil
}

// DeleteRecords implements gateway.Admin.
func (g *Gateway) DeleteRecords(before []gateway.Offset) error {
	for _, o := range before {
		q := &kmsg.DeleteRecordsRequest{Version: 2, TimeoutMillis: millis(requestTimeout),
			Topics: []kmsg.DeleteRecordsRequestTopic{{Topic: o.Topic,
				Partitions: []kmsg.DeleteRecordsRequestTopicPartition{
					{Partition: o.Partition, Offset: o.Offset}}}}}
		err := g.withLeader(o.TopicPartition, func(l leader) error {
			r, err := call[*kmsg.DeleteRecordsResponse](g.task, &g.router, l.address, q)
			if err != nil {
				return err
			}
			return gateway.CodeError(r.Topics[0].Partitions[0].ErrorCode)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// withLeader retries a request to the leader of p.
func (g *Gateway) withLeader(p gateway.TopicPartition, request func(leader) error) error {
	return g.retry(func() error {
		l, err := g.router.leader(g.task, p)
		if err == nil {
			err = request(l)
		}
		return g.router.check(p, err)
	})
}

// FetchOffsets implements gateway.Admin.
func (g *Gateway) FetchOffsets(group string, partitions []gateway.TopicPartition) (
	[]gateway.Offset, error) {
	q := &kmsg.OffsetFetchRequest{Version: 7, Group: group, RequireStable: true}
	var offsets []gateway.Offset
	for _, p := range partitions {
		q.Topics = append(q.Topics,
			kmsg.OffsetFetchRequestTopic{Topic: p.Topic, Partitions: []int32{p.Partition}})
		offsets = append(offsets, gateway.Offset{TopicPartition: p, Offset: gateway.NoOffset})
	}
	var r *kmsg.OffsetFetchResponse
	err := g.retry(func() (err error) {
		r, err = callCoordinator(g.task, &g.router, groupKey(group), q,
			func(r *kmsg.OffsetFetchResponse) int16 { return r.ErrorCode })
		return err
	})
	if err != nil {
		return nil, err
	}
	for _, topic := range r.Topics {
		for _, part := range topic.Partitions {
			p := gateway.TopicPartition{Topic: topic.Topic, Partition: part.Partition}
			if err := gateway.CodeError(part.ErrorCode); err != nil {
				return nil, fmt.Errorf("fetch the committed offset of %v: %w", p, err)
			}
			if i := slices.Index(partitions, p); i >= 0 {
				offsets[i].Offset, offsets[i].Metadata = part.Offset, orEmpty(part.Metadata)
			}
		}
	}
	return offsets, nil
}
