package gateway

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/internal/client/gateway"
	"odradek/internal/protocol/ancestry"
	"odradek/internal/protocol/statetopic"
)

// The protocol's isolation levels, and ListOffsets' special timestamps.
const (
	readUncommitted   = 0
	readCommitted     = 1
	latestTimestamp   = -1
	earliestTimestamp = -2
)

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

// ConfirmTopics implements gateway.Admin.
func (g *Gateway) ConfirmTopics(names []string) (topics []gateway.Topic, err error) {
	inTurn := func(n int, do func(int)) {
		for i := range n {
			do(i)
		}
	}
	err = g.retry(func() error {
		topics, err = gateway.ConfirmTopics(names, g.send, inTurn)
		return err
	})
	return topics, err
}

// send implements gateway.Send.
func (g *Gateway) send(to *kmsg.MetadataResponseBroker, q kmsg.Request) (kmsg.Response, error) {
	if to == nil {
		return call[kmsg.Response](g.task, &g.router, g.router.anyBroker(), q)
	}
	return call[kmsg.Response](g.task, &g.router, address(to.Host, to.Port), q)
}

// DescribeAncestry implements gateway.Admin.
func (g *Gateway) DescribeAncestry(names []string) (report ancestry.Report, err error) {
	q := &kmsg.MetadataRequest{Version: 12, Topics: []kmsg.MetadataRequestTopic{}}
	for _, name := range names {
		q.Topics = append(q.Topics, kmsg.MetadataRequestTopic{Topic: &name})
	}
	ancestry.Request(q)
	err = g.retry(func() error {
		r, err := call[*kmsg.MetadataResponse](g.task, &g.router, g.router.anyBroker(), q)
		if err == nil {
			report, err = ancestry.Read(r, names)
		}
		return err
	})
	return report, err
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
		statetopic.Mark(&topic, spec.State)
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

// DeleteTopics implements gateway.Admin.
func (g *Gateway) DeleteTopics(ids [][16]byte) error {
	if len(ids) == 0 {
		return nil
	}
	q := &kmsg.DeleteTopicsRequest{Version: 6, TimeoutMillis: millis(requestTimeout)}
	for _, id := range ids {
		q.Topics = append(q.Topics, kmsg.DeleteTopicsRequestTopic{TopicID: id})
	}
	return g.retry(func() error {
		r, err := call[*kmsg.DeleteTopicsResponse](g.task, &g.router, g.router.anyBroker(), q)
		if err != nil {
			return err
		}
		for _, t := range r.Topics {
			if t.ErrorCode != 0 && t.ErrorCode != kerr.UnknownTopicID.Code {
				return fmt.Errorf("delete topic %s: %w", orEmpty(t.Topic), gateway.CodeError(t.ErrorCode))
			}
		}
		return nil
	})
}

// CreatePartitions implements gateway.Admin. The simulation asks for no invalid count, so
// INVALID_PARTITIONS means that the topic has the partitions.
func (g *Gateway) CreatePartitions(topic string, count int32) error {
	q := &kmsg.CreatePartitionsRequest{Version: 3, TimeoutMillis: millis(requestTimeout),
		Topics: []kmsg.CreatePartitionsRequestTopic{{Topic: topic, Count: count}}}
	return g.retry(func() error {
		r, err := call[*kmsg.CreatePartitionsResponse](g.task, &g.router, g.router.anyBroker(), q)
		if err != nil {
			return err
		}
		if code := r.Topics[0].ErrorCode; code != 0 && code != kerr.InvalidPartitions.Code {
			return fmt.Errorf("add partitions to topic %s: %w", topic, gateway.CodeError(code))
		}
		return nil
	})
}

// DescribeConfigs implements gateway.Admin.
func (g *Gateway) DescribeConfigs(topics []string) ([][]gateway.TopicConfig, error) {
	if len(topics) == 0 {
		return nil, nil
	}
	q := &kmsg.DescribeConfigsRequest{Version: 4}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(topics))) {
		q.Resources = append(q.Resources, kmsg.DescribeConfigsRequestResource{
			ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: name})
	}
	found := map[string][]gateway.TopicConfig{}
	err := g.retry(func() error {
		r, err := call[*kmsg.DescribeConfigsResponse](g.task, &g.router, g.router.anyBroker(), q)
		if err != nil {
			return err
		}
		for _, t := range r.Resources {
			if err := gateway.CodeError(t.ErrorCode); err != nil {
				return fmt.Errorf("describe the configs of topic %s: %w", t.ResourceName, err)
			}
			found[t.ResourceName] = gateway.ConfigsOf(t)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	configs := make([][]gateway.TopicConfig, len(topics))
	for i, name := range topics {
		configs[i] = found[name]
	}
	return configs, nil
}

// CountMembers implements gateway.Admin.
func (g *Gateway) CountMembers(group string) (count int, err error) {
	q := &kmsg.DescribeGroupsRequest{Version: 5, Groups: []string{group}}
	err = g.retry(func() error {
		r, err := callCoordinator(g.task, &g.router, groupKey(group), q,
			func(r *kmsg.DescribeGroupsResponse) int16 { return r.Groups[0].ErrorCode })
		if err == nil {
			count = len(r.Groups[0].Members)
		}
		return err
	})
	return count, err
}

// ListOffsets implements gateway.Admin.
func (g *Gateway) ListOffsets(boundary gateway.Boundary, partitions []gateway.TopicPartition) (
	[]int64, error) {
	switch boundary {
	case gateway.LogStartOffset:
		return g.listOffsets(earliestTimestamp, readUncommitted, partitions)
	case gateway.LastStableOffset:
		return g.listOffsets(latestTimestamp, readCommitted, partitions)
	}
	return g.listOffsets(latestTimestamp, readUncommitted, partitions)
}

// ConfirmEnd implements gateway.Admin.
func (g *Gateway) ConfirmEnd(p gateway.TopicPartition) (end gateway.End, err error) {
	err = g.retry(func() error {
		end, err = gateway.ConfirmEnd(p, g.send)
		return err
	})
	return end, err
}

// OffsetsAt implements gateway.Admin. It looks up the ends first, so that it skips no record that
// is appended between the two requests.
func (g *Gateway) OffsetsAt(timestampMillis int64, partitions []gateway.TopicPartition) (
	[]int64, error) {
	ends, err := g.ListOffsets(gateway.LastStableOffset, partitions)
	if err != nil {
		return nil, err
	}
	offsets, err := g.listOffsets(max(timestampMillis, 0), readCommitted, partitions)
	for i, offset := range offsets {
		if offset < 0 {
			offsets[i] = ends[i]
		}
	}
	return offsets, err
}

func (g *Gateway) listOffsets(
	timestamp int64, isolation int8, partitions []gateway.TopicPartition,
) ([]int64, error) {
	q := &kmsg.ListOffsetsRequest{Version: 7, ReplicaID: -1, IsolationLevel: isolation}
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

// EpochEnd implements gateway.Admin.
func (g *Gateway) EpochEnd(p gateway.TopicPartition, leaderEpoch int32) (end int64, err error) {
	q := &kmsg.OffsetForLeaderEpochRequest{Version: 4, ReplicaID: -1}
	err = g.withLeader(p, func(l leader) error {
		q.Topics = []kmsg.OffsetForLeaderEpochRequestTopic{{Topic: p.Topic,
			Partitions: []kmsg.OffsetForLeaderEpochRequestTopicPartition{
				{Partition: p.Partition, CurrentLeaderEpoch: l.epoch, LeaderEpoch: leaderEpoch}}}}
		r, err := call[*kmsg.OffsetForLeaderEpochResponse](g.task, &g.router, l.address, q)
		if err != nil {
			return err
		}
		end = r.Topics[0].Partitions[0].EndOffset
		return gateway.CodeError(r.Topics[0].Partitions[0].ErrorCode)
	})
	return end, err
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
	return g.fetchOffsets(group, partitions, true)
}

// PeekOffsets implements gateway.Admin.
func (g *Gateway) PeekOffsets(group string, partitions []gateway.TopicPartition) (
	[]gateway.Offset, error) {
	return g.fetchOffsets(group, partitions, false)
}

func (g *Gateway) fetchOffsets(group string, partitions []gateway.TopicPartition, stable bool) (
	[]gateway.Offset, error) {
	q := &kmsg.OffsetFetchRequest{Version: 7, Group: group, RequireStable: stable}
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
