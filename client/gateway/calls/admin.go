package calls

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/gateway"
	"odradek/core/protocol/ancestry"
	"odradek/core/protocol/healing/healingconfig"
	"odradek/core/protocol/statetopic"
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
func (c *Client) CountBrokers() (count int, err error) {
	err = c.Call("list brokers", func(t Transport) error {
		response, err := send[*kmsg.MetadataResponse](t, MetadataRequest(nil))
		if err == nil {
			count = len(response.Brokers)
		}
		return err
	})
	return count, err
}

// DescribeTopics implements gateway.Admin.
func (c *Client) DescribeTopics(names []string) ([]gateway.Topic, error) {
	found := map[string]gateway.Topic{}
	err := c.Call("describe topics", func(t Transport) error {
		response, err := describe(t, MetadataRequest(names))
		if err != nil {
			return err
		}
		for _, t := range response.Topics {
			name := Text(t.Topic)
			found[name] = gateway.Topic{Name: name, ID: t.TopicID, Partitions: int32(len(t.Partitions))}
		}
		return nil
	})
	return inOrder(names, found, err)
}

// DescribeAncestry implements gateway.Admin.
func (c *Client) DescribeAncestry(names []string) (report ancestry.Report, err error) {
	request := MetadataRequest(names)
	ancestry.Request(request)
	err = c.Call("describe topics", func(t Transport) error {
		response, err := describe(t, request)
		if err == nil {
			report, err = ancestry.Read(response, names)
		}
		return err
	})
	return report, err
}

// describe sends a request, and fails if a topic that may exist has an error.
func describe(t Transport, request *kmsg.MetadataRequest) (*kmsg.MetadataResponse, error) {
	response, err := send[*kmsg.MetadataResponse](t, request)
	if err != nil {
		return nil, err
	}
	for _, t := range response.Topics {
		if t.ErrorCode != 0 && t.ErrorCode != kerr.UnknownTopicOrPartition.Code {
			return nil, fmt.Errorf("%s: %w", Text(t.Topic), gateway.CodeError(t.ErrorCode))
		}
	}
	return response, nil
}

// ListTopics implements gateway.Admin.
func (c *Client) ListTopics() (topics []gateway.Topic, err error) {
	err = c.Call("list topics", func(t Transport) error {
		response, err := send[*kmsg.MetadataResponse](t, kmsg.NewPtrMetadataRequest())
		if err != nil {
			return err
		}
		for _, t := range response.Topics {
			if !t.IsInternal {
				topics = append(topics, gateway.Topic{
					Name: Text(t.Topic), ID: t.TopicID, Partitions: int32(len(t.Partitions))})
			}
		}
		return nil
	})
	slices.SortFunc(topics, func(a, b gateway.Topic) int { return cmp.Compare(a.Name, b.Name) })
	return topics, err
}

// CreateTopics implements gateway.Admin.
func (c *Client) CreateTopics(topics []gateway.TopicSpec) error {
	request := kmsg.NewPtrCreateTopicsRequest()
	request.TimeoutMillis = int32(c.Timeout.Milliseconds())
	for _, spec := range topics {
		t := kmsg.CreateTopicsRequestTopic{Topic: spec.Name, NumPartitions: spec.Partitions,
			ReplicationFactor: cmp.Or(spec.ReplicationFactor, -1)}
		for _, config := range spec.Configs {
			t.Configs = append(t.Configs,
				kmsg.CreateTopicsRequestTopicConfig{Name: config.Name, Value: &config.Value})
		}
		statetopic.Mark(&t, spec.State)
		if spec.FollowsCluster {
			healingconfig.MarkDerived(&t)
		}
		request.Topics = append(request.Topics, t)
	}
	return c.Call("create topics", func(t Transport) error {
		response, err := send[*kmsg.CreateTopicsResponse](t, request)
		if err != nil {
			return err
		}
		for _, t := range response.Topics {
			if t.ErrorCode != 0 && t.ErrorCode != kerr.TopicAlreadyExists.Code {
				return fmt.Errorf("%s: %w %s",
					t.Topic, gateway.CodeError(t.ErrorCode), Text(t.ErrorMessage))
			}
		}
		return nil
	})
}

// DeleteTopics implements gateway.Admin.
func (c *Client) DeleteTopics(ids [][16]byte) error {
	if len(ids) == 0 {
		return nil
	}
	request := &kmsg.DeleteTopicsRequest{TimeoutMillis: int32(c.Timeout.Milliseconds())}
	for _, id := range ids {
		request.Topics = append(request.Topics, kmsg.DeleteTopicsRequestTopic{TopicID: id})
	}
	return c.Call("delete topics", func(t Transport) error {
		response, err := send[*kmsg.DeleteTopicsResponse](t, request)
		if err != nil {
			return err
		}
		for _, t := range response.Topics {
			if t.ErrorCode != 0 && t.ErrorCode != kerr.UnknownTopicID.Code {
				return fmt.Errorf("%s: %w %s",
					Text(t.Topic), gateway.CodeError(t.ErrorCode), Text(t.ErrorMessage))
			}
		}
		return nil
	})
}

