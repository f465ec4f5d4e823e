package trace

import (
	"testing"

	"odradek/core/kafka"
)

func TestPartitionsRecordOnlyChangesUpToTheLimit(t *testing.T) {
	var p Partitions
	var id kafka.TopicPartition
	p.Assign(0, id, "a", Assignment{PartitionEpoch: 2})
	p.Assign(0, id, "a", Assignment{PartitionEpoch: 1}) // from a lagging broker
	for i := 1; i < partitionEntriesMax+10; i++ {
		for range 2 {
			p.Observe(kafka.Instant(i), id, 1, ReplicaPosition{LogEndOffset: kafka.Offset(i)},
				func() []EpochStart { return nil })
		}
	}
	samples := len(p.Histories[0].Samples)
	if samples != partitionEntriesMax || !p.Full || p.FullAt != partitionEntriesMax {
		t.Errorf("%d samples; full: %v at %d", samples, p.Full, p.FullAt)
	}
}

func TestOnlyNewerMetadataDeletesAPartition(t *testing.T) {
	var p Partitions
	p.DeleteMissing(0, 10, nil)
	p.Assign(0, kafka.TopicPartition{}, "a", Assignment{})
	for _, offset := range []kafka.Offset{kafka.NoOffset, 9, 11} {
		p.DeleteMissing(0, offset, func(kafka.TopicPartition) bool { return false })
		if deleted := p.Histories[0].assignment.Deleted; deleted != (offset > 10) {
			t.Errorf("deleted at metadata offset %d: %v", offset, deleted)
		}
	}
}
