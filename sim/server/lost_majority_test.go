package server_test

import (
	"testing"
	"time"

	"odradek/core/kafka"
	"odradek/dev/testkit/suite"
)

// Two of three nodes are permanently lost. The survivor cannot lead until --lost-voters names them,
// and then continues alone.
func TestOneNodeContinuesAfterLosingTheMajority(t *testing.T) {
	suite.LongOnly(t)
	c := newCluster(t, 3, true)
	c.world.RunFor(10 * time.Second)
	survivor := c.nodes[1]
	for _, n := range c.nodes {
		if n != survivor {
			n.KeepDown()
			n.Kill()
		}
	}
	c.world.RunFor(10 * time.Second)
	if survivor.Quorum().Leads() {
		t.Fatal("one node of three leads the quorum")
	}
	c.giveUpVoters(survivor, 1, 3)
	survivor.Kill()
	c.world.RunFor(10 * time.Second)
	if !survivor.Quorum().Leads() || c.leader() != survivor {
		t.Fatal("it does not lead, although the others were given up")
	}
	survivor.Lost = nil // the new voter set is on disk, so the flag is no longer needed
	survivor.Kill()
	c.world.RunFor(10 * time.Second)
	if voters := survivor.Quorum().Voters(); !survivor.Quorum().Leads() || len(voters) != 1 {
		t.Fatalf("after another start %v vote", voters)
	}
}

// A node listed in --lost-voters keeps its vote if it is reachable. Otherwise there would be two
// clusters.
func TestReachableLostVoterKeepsItsVote(t *testing.T) {
	suite.LongOnly(t)
	c := newCluster(t, 4, true)
	c.world.RunFor(10 * time.Second)
	mistaken := c.nodes[1]
	mistaken.Lost = []kafka.BrokerID{1, 3}
	mistaken.Kill()
	c.world.RunFor(10 * time.Second)
	if voters := mistaken.Quorum().Voters(); len(voters) != 3 {
		t.Errorf("%v vote", voters)
	}
	c.end()
}
