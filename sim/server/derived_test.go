package server_test

import (
	"testing"
	"time"

	"odradek/core/metadata/config"
	"odradek/sim"
	"odradek/sim/logaudit"
	"odradek/sim/server"
)

// Apache Kafka trusts leader epochs and transaction indexes after a clean shutdown, so a node that
// cannot write them must keep its journal, which Kafka rejects.
func TestAShutdownWithIncompleteFilesIsNotClean(t *testing.T) {
	s := newReplicaSet(t, config.FlushDurable, "2", 1, 2, 3)
	disk := s.third.Disk()
	disk.LimitInodes(0, 20, true)
	s.steps(s.third.Stop)
	if _, isClean := disk.Contents(".kafka_cleanshutdown"); isClean || s.third.Up() {
		t.Errorf("up: %v, files %v and %v", s.third.Up(), disk.Names(""), disk.Names("orders-0"))
	}
	s.steps(disk.UnlimitInodes, s.third.Start)
	s.expect(s.first, 3)
	s.steps(s.third.Stop)
	if err := logaudit.CheckClosed(disk, "orders-0", 0); err != nil {
		t.Error(err)
	}
}

// The reference model accepts a new leader epoch of a standalone node only after a restart.
func TestAStandaloneNodeKeepsItsLeaderEpochThroughAStall(t *testing.T) {
	s := newRig(t, sim.Config{Seed: 1})
	n := s.addNode(server.Config{ID: 1, Shards: 2})
	s.world.RunFor(time.Second)
	s.create(n, "orders", 1)
	s.world.RunFor(3 * time.Second)
	n.Disk().Stall()
	resume := n.PauseShard(1)
	s.world.RunFor(time.Minute)
	s.steps(n.Disk().Resume, resume)
	if r := n.Replica("orders", 0); !r.Leads() || r.Epoch() != 0 {
		t.Errorf("its role is %v in epoch %d", r.Role(), r.Epoch())
	}
}
