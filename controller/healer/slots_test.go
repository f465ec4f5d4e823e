package healer

import (
	"testing"
	"time"

	"odradek/controller/ledger"
	"odradek/core/protocol/healing/healingconfig"
	"odradek/dev/testkit/suite"
)

// overtaken returns a cluster with one slot. The replacement in partition 0 has lost its leader,
// broker 1, and that in partition 1 has taken the slot.
func overtaken(t *testing.T) *cluster {
	c := newCluster(t, "aabb", ids{1, 3}, ids{2, 3})
	c.set(healingconfig.MovesMax, "1")
	c.set(healingconfig.FailedMax, "100")
	c.stuck = true
	c.stop(3)
	c.run(delay + time.Minute)
	c.wantReplicas("134 23")
	c.stop(1)
	c.run(time.Minute)
	c.wantReplicas("134 234")
	return c
}

func (c *cluster) restartLeader() {
	c.restart(1)
	c.electUnclean() // it is still in the ISR, so the election is clean
}

func TestResumedMoveKeepsTheLimitAndTheLargerCopy(t *testing.T) {
	suite.LongOnly(t)
	for ahead, want := range []string{"134 23", "13 234"} {
		c := overtaken(t)
		c.copied = map[int]int64{ahead: gib / 2}
		c.restartLeader()
		c.run(idleStep)
		c.wantReplicas(want)
		c.stuck = false
		c.run(time.Minute)
		c.wantReplicas("14 24")
	}
}

func TestNewControllerComparesTheCopiesBeforeItCancelsOne(t *testing.T) {
	c := overtaken(t)
	c.copied = map[int]int64{0: gib / 2}
	c.restartLeader()
	c.failOver()
	c.silent = ids{4}
	c.run(idleStep)
	c.silent = nil
	c.run(idleStep)
	c.wantReplicas("134 23")
}

func TestLowerLimitSparesReplacements(t *testing.T) {
	c := newCluster(t, "aabb", ids{1, 2}, ids{1, 4})
	c.set(healingconfig.Delay, "10000")
	c.stuck = true
	c.copied = map[int]int64{0: gib / 2}
	c.run(15 * time.Second)
	c.stop(4)
	c.run(20 * time.Second)
	c.wantReplicas("123 134")
	c.set(healingconfig.MovesMax, "1")
	c.run(idleStep)
	c.wantReplicas("12 134")
}

func TestMoveBetweenDirectoriesHoldsASlotWithoutALeader(t *testing.T) {
	c := newCluster(t, "abb", ids{1, 2}, ids{2, 3})
	c.set(healingconfig.MovesMax, "1")
	c.stop(2, 1)
	twoDirs := registration(2, "b")
	twoDirs.LogDirs = append(twoDirs.LogDirs, dirOf(2, 1))
	c.commit(twoDirs)
	for i, from := range []ids{{1, 2}, {2, 3}} {
		m := ledger.Move{Partition: orders(i), Source: 2, Target: 2, Dir: dirOf(2, 1), From: from}
		c.commit(m.Put())
	}
	c.run(idleStep)
	if moves := ledger.Moves(c.Image); len(moves) != 1 {
		t.Errorf("the moves are %+v", moves)
	}
}
