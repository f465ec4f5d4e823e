package coordination

import (
	"testing"

	"odradek/core/kafka"
)

// The expected partitions come from Java's String.hashCode and Kafka's Utils.abs.
func TestCoordinatorPartitions(t *testing.T) {
	for name, want := range map[string]kafka.Partition{
		"": 0, "g": 3, "orders": 31, "connect-cluster-1": 25, "größe": 7, "\U0001F600": 49,
		"polygenelubricants": 0, // hashes to math.MinInt32
	} {
		if got := coordinatorPartition(name, 50); got != want {
			t.Errorf("group %q is kept in partition %d, want %d", name, got, want)
		}
	}
}
