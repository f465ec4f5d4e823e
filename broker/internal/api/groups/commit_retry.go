package groups

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
)

// A client may commit offsets for a new partition before the coordinator's shard has applied its
// metadata. Only such partitions are retried. Repeating the other commits would be unsafe: the
// member may have been removed since, or another member may have committed later offsets.

// partitionKey identifies a partition by topic name or ID, depending on the request version. The
// other field stays empty, because a response includes it only if the topic exists.
type partitionKey struct {
	name      string
	id        [16]byte
	partition int32
}

func partitionKeyOf(version int16, name string, id [16]byte, partition int32) partitionKey {
	if version >= 10 {
		return partitionKey{id: id, partition: partition}
	}
	return partitionKey{name: name, partition: partition}
}

// isUnknown reports whether code means an unknown topic or partition. Clients do not retry it.
func isUnknown(code int16) bool {
	return kafka.ErrorCode(code) == kafka.ErrUnknownTopicOrPartition ||
		kafka.ErrorCode(code) == kafka.ErrUnknownTopicID
}

// codesOf returns the error code of each partition in a response.
func codesOf(version int16, result *kmsg.OffsetCommitResponse) map[partitionKey]int16 {
	codes := map[partitionKey]int16{}
	for i := range result.Topics {
		t := &result.Topics[i]
		for _, p := range t.Partitions {
			codes[partitionKeyOf(version, t.Topic, t.TopicID, p.Partition)] = p.ErrorCode
		}
	}
	return codes
}

// unknownPartitions returns the parts of a commit that were rejected as unknown.
func unknownPartitions(q *kmsg.OffsetCommitRequest,
	result *kmsg.OffsetCommitResponse) (unknown []kmsg.OffsetCommitRequestTopic) {
	codes := codesOf(q.Version, result)
	for _, t := range q.Topics {
		var left []kmsg.OffsetCommitRequestTopicPartition
		for _, p := range t.Partitions {
			if isUnknown(codes[partitionKeyOf(q.Version, t.Topic, t.TopicID, p.Partition)]) {
				left = append(left, p)
			}
		}
		if t.Partitions = left; len(left) > 0 {
			unknown = append(unknown, t)
		}
	}
	return unknown
}

// mergeRetry copies the results of a retry into the original response.
func mergeRetry(version int16, result, retry *kmsg.OffsetCommitResponse) {
	codes := codesOf(version, retry)
	for i := range result.Topics {
		t := &result.Topics[i]
		for j := range t.Partitions {
			p := &t.Partitions[j]
			if code, sent := codes[partitionKeyOf(version, t.Topic, t.TopicID, p.Partition)]; sent {
				p.ErrorCode = code
			}
		}
	}
}
