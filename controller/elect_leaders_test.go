package controller_test

import (
	"strings"
	"testing"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/record"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Broker 1 is live and broker 2 is not. Elections among live brokers are compared with Kafka by the
// electleaders script in jepsen/oracle.
func TestElectsOnlyLiveBrokers(t *testing.T) {
	n := newNode(t)
	n.addTopic(t, "a", 5)
	id := n.view.Image.Topic("a").ID
	elsewhere := record.NewPartitionChange(id, 1)
	elsewhere.Replicas = []kafka.BrokerID{2, 1}
	leaderless := record.NewPartitionChange(id, 2)
	leaderless.Leader = kafka.NoBroker
	lost := record.NewPartitionChange(id, 3)
	lost.Leader, lost.Replicas, lost.ISR = kafka.NoBroker, []kafka.BrokerID{2}, []kafka.BrokerID{2}
	outOfSync := record.NewPartitionChange(id, 4)
	outOfSync.Leader, outOfSync.Replicas = kafka.NoBroker, []kafka.BrokerID{2, 1}
	outOfSync.ISR = []kafka.BrokerID{2}
	n.apply(t, []record.Record{elsewhere, leaderless, lost, outOfSync})
	for _, c := range []struct {
		kind int8
		want map[int32]kafka.ErrorCode
	}{
		{0, map[int32]kafka.ErrorCode{0: kafka.ErrElectionNotNeeded,
			1: kafka.ErrPreferredLeaderNotAvailable, 2: kafka.None,
			3: kafka.ErrPreferredLeaderNotAvailable, 4: kafka.ErrPreferredLeaderNotAvailable}},
		{1, map[int32]kafka.ErrorCode{0: kafka.ErrElectionNotNeeded,
			1: kafka.ErrElectionNotNeeded, 2: kafka.None,
			3: kafka.ErrEligibleLeadersNotAvailable, 4: kafka.None}},
	} {
		q := kmsg.NewPtrElectLeadersRequest()
		q.Version, q.ElectionType, q.TimeoutMillis = 2, c.kind, 1000
		q.Topics = []kmsg.ElectLeadersRequestTopic{{Topic: "a", Partitions: []int32{0, 1, 2, 3, 4}}}
		_, response := controller.ElectLeaders(n.view, client(), q)
		for _, p := range response.Topics[0].Partitions {
			if got := kafka.ErrorCode(p.ErrorCode); got != c.want[p.Partition] {
				t.Errorf("kind %d, partition %d: %v, want %v", c.kind, p.Partition, got,
					c.want[p.Partition])
			}
		}
		q.Topics = nil // all partitions that need an election
		_, response = controller.ElectLeaders(n.view, client(), q)
		for _, p := range response.Topics[0].Partitions {
			if kafka.ErrorCode(p.ErrorCode) == kafka.ErrElectionNotNeeded {
				t.Errorf("kind %d, all partitions: %d is named", c.kind, p.Partition)
			}
		}
	}
}

// A small request must not produce a response that exhausts memory.
func TestElectionMessagesAreLimited(t *testing.T) {
	n := newNode(t)
	q := kmsg.NewPtrElectLeadersRequest()
	q.Version, q.TimeoutMillis = 2, 1000
	name := strings.Repeat("x", 32_000)
	q.Topics = []kmsg.ElectLeadersRequestTopic{{Topic: name, Partitions: make([]int32, 10_000)}}
	_, response := controller.ElectLeaders(n.view, client(), q)
	if size := len(response.AppendTo(nil)); size > 20<<20 {
		t.Errorf("an answer of %d bytes", size)
	}
	for i, p := range response.Topics[0].Partitions {
		if p.ErrorCode != int16(kafka.ErrUnknownTopicOrPartition) ||
			i < 100 && !strings.HasPrefix(*p.ErrorMessage, "No such topic as xxx") {
			t.Fatalf("partition %d: %+v", i, p)
		}
	}
}
