package server_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/sim"
	"odradek/sim/server"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// newAdminScript starts an idle cluster of three nodes.
func newAdminScript(t *testing.T, settings ...config.Entry) *rig {
	s := newRig(t, sim.Config{Seed: 1})
	s.addNodes(server.Config{Cluster: nodeIDs(1, 2, 3), Shards: 2,
		Settings: config.Sources{Flags: settings}, Boots: smallLimits}, 1, 2, 3)
	s.world.RunFor(5 * time.Second)
	return s
}

func smallLimits(w *env.World) {
	w.Lower = func(name string, lowest, usual int) int {
		if name == "bytes of a part of a snapshot" {
			return lowest
		}
		return usual
	}
}

// roles returns the active controller and the two other nodes.
func (r *rig) roles() (active, a, b *server.Node) {
	i := int(r.nodes[0].Quorum().Leader()) - 1
	return r.nodes[i], r.nodes[(i+1)%3], r.nodes[(i+2)%3]
}

func (r *rig) partition(n *server.Node, topic string) *image.Partition {
	return n.Shards()[0].Metadata().Topic(topic).Partition(0)
}

func TestForwardingOutlivesTheController(t *testing.T) {
	for name, test := range map[string]struct {
		fault func(s *rig, active, other *server.Node)
		want  kafka.ErrorCode
	}{
		"killed before the request is sent": {
			func(s *rig, active, _ *server.Node) { s.kill(active, 5*time.Millisecond) }, kafka.None},
		"hangs with the request": {
			func(_ *rig, active, _ *server.Node) { active.Pause() }, kafka.ErrNotController},
		"majority lost": {func(s *rig, active, other *server.Node) {
			s.kill(active, 0)
			s.kill(other, time.Second)
		}, kafka.ErrRequestTimedOut},
	} {
		t.Run(name, func(t *testing.T) {
			s := newAdminScript(t)
			active, via, other := s.roles()
			s.create(via, "before", 1, 2, 3)
			test.fault(s, active, other)
			if got := s.create(via, "during", int32(via.ID)); got != test.want {
				t.Errorf("CreateTopics: %v, want %v", got, test.want)
			}
			list := s.call(via, &kmsg.ListPartitionReassignmentsRequest{})
			code := kafka.ErrorCode(list.(*kmsg.ListPartitionReassignmentsResponse).ErrorCode)
			if (code == kafka.None) == (test.want == kafka.ErrRequestTimedOut) {
				t.Errorf("ListPartitionReassignments: %v", code)
			}
		})
	}
}

func TestReassignmentIsListedUntilCancelled(t *testing.T) {
	s := newAdminScript(t)
	active, via, dead := s.roles()
	from, to := []int32{int32(via.ID)}, []int32{int32(dead.ID)}
	s.create(via, "orders", from...)
	s.create(via, "untouched", from...)
	s.kill(dead, 3*time.Second)
	for _, target := range [][]int32{to, nil} {
		s.reassign(active, "orders", target...)
		for _, filter := range [][]kmsg.ListPartitionReassignmentsRequestTopic{nil,
			{{Topic: "orders", Partitions: []int32{-1, 0, 7}}, {Topic: "unknown", Partitions: []int32{0}}}} {
			response := s.call(via, &kmsg.ListPartitionReassignmentsRequest{Topics: filter})
			r := response.(*kmsg.ListPartitionReassignmentsResponse)
			if r.ErrorCode != 0 || len(r.Topics) != len(target) {
				t.Fatalf("target %v, filter %v: %+v", target, filter, r)
			}
			for _, topic := range r.Topics {
				if p := topic.Partitions[0]; len(topic.Partitions) != 1 || len(p.Replicas) != 2 ||
					!slices.Equal(p.AddingReplicas, to) || !slices.Equal(p.RemovingReplicas, from) {
					t.Errorf("filter %v: %+v", filter, topic)
				}
			}
		}
	}
}

func TestAPartitionReturnsAfterItsLogWasSetAside(t *testing.T) {
	s := newAdminScript(t)
	stays, away, _ := s.roles()
	s.create(away, "orders", int32(stays.ID), int32(away.ID))
	s.kill(away, 3*time.Second)
	s.reassign(stays, "orders", int32(stays.ID))
	away.ComeBack()
	s.world.RunFor(10 * time.Second)
	s.reassign(stays, "orders", int32(stays.ID), int32(away.ID))
	s.world.RunFor(5 * time.Second)
	s.reassign(stays, "orders", int32(away.ID))
	s.world.RunFor(5 * time.Second)
	_, ok := away.Disk().Contents("orders-0/partition.metadata")
	if p := s.partition(stays, "orders"); p.Leader != away.ID || away.LastWord() != nil || !ok {
		t.Errorf("leader %d, halted by %v, directory: %v", p.Leader, away.LastWord(), ok)
	}
}

