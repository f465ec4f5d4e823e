package cluster

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/broker/quorum"
	"odradek/core/kafka"
)

func TestLossMarksISRUnverifiedAfterFork(t *testing.T) {
	forked := int32(quorum.ForkEpoch(0, 0))
	l := lossOf(&kadm.Metadata{Topics: kadm.TopicDetails{"orders": {Partitions: kadm.PartitionDetails{
		0: {Partition: 0, Replicas: []int32{1, 2}, ISR: []int32{1, 2}, LeaderEpoch: 7},
		1: {Partition: 1, Replicas: []int32{1, 2}, ISR: []int32{1, 2}, LeaderEpoch: forked},
		2: {Partition: 2, Replicas: []int32{1, 2}, ISR: []int32{2}, LeaderEpoch: forked},
		3: {Partition: 3, Replicas: []int32{2}, ISR: []int32{2}, LeaderEpoch: forked},
	}}}}, []kafka.BrokerID{2})
	if got := [4]int{l.intact, l.unverified, l.stale, l.lost}; got != [4]int{2, 1, 1, 1} {
		t.Errorf("intact, unverified, stale and lost: %v", got)
	}
}
