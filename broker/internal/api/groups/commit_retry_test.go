package groups

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
)

// Unknown partitions are retried and get the new result, whether or not their topic was known.
// Committed partitions are not retried.
func TestOnlyUnknownPartitionsAreRetried(t *testing.T) {
	known, late := [16]byte{1}, [16]byte{2}
	resultOf := func(name string, id [16]byte,
		codes ...kafka.ErrorCode) kmsg.OffsetCommitResponseTopic {
		topic := kmsg.OffsetCommitResponseTopic{Topic: name, TopicID: id}
		for p, code := range codes {
			topic.Partitions = append(topic.Partitions, kmsg.OffsetCommitResponseTopicPartition{
				Partition: int32(p), ErrorCode: int16(code)})
		}
		return topic
	}
	for _, version := range []int16{9, 10} {
		q := kmsg.NewPtrOffsetCommitRequest()
		q.Version = version
		item := func(name string, id [16]byte, partitions int32) {
			topic := kmsg.OffsetCommitRequestTopic{Topic: name}
			if version >= 10 {
				topic.Topic, topic.TopicID = "", id
			}
			for p := range partitions {
				topic.Partitions = append(topic.Partitions,
					kmsg.OffsetCommitRequestTopicPartition{Partition: p})
			}
			q.Topics = append(q.Topics, topic)
		}
		item("known", known, 2)
		item("late", late, 1)
		first := kmsg.NewPtrOffsetCommitResponse()
		// For an unknown topic, the response has only the name or ID from the request.
		unknown := resultOf("late", [16]byte{}, kafka.ErrUnknownTopicOrPartition)
		if version >= 10 {
			unknown = resultOf("", late, kafka.ErrUnknownTopicID)
		}
		first.Topics = append(first.Topics,
			resultOf("known", known, kafka.None, kafka.ErrUnknownTopicOrPartition), unknown)
		again := unknownPartitions(q, first)
		if len(again) != 2 || len(again[0].Partitions) != 1 || again[0].Partitions[0].Partition != 1 ||
			len(again[1].Partitions) != 1 {
			t.Fatalf("version %d: retried %+v", version, again)
		}
		later := kmsg.NewPtrOffsetCommitResponse()
		partition := resultOf("known", known, kafka.None, kafka.None)
		partition.Partitions = partition.Partitions[1:]
		later.Topics = append(later.Topics, partition, resultOf("late", late, kafka.None))
		mergeRetry(version, first, later)
		want := []int16{0, 0, 0}
		var codes []int16
		for _, topic := range first.Topics {
			for _, p := range topic.Partitions {
				codes = append(codes, p.ErrorCode)
			}
		}
		if diff := cmp.Diff(want, codes); diff != "" {
			t.Errorf("version %d: %s", version, diff)
		}
	}
}
