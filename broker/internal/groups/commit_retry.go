package groups

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
)

// What a commit names and is not there may be there a moment later: the client has heard of it from
// another shard. Only that is sent once more. The rest is written; meanwhile its member may have
// been expelled, or somebody else may have committed more.

// partitionKey names a partition as a request's version does: by the topic's name, or its id. An
// answer has both as soon as the topic is there.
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

// isUnknown reports whether a partition was refused as one that is not there. Clients take that for
// final.
func isUnknown(code int16) bool {
	return kafka.ErrorCode(code) == kafka.ErrUnknownTopicOrPartition ||
		kafka.ErrorCode(code) == kafka.ErrUnknownTopicID
}

// codesOf are the error codes of an answer.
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

// unknownPartitions are the parts of a commit that its answer refuses as not there.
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

// mergeRetry puts into an answer what was said when its unknown parts were sent once more.
func mergeRetry(version int16, result, later *kmsg.OffsetCommitResponse) {
	codes := codesOf(version, later)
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
