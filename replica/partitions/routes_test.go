package partitions

import (
	"testing"

	"odradek/core/kafka"
)

func TestPartitionsAreSpreadOverShards(t *testing.T) {
	for _, shards := range []int{1, 2, 3, 8} {
		count := make([]int, shards)
		for p := range kafka.Partition(24) {
			count[OwnerOf(kafka.TopicPartition{Topic: kafka.TopicID{12: 200}, Partition: p}, shards)]++
		}
		for shard, n := range count {
			if n != 24/shards {
				t.Errorf("%d shards: shard %d has %d of 24", shards, shard, n)
			}
		}
	}
}
