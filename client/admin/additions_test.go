package admin

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/protocol/healing"
)

func TestOnlyHealingOfAFullISRIsNotUnderReplication(t *testing.T) {
	moves := []healing.Move{{Topic: "a", From: []kafka.BrokerID{1, 2}, To: []kafka.BrokerID{1, 3}}}
	for name, c := range map[string]struct {
		status        healing.Status
		isr, laterISR []int32
		want          int
	}{
		"by an operator":  {healing.Status{}, []int32{1, 2}, nil, 1},
		"by the healer":   {healing.Status{Running: moves}, []int32{1, 2}, nil, 0},
		"replacement":     {healing.Status{Running: moves}, []int32{1}, nil, 1},
		"just completed":  {healing.Status{Recent: moves}, []int32{1, 2}, []int32{1, 3}, 0},
		"an earlier move": {healing.Status{Recent: moves}, []int32{1, 2}, []int32{1, 2}, 1},
	} {
		h := HealthOf(&kadm.Metadata{Topics: kadm.TopicDetails{"a": {Partitions: kadm.PartitionDetails{
			0: {Topic: "a", Leader: 1, Replicas: []int32{1, 3, 2}, ISR: c.isr}}}}})
		h.Healing = &c.status
		later := &kmsg.MetadataResponse{Topics: []kmsg.MetadataResponseTopic{{Topic: new("a"),
			Partitions: []kmsg.MetadataResponseTopicPartition{{ISR: c.laterISR}}}}}
		h.Discount(h.healingAdditions(t.Context(), fixedResponse{later}))
		if len(h.UnderReplicated) != c.want || h.Brokers[3].OutOfSync != c.want {
			t.Errorf("%s: under-replicated %v, broker %+v", name, h.UnderReplicated, h.Brokers[3])
		}
	}
}

// movingCluster has metadata in which a-0 moves from broker 1 to broker 2. The reassignment starts
// just before the metadata is read, or else ends just after that.
type movingCluster struct{ starts, wasRead bool }

func (c *movingCluster) Request(_ context.Context, q kmsg.Request) (kmsg.Response, error) {
	response := q.ResponseKind()
	switch r := response.(type) {
	case *kmsg.MetadataResponse:
		c.wasRead = true
		r.Brokers = []kmsg.MetadataResponseBroker{
			{NodeID: 1, Rack: new("east")}, {NodeID: 2, Rack: new("east")}, {NodeID: 3, Rack: new("west")}}
		r.Topics = []kmsg.MetadataResponseTopic{{Topic: new("a"),
			Partitions: []kmsg.MetadataResponseTopicPartition{
				{Leader: 1, Replicas: []int32{2, 1}, ISR: []int32{1}}}}}
	case *kmsg.ListPartitionReassignmentsResponse:
		if c.wasRead == c.starts {
			r.Topics = []kmsg.ListPartitionReassignmentsResponseTopic{{Topic: "a",
				Partitions: []kmsg.ListPartitionReassignmentsResponseTopicPartition{
					{Replicas: []int32{2, 1}, AddingReplicas: []int32{2}, RemovingReplicas: []int32{1}}}}}
		}
	}
	return response, nil
}

func TestRollbackKeepsTheReplicationFactorOfAMovingPartition(t *testing.T) {
	plan := ReassignmentPlan{{Topic: "a", Replicas: []int32{3}}}
	risks := []string{"the plan replaces the ongoing reassignment of a-0"}
	for _, starts := range []bool{false, true} {
		r, err := plan.Review(t.Context(), &movingCluster{starts: starts})
		if err != nil || len(r.Rollback[0].Replicas) != 1 || !slices.Equal(r.Risks, risks) {
			t.Errorf("starts=%t: got %#v, %v", starts, r, err)
		}
	}
}

func TestMovingPartitionStillCountsAsUnreplicated(t *testing.T) {
	c := &movingCluster{starts: true}
	h, err := ReadHealth(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	h.Discount(ReadAdditions(t.Context(), c, h.Metadata.Topics["a"]))
	if remedy := h.rackWarnings()[0].Remedy; !strings.Contains(remedy, "--replicas 2") {
		t.Errorf("the remedy is %q", remedy)
	}
}
