package cluster

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/controller/quorum"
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

// Brokers exit after a fork if their metadata is ahead, and may have the only complete logs.
func TestRecoveryWithoutASurvivorNeedsConfirmation(t *testing.T) {
	waiting := kadm.PartitionDetail{Replicas: []int32{1, 2, 3},
		LeaderEpoch: int32(quorum.ForkEpoch(0, 0))}
	metadata := &kadm.Metadata{Brokers: kadm.BrokerDetails{{NodeID: 1}},
		Topics: kadm.TopicDetails{"orders": {Partitions: kadm.PartitionDetails{0: waiting, 1: waiting}}}}
	risks := func(lost ...kafka.BrokerID) []string {
		return lossOf(metadata, lost).change(nil, nil, nil, false).Risks
	}
	if got := risks(3); len(got) != 1 || !strings.HasPrefix(got[0], "broker 2 is down") {
		t.Errorf("with broker 2 down, the risks are %q", got)
	}
	if got := risks(2, 3); len(got) != 0 {
		t.Errorf("with broker 2 lost, the risks are %q", got)
	}
}

// A node that runs without one of its disks keeps what it serves, and a partition starts empty only
// if all its replicas are named and one of their nodes is running.
func TestOnlyLostPartitionsOfRunningNodesStartEmpty(t *testing.T) {
	offline := func(partition int32, replicas ...int32) kadm.PartitionDetail {
		return kadm.PartitionDetail{Topic: "orders", Partition: partition, Leader: -1,
			Replicas: replicas, ISR: replicas[:1], OfflineReplicas: replicas}
	}
	l := lossOf(&kadm.Metadata{Brokers: kadm.BrokerDetails{{NodeID: 1}},
		Topics: kadm.TopicDetails{"orders": {Partitions: kadm.PartitionDetails{
			0: {Topic: "orders", Leader: 1, Replicas: []int32{1}, ISR: []int32{1}},
			1: offline(1, 1),
			2: offline(2, 2),
			3: offline(3, 1, 3),
		}}}}, []kafka.BrokerID{1, 2})
	if l.intact != 1 || len(l.elect) > 0 || len(l.empty["orders"]) != 1 ||
		!l.empty.Lookup("orders", 1) {
		t.Errorf("%d intact, elects %v, starts %v empty", l.intact, l.elect, l.empty)
	}
}