// CreatePartitions implements gateway.Admin.
func (c *Client) CreatePartitions(topic string, count int32) error {
	request := &kmsg.CreatePartitionsRequest{TimeoutMillis: int32(c.Timeout.Milliseconds()),
		Topics: []kmsg.CreatePartitionsRequestTopic{{Topic: topic, Count: count}}}
	rejections := 0
	return c.Call("add partitions to topic "+topic, func(t Transport) error {
		topics, err := c.DescribeTopics([]string{topic})
		if err != nil || topics[0].Partitions >= count {
			return err
		}
		response, err := send[*kmsg.CreatePartitionsResponse](t, request)
		if err != nil {
			return err
		}
		for _, t := range response.Topics {
			if t.ErrorCode == kerr.InvalidPartitions.Code && rejections < staleRejectionsMax {
				rejections++
				return errors.New(Text(t.ErrorMessage))
			} else if t.ErrorCode != 0 {
				return fmt.Errorf("%w %s", gateway.CodeError(t.ErrorCode), Text(t.ErrorMessage))
			}
		}
		return nil
	})
}

// DescribeConfigs implements gateway.Admin.
func (c *Client) DescribeConfigs(topics []string) ([][]gateway.TopicConfig, error) {
	if len(topics) == 0 {
		return nil, nil
	}
	request := kmsg.NewPtrDescribeConfigsRequest()
	for _, name := range slices.Compact(slices.Sorted(slices.Values(topics))) {
		request.Resources = append(request.Resources, kmsg.DescribeConfigsRequestResource{
			ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: name})
	}
	found := map[string][]gateway.TopicConfig{}
	err := c.Call("describe configs", func(t Transport) error {
		response, err := send[*kmsg.DescribeConfigsResponse](t, request)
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
func (c *Client) CountMembers(group string) (count int, err error) {
	err = c.Call("describe group "+group, func(t Transport) error {
		request := &kmsg.DescribeGroupsRequest{Groups: []string{group}}
		response, err := send[*kmsg.DescribeGroupsResponse](t, request)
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
func (c *Client) ListOffsets(
	boundary gateway.Boundary, partitions []gateway.TopicPartition,
) ([]int64, error) {
	switch boundary {
	case gateway.LogStartOffset:
		return c.listOffsets(earliestTimestamp, readUncommitted, partitions)
	case gateway.LastStableOffset:
		return c.listOffsets(latestTimestamp, readCommitted, partitions)
	}
	return c.listOffsets(latestTimestamp, readUncommitted, partitions)
}

// ConfirmEnd implements gateway.Admin.
func (c *Client) ConfirmEnd(p gateway.TopicPartition) (end gateway.End, err error) {
	err = c.Call("confirm the end offset", func(t Transport) error {
		end, err = gateway.ConfirmEnd(p, t.Send)
		return err
	})
	return end, err
}

// OffsetsAt implements gateway.Admin. It looks up the ends first, so that it skips no record that
// is appended between the two requests.
func (c *Client) OffsetsAt(timestampMillis int64, partitions []gateway.TopicPartition) (
	[]int64, error) {
	ends, err := c.ListOffsets(gateway.LastStableOffset, partitions)
	if err != nil {
		return nil, err
	}
	offsets, err := c.listOffsets(max(timestampMillis, 0), readCommitted, partitions)
	for i, offset := range offsets {
		if offset < 0 {
			offsets[i] = ends[i]
		}
	}
	return offsets, err
}

func (c *Client) listOffsets(
	timestamp int64, isolation int8, partitions []gateway.TopicPartition,
) ([]int64, error) {
	if len(partitions) == 0 {
		return nil, nil
	}
	request := listOffsetsRequest(timestamp, isolation, partitions)
	request.TimeoutMillis = 1000 // only remote storage needs it; short, as kgo adds it to its timeout
	found := map[gateway.TopicPartition]int64{}
	err := c.Call("list offsets", func(t Transport) error {
		response, err := send[*kmsg.ListOffsetsResponse](t, request)
		if err != nil {
			return err
		}
		for _, t := range response.Topics {
			for _, p := range t.Partitions {
				err = cmp.Or(err, partitionCode(t.Topic, p.Partition, p.ErrorCode))
				found[at(t.Topic, p.Partition)] = p.Offset
			}
		}
		return err
	})
	return inOrder(partitions, found, err)
}

// HighWatermarkRequest returns a request for the high watermarks of partitions.
func HighWatermarkRequest(partitions []gateway.TopicPartition) *kmsg.ListOffsetsRequest {
	return listOffsetsRequest(latestTimestamp, readUncommitted, partitions)
}

func listOffsetsRequest(
	timestamp int64, isolation int8, partitions []gateway.TopicPartition,
) *kmsg.ListOffsetsRequest {
	request := kmsg.NewPtrListOffsetsRequest()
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
	return request
}

// EpochEnd implements gateway.Admin.
func (c *Client) EpochEnd(p gateway.TopicPartition, leaderEpoch int32) (int64, error) {
	request := kmsg.NewPtrOffsetForLeaderEpochRequest()
	request.ReplicaID = -1
	request.Topics = []kmsg.OffsetForLeaderEpochRequestTopic{{Topic: p.Topic,
		Partitions: []kmsg.OffsetForLeaderEpochRequestTopicPartition{
			{Partition: p.Partition, CurrentLeaderEpoch: -1, LeaderEpoch: leaderEpoch}}}}
	end := int64(gateway.NoOffset)
	err := c.Call("find the end of a leader epoch", func(t Transport) error {
		response, err := send[*kmsg.OffsetForLeaderEpochResponse](t, request)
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

// ExpiredEnd implements gateway.Admin.
func (c *Client) ExpiredEnd(p gateway.TopicPartition) (end int64, err error) {
	err = c.Call("find the expired tombstones", func(t Transport) error {
		request := gateway.ExpiredEndRequest(p.Topic, p.Partition)
		response, err := send[*kmsg.OffsetForLeaderEpochResponse](t, request)
		if err != nil {
			return partitionError{p, err}
		}
		var code int16
		end, code = gateway.ExpiredEndOf(response)
		return partitionCode(p.Topic, p.Partition, code)
	})
	return end, err
}

// DeleteRecords implements gateway.Admin. It does not retry and waits only briefly for followers:
// deleting is never urgent, and the caller has records to process.
func (c *Client) DeleteRecords(before []gateway.Offset) error {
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
	t, release := c.Transport.WithTimeout(c.Timeout / 4)
	defer release()
	response, err := send[*kmsg.DeleteRecordsResponse](t, request)
	if err == nil {
		for _, t := range response.Topics {
			for _, p := range t.Partitions {
				err = cmp.Or(err, partitionCode(t.Topic, p.Partition, p.ErrorCode))
			}
		}
	}
	return c.Wrap("delete records", gateway.Classify(err))
}

// FetchOffsets implements gateway.Admin.
func (c *Client) FetchOffsets(
	group string, partitions []gateway.TopicPartition,
) ([]gateway.Offset, error) {
	return c.fetchOffsets(group, partitions, true)
}

// PeekOffsets implements gateway.Admin.
func (c *Client) PeekOffsets(group string, partitions []gateway.TopicPartition) (
	[]gateway.Offset, error) {
	return c.fetchOffsets(group, partitions, false)
}

func (c *Client) fetchOffsets(group string, partitions []gateway.TopicPartition, stable bool) (
	[]gateway.Offset, error) {
	if len(partitions) == 0 {
		return nil, nil
	}
	found := map[gateway.TopicPartition]gateway.Offset{}
	err := c.Call("fetch offsets of group "+group, func(t Transport) error {
		request := &kmsg.OffsetFetchRequest{Group: group, RequireStable: stable}
		for topic, indexes := range partitionsByTopic(partitions) {
			request.Topics = append(request.Topics,
				kmsg.OffsetFetchRequestTopic{Topic: topic, Partitions: indexes})
		}
		response, err := send[*kmsg.OffsetFetchResponse](t, request)
		if err != nil {
			return err
		}
		err = gateway.CodeError(response.ErrorCode)
		for _, t := range response.Topics {
			for _, p := range t.Partitions {
				err = cmp.Or(err, partitionCode(t.Topic, p.Partition, p.ErrorCode))
				key := at(t.Topic, p.Partition)
				found[key] = gateway.Offset{
					TopicPartition: key, Offset: p.Offset, Metadata: Text(p.Metadata)}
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
func partitionsByTopic(partitions []gateway.TopicPartition) iter.Seq2[string, []int32] {
	sorted := slices.SortedFunc(slices.Values(partitions), gateway.TopicPartition.Compare)
	return byTopic(slices.Compact(sorted),
		func(p gateway.TopicPartition) (string, int32) { return p.Topic, p.Partition })
}

func offsetsByTopic(offsets []gateway.Offset) iter.Seq2[string, []gateway.Offset] {
	return byTopic(offsets, func(o gateway.Offset) (string, gateway.Offset) { return o.Topic, o })
}

// byTopic groups items by topic, in the order of each topic's first item.
func byTopic[T, V any](items []T, split func(T) (string, V)) iter.Seq2[string, []V] {
	var topics []string
	groups := map[string][]V{}
	for _, item := range items {
		topic, value := split(item)
		if groups[topic] == nil {
			topics = append(topics, topic)
		}
		groups[topic] = append(groups[topic], value)
	}
	return func(yield func(string, []V) bool) {
		for _, topic := range topics {
			if !yield(topic, groups[topic]) {
				return
			}
		}
	}
}

// MetadataRequest returns a request for the named topics, which never creates them.
func MetadataRequest(topics []string) *kmsg.MetadataRequest {
	request := kmsg.NewPtrMetadataRequest()
	request.AllowAutoTopicCreation = false
	request.Topics = make([]kmsg.MetadataRequestTopic, len(topics))
	for i := range topics {
		request.Topics[i].Topic = &topics[i]
	}
	return request
}

// Text converts a nullable protocol string to a Go string, with "" for null.
func Text(s *string) string {
	if s == nil {
		return ""
	}
	return *s
}

// Nullable is the inverse of Text.
func Nullable(s string) *string {
	if s == "" {
		return nil
	}
	return &s
}
