package healer

import (
	"slices"
	"testing"
	"time"

	"odradek/controller/ledger"
	"odradek/core/metadata/record"
	"odradek/core/protocol/healing"
	"odradek/core/protocol/healing/healingconfig"
	"odradek/dev/testkit/suite"
)

func TestOnlyBalanceFillsANewNode(t *testing.T) {
	for mode, want := range map[string]struct {
		replicas int
		state    healing.State
	}{
		healingconfig.Off:     {0, healing.Off},
		healingconfig.Plan:    {0, healing.Proposing},
		healingconfig.Repair:  {0, healing.Idle},
		healingconfig.Balance: {9, healing.Idle},
	} {
		t.Run(mode, func(t *testing.T) {
			c := newCluster(t, "aaaa", times(12, ids{1, 2, 3})...)
			c.set(healingconfig.Mode, mode)
			c.run(time.Minute)
			c.wantCount(4, 0)
			c.run(time.Minute)
			c.wantCount(4, want.replicas)
			c.wantStatus(want.state)
		})
	}
}

func TestReliefEndsAtTheLowWatermark(t *testing.T) {
	suite.LongOnly(t)
	c := newCluster(t, "aa", times(30, ids{1})...)
	c.set(healingconfig.MovesMax, "2")
	c.otherBytes[dirOf(1, 0)] = 55 * gib
	c.run(5 * time.Minute)
	c.wantCount(2, 0)
	c.otherBytes[dirOf(1, 0)] = 56 * gib
	c.run(5 * time.Minute)
	c.wantCount(2, 11)
	c.wantStatus(healing.Idle)
}

func TestAStuckReassignmentDoesNotCountAsRelief(t *testing.T) {
	suite.LongOnly(t)
	c := newCluster(t, "aaa", times(30, ids{1})...)
	c.stop(3)
	for partition := range int32(15) {
		c.reassign(partition, 3)
	}
	c.otherBytes[dirOf(1, 0)] = 56 * gib
	c.run(2 * delay)
	c.wantCount(2, 11)
}

func TestAReductionThatKeepsALostReplicaDoesNotCountAsRelief(t *testing.T) {
	suite.LongOnly(t)
	c := newCluster(t, "aaaa", slices.Concat(times(15, ids{1, 2, 3}), times(15, ids{1}))...)
	c.stop(3)
	for partition := range int32(15) {
		c.reassign(partition, 2, 3)
	}
	c.otherBytes[dirOf(1, 0)] = 56 * gib
	c.run(2 * delay)
	c.wantCount(1, 19)
}

func TestMovesStopWhenTheTargetFillsAfterThePlan(t *testing.T) {
	c := newCluster(t, "aa", times(30, ids{1})...)
	c.otherBytes[dirOf(1, 0)] = 69 * gib
	c.stuck = true
	c.run(2 * time.Minute)
	c.wantCount(2, 8)
	c.otherBytes[dirOf(2, 0)] = 65 * gib
	c.stuck = false
	c.run(time.Minute)
	c.wantCount(2, 10)
	c.wantStatus(healing.Blocked, healing.DiskFull)
}

func TestReliefPrefersAnotherDirectoryOfTheBroker(t *testing.T) {
	c := newCluster(t, "aa", times(30, ids{1})...)
	larger := registration(1, "a")
	larger.LogDirs = append(larger.LogDirs, dirOf(1, 1))
	c.commit(larger)
	c.otherBytes[dirOf(1, 0)] = 60 * gib
	c.run(time.Minute)
	if moves := ledger.Moves(c.Image); len(moves) != 1 || moves[0].Dir != dirOf(1, 1) {
		t.Errorf("want one move at a time to the second directory, got %+v", moves)
	}
}

func TestRelabellingWaitsForTheOtherBrokers(t *testing.T) {
	suite.LongOnly(t)
	c := newCluster(t, "aaa", ids{1, 2})
	c.commit(registration(3, "b"))
	c.run(delay - time.Minute)
	c.commit(registration(2, "b"))
	c.run(2 * delay)
	c.wantReplicas("12")
}

