package franz

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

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

// staleRejectionsMax is how often CreatePartitions retries INVALID_PARTITIONS, which also means
// that the topic has the partitions and the metadata is stale. The retries take about 5 s.
const staleRejectionsMax = 16

// CountBrokers implements gateway.Admin.
func (g *Gateway) CountBrokers() (count int, err error) {
	err = g.call("list brokers", func(ctx context.Context) error {
		response, err := metadataRequest(nil).RequestWith(ctx, g.admin)
		if err == nil {
			count = len(response.Brokers)
		}
		return err
	})
	return count, err
}

// DescribeTopics implements gateway.Admin.
func (g *Gateway) DescribeTopics(names []string) ([]gateway.Topic, error) {
	found := map[string]gateway.Topic{}
	err := g.call("describe topics", func(ctx context.Context) error {
		response, err := g.describe(ctx, metadataRequest(names))
		if err != nil {
			return err
		}
		for _, t := range response.Topics {
			name := text(t.Topic)
			found[name] = gateway.Topic{Name: name, ID: t.TopicID, Partitions: int32(len(t.Partitions))}
		}
		return nil
	})
	return inOrder(names, found, err)
}

// ConfirmTopics implements gateway.Admin.
func (g *Gateway) ConfirmTopics(names []string) (topics []gateway.Topic, err error) {
	err = g.call("confirm the partition counts", func(ctx context.Context) error {
		topics, err = gateway.ConfirmTopics(names, g.sender(ctx), concurrently)
		return err
	})
	return topics, err
}

func (g *Gateway) sender(ctx context.Context) gateway.Send {
	return func(to *kmsg.MetadataResponseBroker, request kmsg.Request) (kmsg.Response, error) {
		if to == nil {
			return g.admin.Request(ctx, request)
		}
		return g.admin.Broker(int(to.NodeID)).Request(ctx, request)
	}
}

// concurrently implements gateway.Each.
func concurrently(n int, do func(int)) {
	var running sync.WaitGroup
	for i := range n {
		running.Go(func() { do(i) })
	}
	running.Wait()
}

// DescribeAncestry implements gateway.Admin.
func (g *Gateway) DescribeAncestry(names []string) (report ancestry.Report, err error) {
	request := metadataRequest(names)
	ancestry.Request(request)
	err = g.call("describe topics", func(ctx context.Context) error {
		response, err := g.describe(ctx, request)
		if err == nil {
			report, err = ancestry.Read(response, names)
		}
		return err
	})
	return report, err
}

// describe sends a request, and fails if a topic that may exist has an error.
func (g *Gateway) describe(ctx context.Context, request *kmsg.MetadataRequest) (
	*kmsg.MetadataResponse, error) {
	response, err := request.RequestWith(ctx, g.admin)
	if err != nil {
		return nil, err
	}
	for _, t := range response.Topics {
		if t.ErrorCode != 0 && t.ErrorCode != kerr.UnknownTopicOrPartition.Code {
			return nil, fmt.Errorf("%s: %w", text(t.Topic), gateway.CodeError(t.ErrorCode))
		}
	}
	return response, nil
}

// ListTopics implements gateway.Admin.
func (g *Gateway) ListTopics() (topics []gateway.Topic, err error) {
	err = g.call("list topics", func(ctx context.Context) error {
		response, err := kmsg.NewPtrMetadataRequest().RequestWith(ctx, g.admin)
		if err != nil {
			return err
		}
		for _, t := range response.Topics {
			if !t.IsInternal {
				topics = append(topics, gateway.Topic{
					Name: text(t.Topic), ID: t.TopicID, Partitions: int32(len(t.Partitions))})
			}
		}
		return nil
	})
	slices.SortFunc(topics, func(a, b gateway.Topic) int { return cmp.Compare(a.Name, b.Name) })
	return topics, err
}

