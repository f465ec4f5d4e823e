package server_test

import (
	"strings"
	"testing"
	"time"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/protocol/healing/healingconfig"
	"odradek/dev/testkit/suite"
	"odradek/sim"
	"odradek/sim/disk"
)

// startRelief returns a cluster in which the healer slowly moves the first node's replica to spare.
func startRelief(t *testing.T) (s *replicaSet, spare *disk.Disk) {
	s = startReplicaSet(t, nil, []kafka.BrokerID{4},
		config.Entry{Name: healingconfig.Rate, Value: "1024"})
	s.commitKeys(strings.Repeat("k", 20<<10))
	n := s.first
	n.LogDirs = []sim.LogDir{{Path: "/metadata", Disk: n.Disk()}, n.AddDisk("/spare")}
	spare = n.LogDirs[1].Disk
	s.steps(n.Stop, n.Start)
	_, total := n.Disk().Space()
	n.Disk().Occupy(total*85/100 + 20<<10) // only the replica exceeds the high watermark
	s.world.RunFor(15 * time.Second)
	if !hasName(spare, "", "-delete") {
		t.Fatalf("no move is in flight: %v", spare.Names(""))
	}
	return s, spare
}

func (s *replicaSet) setClusterConfig(name, value string) {
	s.setConfigs(s.second, allBrokers, name+"="+value)
}

func TestAWithdrawnReliefIsNotResumed(t *testing.T) {
	suite.LongOnly(t)
	s, spare := startRelief(t)
	s.steps(s.first.Kill)
	s.setClusterConfig(healingconfig.ExcludedTopics, "orders")
	s.world.RunFor(10 * time.Second)
	s.steps(s.first.Start)
	if hasName(spare, "", ordersDir) || hasName(spare, "", "-delete") {
		t.Errorf("the target has %v", spare.Names(""))
	}
}

func TestAReliefIsResumedAtItsRate(t *testing.T) {
	suite.LongOnly(t)
	s, spare := startRelief(t)
	s.steps(s.first.Kill, s.first.Start)
	if !hasName(spare, "", "-delete") {
		t.Errorf("no move is in flight: %v", spare.Names(""))
	}
	s.world.RunFor(45 * time.Second)
	if !hasName(spare, "", ordersDir) {
		t.Error("the replica has not moved")
	}
}

func TestAReliefThatAnOperatorTookOverIsResumed(t *testing.T) {
	suite.LongOnly(t)
	s, spare := startRelief(t)
	s.steps(func() { s.setClusterConfig(config.AlterLogDirsRate, "1024") })
	s.requestDir("orders", "/spare")
	s.world.RunFor(10 * time.Second)
	if hasName(spare, "", ordersDir) {
		t.Fatal("the move has ended before the restart")
	}
	s.steps(s.first.Kill, s.first.Start)
	s.world.RunFor(45 * time.Second)
	if !hasName(spare, "", ordersDir) {
		t.Error("the replica has not moved")
	}
}