func TestOnlyALastingImbalanceMovesBytes(t *testing.T) {
	suite.LongOnly(t)
	c := newCluster(t, "aa", ids{1}, ids{1}, ids{2}, ids{2})
	c.set(healingconfig.Mode, healingconfig.Balance)
	for _, size := range []int64{3 * gib, gib, 3 * gib} {
		c.sizes[0], c.sizes[1] = size, size
		c.run(delay - time.Minute)
		c.wantReplicas("1 1 2 2")
	}
	c.run(2 * time.Minute)
	if bytes, _ := c.healer.Sizes().Of(1); bytes != 4*gib {
		t.Errorf("broker 1 has %d bytes\n%+v", bytes, c.status())
	}
}

func TestBalancingWaitsForTheRetryOfARepair(t *testing.T) {
	suite.LongOnly(t)
	c := newCluster(t, "aaaa", append(times(6, ids{1}), ids{1, 2, 4})...)
	c.stop(4)
	c.stuck = true
	c.run(2*delay + 2*time.Minute)
	c.stuck = false
	c.set(healingconfig.Mode, healingconfig.Balance)
	c.run(delay)
	c.wantCount(3, 0)
	c.wantStatus(healing.Blocked, healing.StalledMove)
	c.run(delay)
	c.wantCount(4, 0)
	c.wantCount(3, 3)
}

func TestQueuedLocalMovesDoNotHoldUpOtherBrokers(t *testing.T) {
	c := newCluster(t, "aa", append(times(300, ids{1}), times(300, ids{2})...)...)
	for i := range c.sizes {
		c.sizes[i] = gib / 10
	}
	for _, id := range (ids{1, 2}) {
		larger := registration(id, "a")
		larger.LogDirs = append(larger.LogDirs, dirOf(id, 1))
		c.commit(larger)
		c.otherBytes[dirOf(id, 0)] = 60 * gib
	}
	c.run(5 * time.Second)
	if moves := ledger.Moves(c.Image); len(moves) != 2 {
		t.Errorf("want a move on each broker, got %+v", moves)
	}
}

func TestFailedDirectoryIsNotChargedToTheOther(t *testing.T) {
	c := newCluster(t, "aaa", times(20, ids{1, 2})...)
	survivor := registration(2, "a")
	survivor.LogDirs[0] = dirOf(2, 1)
	c.commit(survivor)
	c.otherBytes[dirOf(2, 1)] = 90 * gib
	c.run(time.Minute)
	c.wantCount(3, 0)
}

func TestNewNodeWithoutSpaceIsReported(t *testing.T) {
	c := newCluster(t, "aa", times(4, ids{1})...)
	c.set(healingconfig.Mode, healingconfig.Balance)
	c.otherBytes[dirOf(2, 0)] = 80 * gib
	c.run(2 * time.Minute)
	c.wantStatus(healing.Blocked, healing.NoSpace)
}

func TestDeletedLogsNeedNoRelief(t *testing.T) {
	c := newCluster(t, "aa", times(60, ids{1})...)
	c.removingBytes = map[record.UUID]int64{dirOf(1, 0): 30 * gib}
	c.run(2 * time.Minute)
	c.wantCount(2, 0)
	c.wantStatus(healing.Idle)
}

func TestBalancingWaitsForTheReplacementOfAFailedDirectory(t *testing.T) {
	c := newCluster(t, "aaa", append(times(2, ids{1, 2}), times(6, ids{1})...)...)
	c.set(healingconfig.Mode, healingconfig.Balance)
	c.set(healingconfig.MovesMax, "1")
	c.stuck = true
	c.commit(&record.BrokerRegistrationChangeRecord{BrokerID: 2, LogDirs: []record.UUID{dirOf(2, 1)}})
	c.run(delay + time.Minute)
	if s := c.status(); s.PlannedCount != 1 {
		t.Errorf("want only the second replacement to wait, got %+v", s.Planned)
	}
}