// CreateTopics implements gateway.Admin.
func (g *Gateway) CreateTopics(topics []gateway.TopicSpec) error {
	request := kmsg.NewPtrCreateTopicsRequest()
	request.TimeoutMillis = int32(g.callTimeout.Milliseconds())
	for _, spec := range topics {
		t := kmsg.CreateTopicsRequestTopic{Topic: spec.Name, NumPartitions: spec.Partitions,
			ReplicationFactor: cmp.Or(spec.ReplicationFactor, -1)}
		for _, c := range spec.Configs {
			t.Configs = append(t.Configs,
				kmsg.CreateTopicsRequestTopicConfig{Name: c.Name, Value: &c.Value})
		}
		statetopic.Mark(&t, spec.State)
		request.Topics = append(request.Topics, t)
	}
	return g.call("create topics", func(ctx context.Context) error {
		response, err := request.RequestWith(ctx, g.admin)
		if err != nil {
			return err
		}
		for _, t := range response.Topics {
			if t.ErrorCode != 0 && t.ErrorCode != kerr.TopicAlreadyExists.Code {
				return fmt.Errorf("%s: %w %s",
					t.Topic, gateway.CodeError(t.ErrorCode), text(t.ErrorMessage))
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
	request := &kmsg.DeleteTopicsRequest{TimeoutMillis: int32(g.callTimeout.Milliseconds())}
	for _, id := range ids {
		request.Topics = append(request.Topics, kmsg.DeleteTopicsRequestTopic{TopicID: id})
	}
	return g.call("delete topics", func(ctx context.Context) error {
		response, err := request.RequestWith(ctx, g.admin)
		if err != nil {
			return err
		}
		for _, t := range response.Topics {
			if t.ErrorCode != 0 && t.ErrorCode != kerr.UnknownTopicID.Code {
				return fmt.Errorf("%s: %w %s",
					text(t.Topic), gateway.CodeError(t.ErrorCode), text(t.ErrorMessage))
			}
		}
		return nil
	})
}

// CreatePartitions implements gateway.Admin.
func (g *Gateway) CreatePartitions(topic string, count int32) error {
	request := &kmsg.CreatePartitionsRequest{TimeoutMillis: int32(g.callTimeout.Milliseconds()),
		Topics: []kmsg.CreatePartitionsRequestTopic{{Topic: topic, Count: count}}}
	rejections := 0
	return g.call("add partitions to topic "+topic, func(ctx context.Context) error {
		topics, err := g.DescribeTopics([]string{topic})
		if err != nil || topics[0].Partitions >= count {
			return err
		}
		response, err := request.RequestWith(ctx, g.admin)
		if err != nil {
			return err
		}
		for _, t := range response.Topics {
			if t.ErrorCode == kerr.InvalidPartitions.Code && rejections < staleRejectionsMax {
				rejections++
				return errors.New(text(t.ErrorMessage))
			} else if t.ErrorCode != 0 {
				return fmt.Errorf("%w %s", gateway.CodeError(t.ErrorCode), text(t.ErrorMessage))
			}
		}
		return nil
	})
}

// DescribeConfigs implements gateway.Admin.
func (g *Gateway) DescribeConfigs(topics []string) ([][]gateway.TopicConfig, error) {
	if len(topics) == 0 {
		return nil, nil
	}
	request := kmsg.NewPtrDescribeConfigsRequest()
	for _, name := range slices.Compact(slices.Sorted(slices.Values(topics))) {
		request.Resources = append(request.Resources, kmsg.DescribeConfigsRequestResource{
			ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: name})
	}
	found := map[string][]gateway.TopicConfig{}
	err := g.call("describe configs", func(ctx context.Context) error {
		response, err := request.RequestWith(ctx, g.admin)
		if err != nil {
			return err
		}
		for _, r := range response.Resources {
			if err := gateway.CodeError(r.ErrorCode); err != nil {
				return fmt.Errorf("%s: %w", r.ResourceName, err)
			}
			found[r.ResourceName] = gateway.ConfigsOf(r)
		}
		return nil
	})
	return inOrder(topics, found, err)
}

// CountMembers implements gateway.Admin.
func (g *Gateway) CountMembers(group string) (count int, err error) {
	err = g.call("describe group "+group, func(ctx context.Context) error {
		request := &kmsg.DescribeGroupsRequest{Groups: []string{group}}
		response, err := request.RequestWith(ctx, g.admin)
		if err != nil {
			return err
		}
		for _, described := range response.Groups {
			if count = len(described.Members); described.ErrorCode != kerr.GroupIDNotFound.Code {
				err = gateway.CodeError(described.ErrorCode)
			}
		}
		return err
	})
	return count, err
}

// ListOffsets implements gateway.Admin.
func (g *Gateway) ListOffsets(
	boundary gateway.Boundary, partitions []gateway.TopicPartition,
) ([]int64, error) {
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
	err = g.call("confirm the end offset", func(ctx context.Context) error {
		end, err = gateway.ConfirmEnd(p, g.sender(ctx))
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
	if len(partitions) == 0 {
		return nil, nil
	}
	request := kmsg.NewPtrListOffsetsRequest()
	request.TimeoutMillis = 1000 // only remote storage needs it; short, as kgo adds it to its timeout
	request.IsolationLevel = isolation
	for topic, indexes := range partitionsByTopic(partitions) {
		t := kmsg.ListOffsetsRequestTopic{Topic: topic}
		for _, index := range indexes {
			p := kmsg.NewListOffsetsRequestTopicPartition()
			p.Partition, p.Timestamp = index, timestamp
			t.Partitions = append(t.Partitions, p)
		}
		request.Topics = append(request.Topics, t)
	}
	found := map[gateway.TopicPartition]int64{}
	err := g.call("list offsets", func(ctx context.Context) (err error) {
		for _, shard := range g.admin.RequestSharded(ctx, request) {
			if shard.Err != nil {
				t := shard.Req.(*kmsg.ListOffsetsRequest).Topics[0]
				return partitionError{at(t.Topic, t.Partitions[0].Partition), shard.Err}
			}
			for _, t := range shard.Resp.(*kmsg.ListOffsetsResponse).Topics {
				for _, p := range t.Partitions {
					err = cmp.Or(err, partitionCode(t.Topic, p.Partition, p.ErrorCode))
					found[at(t.Topic, p.Partition)] = p.Offset
				}
			}
		}
		return err
	})
	return inOrder(partitions, found, err)
}

// EpochEnd implements gateway.Admin.
func (g *Gateway) EpochEnd(p gateway.TopicPartition, leaderEpoch int32) (int64, error) {
	request := kmsg.NewPtrOffsetForLeaderEpochRequest()
	request.ReplicaID = -1
	request.Topics = []kmsg.OffsetForLeaderEpochRequestTopic{{Topic: p.Topic,
		Partitions: []kmsg.OffsetForLeaderEpochRequestTopicPartition{
			{Partition: p.Partition, CurrentLeaderEpoch: -1, LeaderEpoch: leaderEpoch}}}}
	end := int64(gateway.NoOffset)
	err := g.call("find the end of a leader epoch", func(ctx context.Context) error {
		response, err := request.RequestWith(ctx, g.admin)
		if err != nil {
			return partitionError{p, err}
		}
		for _, t := range response.Topics {
			for _, result := range t.Partitions {
				end = result.EndOffset
				err = partitionCode(p.Topic, p.Partition, result.ErrorCode)
			}
		}
		return err
	})
	return end, err
}

// DeleteRecords implements gateway.Admin. It does not retry and waits only briefly for followers:
// deleting is never urgent, and the caller has records to process.
func (g *Gateway) DeleteRecords(before []gateway.Offset) error {
	if len(before) == 0 {
		return nil
	}
	request := &kmsg.DeleteRecordsRequest{TimeoutMillis: 1000}
	for topic, offsets := range offsetsByTopic(before) {
		t := kmsg.DeleteRecordsRequestTopic{Topic: topic}
		for _, o := range offsets {
			t.Partitions = append(t.Partitions,
				kmsg.DeleteRecordsRequestTopicPartition{Partition: o.Partition, Offset: o.Offset})
		}
		request.Topics = append(request.Topics, t)
	}
	ctx, cancel := context.WithTimeout(g.ctx, g.callTimeout/4)
	defer cancel()
	response, err := request.RequestWith(ctx, g.admin)
	if err == nil {
		for _, t := range response.Topics {
			for _, p := range t.Partitions {
				err = cmp.Or(err, partitionCode(t.Topic, p.Partition, p.ErrorCode))
			}
		}
	}
	return g.wrap("delete records", classify(err))
}

// FetchOffsets implements gateway.Admin.
func (g *Gateway) FetchOffsets(
	group string, partitions []gateway.TopicPartition,
) ([]gateway.Offset, error) {
	return g.fetchOffsets(group, partitions, true)
}

// PeekOffsets implements gateway.Admin.
func (g *Gateway) PeekOffsets(group string, partitions []gateway.TopicPartition) (
	[]gateway.Offset, error) {
	return g.fetchOffsets(group, partitions, false)
}

func (g *Gateway) fetchOffsets(group string, partitions []gateway.TopicPartition, stable bool) (
	[]gateway.Offset, error) {
	if len(partitions) == 0 {
		return nil, nil
	}
	found := map[gateway.TopicPartition]gateway.Offset{}
	err := g.call("fetch offsets of group "+group, func(ctx context.Context) error {
		request := &kmsg.OffsetFetchRequest{Group: group, RequireStable: stable}
		for topic, indexes := range partitionsByTopic(partitions) {
			request.Topics = append(request.Topics,
				kmsg.OffsetFetchRequestTopic{Topic: topic, Partitions: indexes})
		}
		response, err := request.RequestWith(ctx, g.admin)
		if err != nil {
			return err
		}
		err = gateway.CodeError(response.ErrorCode)
		for _, t := range response.Topics {
			for _, p := range t.Partitions {
				err = cmp.Or(err, partitionCode(t.Topic, p.Partition, p.ErrorCode))
				key := at(t.Topic, p.Partition)
				found[key] = gateway.Offset{
					TopicPartition: key, Offset: p.Offset, Metadata: text(p.Metadata)}
			}
		}
		return err
	})
	return inOrder(partitions, found, err)
}

// inOrder returns the results of a call in the order of its arguments, unless it failed.
func inOrder[K comparable, V any](keys []K, found map[K]V, err error) ([]V, error) {
	if err != nil {
		return nil, err
	}
	values := make([]V, len(keys))
	for i, key := range keys {
		var ok bool
		if values[i], ok = found[key]; !ok {
			return nil, fmt.Errorf("the broker's response omits %v", key)
		}
	}
	return values, nil
}

// partitionsByTopic groups partitions by topic and removes duplicates, which brokers reject.
func partitionsByTopic(partitions []gateway.TopicPartition) map[string][]int32 {
	topics, seen := map[string][]int32{}, map[gateway.TopicPartition]bool{}
	for _, p := range partitions {
		if !seen[p] {
			topics[p.Topic], seen[p] = append(topics[p.Topic], p.Partition), true
		}
	}
	return topics
}

func offsetsByTopic(offsets []gateway.Offset) map[string][]gateway.Offset {
	topics := map[string][]gateway.Offset{}
	for _, o := range offsets {
		topics[o.Topic] = append(topics[o.Topic], o)
	}
	return topics
}

// text converts a nullable protocol string to a Go string, with "" for null. The function nullable
// does the reverse.
func text(s *string) string {
	if s == nil {
		return ""
	}
	return *s
}

func nullable(s string) *string {
	if s == "" {
		return nil
	}
	return &s
}
