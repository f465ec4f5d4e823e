package main

import (
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
)

// Brokers 1 and 2 are up, 3 and 4 are dead.
func TestPlansWithDeadBrokers(t *testing.T) {
	partitions := kadm.PartitionDetails{}
	for i, replicas := range [][]int32{{1, 3}, {1, 2, 3}, {3}, {1, 4}, {1, 2, 3}} {
		p := kadm.PartitionDetail{Topic: "a", Partition: int32(i), Leader: 1, Replicas: replicas}
		if replicas[0] != 1 {
			p.Leader = -1
		}
		partitions[p.Partition] = p
	}
	layout := &clusterLayout{
		metadata: kadm.Metadata{Brokers: kadm.BrokerDetails{{NodeID: 1}, {NodeID: 2}},
			Topics: kadm.TopicDetails{"a": {Topic: "a", Partitions: partitions}}},
		reassigning: kadm.ListPartitionReassignmentsResponses{"a": {4: {RemovingReplicas: []int32{3}}}}}
	for leaves, want := range map[kafka.BrokerID]string{3: "014", kafka.NoBroker: "0134"} {
		var said strings.Builder
		o := &clusterMove{connection: &connection{console: &console{err: &said}}, leaves: leaves,
			execute: true}
		plan, err := o.plan(layout)
		moved := ""
		for _, m := range plan.moves {
			moved += fmt.Sprint(m.Number)
		}
		if err != nil || moved != want {
			t.Errorf("without %d partitions %s move, want %s: %v", leaves, moved, want, err)
		}
		expectText(t, fmt.Sprint(plan.incomplete()), "1 partition without a leader: a-2")
		expectText(t, fmt.Sprint(o.checkReplication(&plan)), "1 partition: a-1 (3 to 2)")
		if o.allowFewer = true; o.checkReplication(&plan) != nil {
			t.Error("--allow-fewer-replicas is ignored")
		}
		expectText(t, said.String(), "warning")
	}
}

func TestHealthDoesNotTrustStaleMetadata(t *testing.T) {
	hung := silentListener(t).Addr().(*net.TCPAddr)
	client, err := kgo.NewClient(kgo.SeedBrokers(hung.String()))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	h := healthOf(&kadm.Metadata{
		Brokers: kadm.BrokerDetails{{NodeID: 1, Host: "127.0.0.1", Port: int32(hung.Port)}}})
	h.probe(t.Context(), client, 20*time.Millisecond)
	*h.broker(2) = brokerHealth{at: &kadm.BrokerDetail{}, diskFull: true}
	var out strings.Builder
	expectText(t, fmt.Sprint(h.print(&console{out: &out}, true)), "quorum has no leader",
		"broker 1 is unreachable", "disk of broker 2 is full")
	expectText(t, out.String(), `"id":1,"up":false`, `"diskFull":true,"quorum":false,"healthy":false`)
}