func TestLeaderRebalanceFollowsItsSettings(t *testing.T) {
	for _, test := range []struct {
		name, value string
		leader      kafka.BrokerID
	}{
		{config.AutoLeaderRebalance, "true", 1},
		{config.AutoLeaderRebalance, "false", 2},
		{config.LeaderImbalanceCheckSeconds, "300", 2},
	} {
		s := newAdminScript(t, config.Entry{Name: test.name, Value: test.value})
		s.create(s.nodes[1], "orders", 1, 2)
		s.kill(s.nodes[0], 5*time.Second)
		s.nodes[0].ComeBack()
		s.world.RunFor(30 * time.Second)
		if p := s.partition(s.nodes[1], "orders"); p.Leader != test.leader || len(p.ISR) != 2 {
			t.Errorf("%s=%s: leader %d, ISR %v", test.name, test.value, p.Leader, p.ISR)
		}
	}
}

func TestTwoOfThreeServeAfterATotalOutage(t *testing.T) {
	for lost := range 3 {
		s := newAdminScript(t)
		s.create(s.nodes[0], "orders", 1, 2, 3)
		s.world.RunFor(time.Second)
		survivors := []*server.Node{s.nodes[(lost+1)%3], s.nodes[(lost+2)%3]}
		s.kill(s.nodes[lost], 0)
		for _, n := range survivors {
			// Dials then time out instead of being refused.
			s.world.PartitionLink(n.Node, s.nodes[lost].Node)
			n.PowerLoss()
		}
		s.world.RunFor(20 * time.Second)
		if p := s.partition(survivors[0], "orders"); p.Leader == kafka.NoBroker || len(p.ISR) != 2 {
			t.Errorf("without node %d: leader %d, ISR %v", lost+1, p.Leader, p.ISR)
		}
	}
}

func TestALongSnapshotTransferKeepsTheQuorumLeader(t *testing.T) {
	s := newAdminScript(t, config.Entry{Name: config.MetadataSnapshotBytes, Value: "2000"})
	leader, behind, other := s.roles()
	s.kill(behind, time.Second)
	for i := range 100 {
		s.create(leader, fmt.Sprint("topic-", i), int32(leader.ID))
	}
	s.world.Slow(leader.Node, behind.Node, int(50*time.Millisecond/s.world.Latency()))
	behind.ComeBack()
	s.world.RunWhile(s.world.Now().Plus(time.Minute), func() bool { return behind.Quorum() == nil })
	s.kill(other, time.Minute)
	if len(behind.Shards()) == 0 {
		t.Error("the voter that needs the snapshot never serves")
	}
}

func TestEnablingUncleanElectionEndsAnOutage(t *testing.T) {
	s := newAdminScript(t)
	active, a, b := s.roles()
	s.create(active, "orders", int32(a.ID), int32(b.ID))
	s.kill(b, 5*time.Second)
	s.kill(a, 0)
	b.ComeBack()
	s.world.RunFor(15 * time.Second)
	if leader := s.partition(active, "orders").Leader; leader != kafka.NoBroker {
		t.Fatalf("broker %d leads without the last ISR member", leader)
	}
	s.cluster.WaiveCommittedRecords("orders")
	s.setConfigs(active, "orders", config.UncleanLeaderElection+"=true")
	s.world.RunFor(time.Second)
	if leader := s.partition(active, "orders").Leader; leader != b.ID {
		t.Errorf("leader %d, want %d", leader, b.ID)
	}
}

func TestLogDirsOmitReplicasOfOtherBrokers(t *testing.T) {
	s := newAdminScript(t)
	s.create(s.nodes[0], "orders", 2)
	described := s.call(s.nodes[0], &kmsg.DescribeLogDirsRequest{Version: 2})
	dir := described.(*kmsg.DescribeLogDirsResponse).Dirs[0]
	if len(dir.Topics) != 0 {
		t.Errorf("DescribeLogDirs: %+v", dir.Topics)
	}
	altered := s.call(s.nodes[0], &kmsg.AlterReplicaLogDirsRequest{Version: 2,
		Dirs: []kmsg.AlterReplicaLogDirsRequestDir{{Dir: dir.Dir,
			Topics: []kmsg.AlterReplicaLogDirsRequestDirTopic{{Topic: "orders", Partitions: []int32{0}}}}}})
	code := altered.(*kmsg.AlterReplicaLogDirsResponse).Topics[0].Partitions[0].ErrorCode
	if kafka.ErrorCode(code) != kafka.ErrReplicaNotAvailable {
		t.Errorf("AlterReplicaLogDirs: %v", kafka.ErrorCode(code))
	}
}

func TestAMovingSoleReplicaAcceptsWrites(t *testing.T) {
	s := newAdminScript(t, config.Entry{Name: config.MinInsyncReplicas, Value: "2"})
	active, leader, target := s.roles()
	s.create(leader, "orders", int32(leader.ID))
	s.kill(target, 3*time.Second)
	s.reassign(active, "orders", int32(target.ID))
	s.world.RunFor(time.Second)
	if code := s.produceAcksAll(leader, "orders"); code != 0 {
		t.Errorf("Produce: %v", kafka.ErrorCode(code))
	}
}
