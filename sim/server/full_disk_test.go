package server_test

import (
	"testing"
	"time"

	"odradek/core/metadata/config"
	"odradek/dev/testkit/suite"
	"odradek/sim"
	"odradek/sim/server"
)

// twoRebalances is long enough for two rounds of preferred leader election.
const twoRebalances = 21 * time.Second

func fillDisks(nodes ...*server.Node) func() {
	return func() {
		for _, n := range nodes {
			n.Disk().Squeeze(0)
		}
	}
}

// expectStableLeaders checks that neither the partition nor the quorum has another election.
func (s *replicaSet) expectStableLeaders() {
	s.t.Helper()
	partition, quorum := s.partition().PartitionEpoch, s.controller().Quorum().Epoch()
	s.world.RunFor(twoRebalances)
	p, q := s.partition().PartitionEpoch, s.controller().Quorum().Epoch()
	if p != partition || q != quorum {
		s.t.Errorf("partition epoch %d -> %d, quorum epoch %d -> %d", partition, p, quorum, q)
	}
}

func TestFullLeaderHandsOverAndReturns(t *testing.T) {
	s := newReplicaSet(t, config.FlushDurable, "2", 1, 2, 3)
	s.steps(fillDisks(s.first))
	s.expect(s.second, 2)
	s.expectStableLeaders()
	s.steps(s.commit)
	if end := s.first.Shards()[0].Replica(s.topic).Log.LogEndOffset(); end != 1 {
		t.Errorf("the full follower has appended up to offset %d", end)
	}
	s.first.Disk().Unsqueeze()
	s.world.RunFor(twoRebalances)
	s.expect(s.first, 3)
	s.do(s.readAll)
}

func TestAllDisksFull(t *testing.T) {
	s := newReplicaSet(t, config.FlushDurable, "1", 1, 2, 3)
	s.steps(fillDisks(s.first), fillDisks(s.second, s.third))
	s.expectStableLeaders()
	s.do(s.readAll)
	s.steps(s.third.Disk().Unsqueeze, s.commit)
	s.expect(s.third, 1)
}

func TestFullQuorumLeaderResigns(t *testing.T) {
	suite.LongOnly(t)
	for _, reserve := range []bool{true, false} {
		s := newReplicaSet(t, config.FlushDurable, "2", 1, 2, 3)
		full := s.controller()
		if full.Disk().TakeAll(); reserve {
			full.Disk().Squeeze(0)
		}
		if s.world.RunFor(5 * time.Second); s.controller() == full {
			t.Errorf("reserve %v: node %d still leads the quorum", reserve, full.ID)
		}
		s.commit()
		s.expectStableLeaders()
	}
}

func TestAReplicaOnTheFullOneOfTwoDisksLeavesTheISR(t *testing.T) {
	suite.LongOnly(t)
	for _, leads := range []bool{true, false} {
		s := newReplicaSet(t, config.FlushDurable, "2", 1, 2, 3)
		full, leader := s.third, s.first
		if leads {
			full, leader = s.first, s.second
		}
		full.LogDirs = []sim.LogDir{{Path: "/old", Disk: full.Disk()}, full.AddDisk("/new")}
		s.steps(full.Kill, full.Start)
		s.world.RunFor(twoRebalances)
		s.steps(fillDisks(full), s.commit)
		s.expect(leader, 2)
		s.expectStableLeaders()
		full.Disk().Unsqueeze()
		s.world.RunFor(twoRebalances)
		s.expect(s.first, 3)
		s.do(s.readAll)
	}
}

// The retention check keeps its default interval of five minutes.
func TestPartitionOpensSoonAfterSpaceIsFreed(t *testing.T) {
	s := newReplicaSetWithControllers(t, config.FlushDurable, "1")
	s.steps(s.third.Disk().TakeAll)
	s.create(s.first, "payments", int32(s.third.ID))
	s.world.RunFor(10 * time.Second)
	if s.third.Replica("payments", 0) != nil {
		t.Fatal("the partition has been opened on a full disk")
	}
	s.third.Disk().Unsqueeze()
	s.world.RunFor(2 * time.Second)
	if s.third.Replica("payments", 0) == nil {
		t.Error("the partition is still offline")
	}
}
