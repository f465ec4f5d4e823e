package offset

import (
	"odradek/core/coordinator/group/record"
	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Fetches returns the groups of an OffsetFetch. Before version 8 there is exactly one.
func Fetches(q *kmsg.OffsetFetchRequest) []kmsg.OffsetFetchRequestGroup {
	if q.Version >= 8 {
		return q.Groups
	}
	group := kmsg.NewOffsetFetchRequestGroup()
	group.Group = q.Group
	if q.Topics != nil {
		group.Topics = []kmsg.OffsetFetchRequestGroupTopic{}
	}
	for i := range q.Topics {
		topic := kmsg.NewOffsetFetchRequestGroupTopic()
		topic.Topic, topic.Partitions = q.Topics[i].Topic, q.Topics[i].Partitions
		group.Topics = append(group.Topics, topic)
	}
	return []kmsg.OffsetFetchRequestGroup{group}
}

// FetchResponse builds an OffsetFetch response from the per-group results.
func FetchResponse(version int16,
	groups []kmsg.OffsetFetchResponseGroup) *kmsg.OffsetFetchResponse {
	response := kmsg.NewPtrOffsetFetchResponse()
	response.Version = version
	if version >= 8 {
		response.Groups = groups
		return response
	}
	for i := range groups {
		response.ErrorCode = groups[i].ErrorCode
		for _, t := range groups[i].Topics {
			topic := kmsg.NewOffsetFetchResponseTopic()
			topic.Topic = t.Topic
			for _, p := range t.Partitions {
				topic.Partitions = append(topic.Partitions, kmsg.OffsetFetchResponseTopicPartition(p))
			}
			response.Topics = append(response.Topics, topic)
		}
	}
	return response
}

// RejectFetch returns one group's error result. Before version 2 the response has no top-level
// error code, so each requested partition carries the error.
func RejectFetch(version int16, q *kmsg.OffsetFetchRequestGroup,
	code kafka.ErrorCode) kmsg.OffsetFetchResponseGroup {
	response := kmsg.NewOffsetFetchResponseGroup()
	response.Group, response.ErrorCode = q.Group, int16(code)
	if version >= 2 {
		return response
	}
	for i := range q.Topics {
		response.Topics = append(response.Topics, topicError(&q.Topics[i], code))
	}
	return response
}

func topicError(q *kmsg.OffsetFetchRequestGroupTopic,
	code kafka.ErrorCode) kmsg.OffsetFetchResponseGroupTopic {
	response := kmsg.NewOffsetFetchResponseGroupTopic()
	response.Topic, response.TopicID = q.Topic, q.TopicID
	for _, partition := range q.Partitions {
		none := fetched(kafka.Partition(partition), nil)
		none.ErrorCode = int16(code)
		response.Partitions = append(response.Partitions, none)
	}
	return response
}

// Fetch returns a group's committed offsets for the requested partitions, or for all if no topics
// are given. An unknown group has no offsets, which is not an error. With stable, a partition with
// a pending transactional commit gets UNSTABLE_OFFSET_COMMIT.
func (s *Store) Fetch(topics Topics, version int16, q *kmsg.OffsetFetchRequestGroup,
	stable bool) kmsg.OffsetFetchResponseGroup {
	response := kmsg.NewOffsetFetchResponseGroup()
	response.Group = q.Group
	if q.Topics == nil {
		response.Topics = s.fetchAll(topics, version, q.Group, stable)
		return response
	}
	var unknown []kmsg.OffsetFetchResponseGroupTopic
	sent := map[Key]bool{} // partitions whose metadata is already in the response
	for i := range q.Topics {
		t := &q.Topics[i]
		s.Pace.Work(1 + len(t.Partitions))
		name := t.Topic
		if version >= 10 {
			var known bool
			if name, known = topics.TopicName(t.TopicID); !known {
				unknown = append(unknown, topicError(t, kafka.ErrUnknownTopicID))
				continue
			}
		}
		topic := kmsg.NewOffsetFetchResponseGroupTopic()
		topic.Topic, topic.TopicID = name, t.TopicID
		currentID, _ := topics.TopicID(name)
		for _, partition := range t.Partitions {
			p := kafka.Partition(partition)
			if stable && s.Unstable(q.Group, Key{name, p}) {
				topic.Partitions = append(topic.Partitions, unstable(p))
				continue
			}
			value := s.Get(q.Group, Key{name, p})
			if value != nil && isStale(topics, name, value.TopicID, currentID) {
				value = nil
			}
			if value != nil && value.Metadata != "" {
				if sent[Key{name, p}] {
					continue // the partition was requested twice: do not repeat kilobytes of metadata
				}
				sent[Key{name, p}] = true
			}
			topic.Partitions = append(topic.Partitions, fetched(p, value))
		}
		response.Topics = append(response.Topics, topic)
	}
	response.Topics = append(response.Topics, unknown...)
	return response
}

// fetchAll returns all offsets of a group. Version 10 omits topics whose ID is unknown.
func (s *Store) fetchAll(topics Topics, version int16, group string,
	stable bool) []kmsg.OffsetFetchResponseGroupTopic {
	var response []kmsg.OffsetFetchResponseGroupTopic
	last := ""
	var currentID kafka.TopicID
	for key, value := range s.Of(group) {
		s.Pace.Work(1)
		if last != key.Topic {
			last = key.Topic
			currentID, _ = topics.TopicID(last)
		}
		if isStale(topics, key.Topic, value.TopicID, currentID) {
			continue
		}
		if len(response) == 0 || response[len(response)-1].Topic != key.Topic {
			topic := kmsg.NewOffsetFetchResponseGroupTopic()
			topic.Topic = key.Topic
			if version >= 10 {
				topic.TopicID = currentID
			}
			response = append(response, topic)
		}
		topic := &response[len(response)-1]
		result := fetched(key.Partition, value)
		if stable && s.Unstable(group, key) {
			result = unstable(key.Partition)
		}
		topic.Partitions = append(topic.Partitions, result)
	}
	if version < 10 {
		return response
	}
	known := response[:0]
	for _, topic := range response {
		if !kafka.TopicID(topic.TopicID).IsZero() {
			known = append(known, topic)
		}
	}
	return known
}

// unstable returns the result for a partition with a pending transactional commit.
func unstable(partition kafka.Partition) kmsg.OffsetFetchResponseGroupTopicPartition {
	response := fetched(partition, nil)
	response.ErrorCode = int16(kafka.ErrUnstableOffsetCommit)
	return response
}

// fetched returns the result for an offset. A nil value means no committed offset.
func fetched(partition kafka.Partition,
	value *record.OffsetCommitValue) kmsg.OffsetFetchResponseGroupTopicPartition {
	response := kmsg.NewOffsetFetchResponseGroupTopicPartition()
	response.Partition, response.Offset = int32(partition), int64(kafka.NoOffset)
	response.LeaderEpoch = int32(kafka.NoLeaderEpoch)
	metadata := ""
	if value != nil {
		response.Offset, response.LeaderEpoch = int64(value.Offset), int32(value.LeaderEpoch)
		metadata = value.Metadata
	}
	response.Metadata = &metadata
	return response
}
