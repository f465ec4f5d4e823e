package storage

import (
	"testing"

	"pgregory.net/rapid"

	"odradek/core/kafka"
	_ "odradek/dev/testkit/suite/fixedseed"
)

func TestPlacementFollowsFreeSpace(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		weights := append(rapid.SliceOfN(rapid.Uint64Range(0, 1<<44), 1, 12).Draw(t, "free"), 1)
		topic := kafka.TopicID(rapid.SliceOfN(rapid.Byte(), 16, 16).Draw(t, "topic"))
		count := rapid.Uint64Range(1, 200).Draw(t, "partitions")
		placed, total := make([]uint64, len(weights)), uint64(0)
		for p := range kafka.Partition(count) {
			placed[spread(kafka.TopicPartition{Topic: topic, Partition: p}, weights)]++
		}
		for _, w := range weights {
			total += w
		}
		for i, w := range weights {
			share := count * w / total
			if placed[i] > share+4 || placed[i]+4 < share || placed[i] > w*count {
				t.Fatalf("placed %v", placed)
			}
		}
	})
}
