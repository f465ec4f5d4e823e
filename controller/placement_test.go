package controller_test

import (
	"fmt"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/record"
	"odradek/core/protocol/healing/healingconfig"
)

// nearlyFullBroker is a View.Sizes.
type nearlyFullBroker kafka.BrokerID

func (b nearlyFullBroker) Of(id kafka.BrokerID) (int64, bool) { return 0, id == kafka.BrokerID(b) }

func newFourBrokers(t *testing.T, settings ...config.Entry) *node {
	n := newNode(t, settings...)
	for id := kafka.BrokerID(2); id <= 4; id++ {
		registration := controller.Registration{BrokerID: id, LogDir: record.UUID{9}}
		n.apply(t, controller.RegisterBroker(n.view, registration, n.next, &n.random))
	}
	n.unfence(t, 4)
	return n
}

func (n *node) placeTopic(t *testing.T, name string, partitions int32, factor int16) {
	request := kmsg.NewPtrCreateTopicsRequest()
	request.Topics = []kmsg.CreateTopicsRequestTopic{
		{Topic: name, NumPartitions: partitions, ReplicationFactor: factor}}
	records, _ := controller.CreateTopics(n.view, client(), request)
	n.apply(t, records)
}

func (n *node) replicasPerBroker(topic string) (counts [4]int) {
	for _, p := range n.view.Image.Topic(topic).Partitions() {
		for _, id := range p.Replicas {
			counts[id-1]++
		}
	}
	return counts
}

func TestPlacementAvoidsExcludedAndNearlyFullBrokers(t *testing.T) {
	n := newFourBrokers(t, config.Entry{Name: healingconfig.ExcludedBrokers, Value: "2"})
	n.view.Sizes = nearlyFullBroker(3)
	for i, want := range [][4]int{{3, 0, 0, 3}, {6, 0, 0, 6}, {6, 0, 6, 6}, {6, 6, 6, 6}} {
		name := fmt.Sprint("factor-", i+1)
		n.placeTopic(t, name, 6, int16(i+1))
		if got := n.replicasPerBroker(name); got != want {
			t.Errorf("%s: the brokers have %v replicas, want %v", name, got, want)
		}
	}
}

func TestAddedPartitionsEvenOutTheirTopic(t *testing.T) {
	n := newFourBrokers(t)
	n.view.Sizes = nearlyFullBroker(4)
	n.placeTopic(t, "orders", 9, 1)
	n.view.Sizes = nearlyFullBroker(1)
	n.placeTopic(t, "clicks", 30, 1)
	n.view.Sizes = nil
	request := kmsg.NewPtrCreatePartitionsRequest()
	request.Topics = []kmsg.CreatePartitionsRequestTopic{{Topic: "orders", Count: 12}}
	records, _ := controller.CreatePartitions(n.view, client(), request)
	n.apply(t, records)
	if got := n.replicasPerBroker("orders"); got != [4]int{3, 3, 3, 3} {
		t.Errorf("the brokers have %v replicas", got)
	}
}

func TestSeparateRequestsEvenOutLeadersAndHeirs(t *testing.T) {
	n := newFourBrokers(t)
	pairs := map[[2]kafka.BrokerID]bool{}
	for i := range 12 {
		name := fmt.Sprint("topic-", i)
		n.placeTopic(t, name, 1, 4)
		pairs[[2]kafka.BrokerID(n.view.Image.Topic(name).Partition(0).Replicas)] = true
	}
	if len(pairs) != 12 {
		t.Errorf("12 topics have only these leaders and second replicas: %v", pairs)
	}
}
