package cluster

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/cmd/odradek/internal/cli/clitest"
	"odradek/cmd/odradek/internal/cli/connection"
	"odradek/cmd/odradek/internal/cli/console"
	"odradek/cmd/odradek/internal/cli/safety"
	"odradek/controller/balance"
	"odradek/core/kafka"
	"odradek/internal/admin"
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
		reassigning: map[string]admin.Reassignment{
			"a-4": {Placement: admin.Placement{Replicas: []int32{1, 2, 3}},
				Removing: []int32{3}}}}
	for drained, want := range map[kafka.BrokerID]string{3: "014", kafka.NoBroker: "0134"} {
		var stderr strings.Builder
		o := &reassignOptions{Connector: &connection.Connector{Console: &console.Console{Err: &stderr}},
			drained: drained,
			guard:   &safety.Guard{}}
		plan, err := o.plan(layout)
		moved := ""
		for _, m := range plan.moves {
			moved += fmt.Sprint(m.Number)
		}
		if err != nil || moved != want {
			t.Errorf("draining %d moves partitions %s, want %s: %v", drained, moved, want, err)
		}
		clitest.ExpectText(t, fmt.Sprint(plan.incomplete()), "1 partition without a leader: a-2")
		clitest.ExpectText(t, fmt.Sprint(o.checkReplication(&plan)), "1 partition: a-1 (3 to 2)")
		if o.allowFewer = true; o.checkReplication(&plan) != nil {
			t.Error("--allow-fewer-replicas is ignored")
		}
		clitest.ExpectText(t, stderr.String(), "warning")
	}
}

// The broker's metadata does not show yet that a replica is moving from broker 2 to broker 3.
func TestPlanKeepsTheReplicationFactorWithStaleMetadata(t *testing.T) {
	layout := &clusterLayout{
		metadata: kadm.Metadata{Brokers: kadm.BrokerDetails{{NodeID: 1}, {NodeID: 2}, {NodeID: 3}},
			Topics: kadm.TopicDetails{"a": {Topic: "a",
				Partitions: kadm.PartitionDetails{0: {Topic: "a", Leader: 1, Replicas: []int32{1, 2}}}}}},
		reassigning: map[string]admin.Reassignment{
			"a-0": {Placement: admin.Placement{Replicas: []int32{1, 3, 2}},
				Adding: []int32{3}, Removing: []int32{2}}}}
	for drained, want := range map[kafka.BrokerID]string{2: "[1 3]", 3: "[1 2]"} {
		plan, err := (&reassignOptions{drained: drained}).plan(layout)
		if err != nil || len(plan.moves) != 1 || fmt.Sprint(plan.moves[0].To) != want {
			t.Errorf("draining %d: got %+v, %v, want a move to %s", drained, plan.moves, err, want)
		}
	}
}

func TestOutdatedPlan(t *testing.T) {
	state := func(topicID byte, running, replica int32) *kadm.Metadata {
		return &kadm.Metadata{Brokers: kadm.BrokerDetails{{NodeID: running}},
			Topics: kadm.TopicDetails{"a": {ID: kadm.TopicID{topicID},
				Partitions: kadm.PartitionDetails{0: {Replicas: []int32{replica}}}}}}
	}
	plan := movePlan{moves: []balance.Move{
		{Partition: balance.Partition{Topic: "a"}, To: []kafka.BrokerID{2}}}}
	for now, want := range map[*kadm.Metadata]bool{state(1, 2, 1): false, state(1, 2, 2): false,
		state(9, 2, 1): true, state(1, 1, 1): true, state(1, 2, 3): true} {
		if got := plan.outdated(state(1, 2, 1), now); got != want {
			t.Errorf("%+v: got %t", now, got)
		}
	}
}

func TestResumedDrainShowsRemainingBytes(t *testing.T) {
	layout := &clusterLayout{sizes: replicaSizes{"a-0": {local: map[int32]int64{1: 900, 2: 200}}},
		metadata: kadm.Metadata{Brokers: kadm.BrokerDetails{{NodeID: 1}, {NodeID: 2}},
			Topics: kadm.TopicDetails{"a": {Topic: "a",
				Partitions: kadm.PartitionDetails{0: {Topic: "a", Leader: 1, Replicas: []int32{2, 1}}}}}},
		reassigning: map[string]admin.Reassignment{
			"a-0": {Placement: admin.Placement{Replicas: []int32{2, 1}},
				Adding: []int32{2}, Removing: []int32{1}}}}
	var out strings.Builder
	c := &console.Console{Out: &out, Err: &out, ErrTerminal: true, Now: time.Now}
	o := &reassignOptions{Connector: &connection.Connector{Console: c}, drained: 1, asJSON: new(false)}
	plan, err := o.plan(layout)
	if err != nil || plan.resumed != 1 || o.show(plan.moves, layout.sizes) != nil {
		t.Fatal(plan, err)
	}
	(&reassignment{reassignOptions: o, moves: plan.moves,
		sizes: layout.sizes}).report(console.NewStatus(c), 1)
	clitest.ExpectText(t, out.String(), "a\t0\t1\t2\t700",
		"0 of 1 partitions have moved, 700 B to copy")
}

// Broker 2 is cordoned, so no reassignment may name it.
func TestPlansWithACordonedBroker(t *testing.T) {
	partitions := kadm.PartitionDetails{}
	for i, replicas := range [][]int32{{1, 2}, {2}, {1}, {1}} {
		partitions[int32(i)] = kadm.PartitionDetail{Topic: "a", Partition: int32(i), Leader: replicas[0],
			Replicas: replicas}
	}
	layout := &clusterLayout{cordoned: []int32{2}, registered: []int32{1, 2, 3, 4},
		metadata: kadm.Metadata{Topics: kadm.TopicDetails{"a": {Topic: "a", Partitions: partitions}},
			Brokers: kadm.BrokerDetails{{NodeID: 1}, {NodeID: 2}, {NodeID: 3}, {NodeID: 4}}}}
	for drained, want := range map[kafka.BrokerID]string{1: "023", 2: "01", kafka.NoBroker: "2"} {
		plan, err := (&reassignOptions{drained: drained}).plan(layout)
		moved := ""
		for _, m := range plan.moves {
			if moved += fmt.Sprint(m.Number); slices.Contains(m.To, 2) || len(m.To) != len(m.Replicas) {
				t.Errorf("drain %d: %+v", drained, m)
			}
		}
		if err != nil || moved != want {
			t.Errorf("drain %d: moves partitions %s, want %s: %v", drained, moved, want, err)
		}
	}
}
