package server_test

import (
	"fmt"
	"testing"
	"time"

	"odradek/core/env"
	"odradek/sim"
	"odradek/sim/server"
)

// A leader with more ISR changes than one AlterPartition may hold sends several requests. The
// controller would reject a larger one at every retry.
func TestManyReplicasReturnToTheISRAtOnce(t *testing.T) {
	smallRequests := func(w *env.World) {
		w.Lower = func(name string, lowest, usual int) int {
			if name == "elements of an AlterPartition" {
				return lowest
			}
			return usual
		}
	}
	s := newRig(t, sim.Config{Seed: 1})
	s.addNodes(server.Config{Cluster: nodeIDs(1, 2, 3), Shards: 1, Boots: smallRequests}, 1, 2, 3)
	s.world.RunFor(5 * time.Second)
	const topics = 10
	active, leader, follower := s.roles()
	for i := range topics {
		s.create(leader, fmt.Sprint("orders-", i), int32(leader.ID), int32(follower.ID),
			int32(active.ID))
	}
	s.steps(follower.Stop, follower.Start)
	for i := range topics {
		if isr := s.partition(leader, fmt.Sprint("orders-", i)).ISR; len(isr) != 3 {
			t.Errorf("orders-%d has the ISR %v", i, isr)
		}
	}
}
