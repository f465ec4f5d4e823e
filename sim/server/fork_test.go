package server_test

import (
	"errors"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/sim/client"
	"odradek/sim/server"
)

// commitAsNewProducer writes the first record of a producer that gets its ID from a broker.
func (s *replicaSet) commitAsNewProducer(from *server.Node) {
	s.t.Helper()
	for range 10 {
		r := s.call(from, kmsg.NewPtrInitProducerIDRequest()).(*kmsg.InitProducerIDResponse)
		if r.ErrorCode == 0 {
			s.commitAs(client.Producer{ID: kafka.ProducerID(r.ProducerID)})
			return
		}
		s.world.RunFor(time.Second)
	}
	s.t.Fatalf("broker %d assigns no producer ID", from.ID)
}

// forkFromOutdatedController recovers the quorum from a controller that has missed elections and
// assignments of producer IDs. The brokers get the flags, and keep running.
func forkFromOutdatedController(t *testing.T, flags ...config.Entry) *replicaSet {
	s := newReplicaSetWithControllers(t, config.FlushDurable, "2")
	survivor := s.all[3]
	s.steps(survivor.Stop)
	for range 3 {
		for _, n := range s.nodes {
			if err := n.AddFlags(flags...); err != nil {
				t.Fatal(err)
			}
			s.steps(n.Stop, n.Start)
			s.commitAsNewProducer(n)
		}
	}
	survivor.Lost = nodeIDs(5, 6)
	s.steps(s.all[4].Kill, s.all[5].Kill, survivor.Start)
	return s
}

// expectBrokersExit waits until the brokers have found the recovered quorum.
func (s *replicaSet) expectBrokersExit() {
	s.t.Helper()
	s.world.RunFor(30 * time.Second)
	for _, n := range s.nodes {
		if n.Up() || !errors.Is(n.LastWord(), broker.ErrMetadataHistory) {
			s.t.Fatalf("broker %d: up %v, error %v", n.ID, n.Up(), n.LastWord())
		}
	}
}

func (s *replicaSet) startBrokers() { s.steps(s.first.Start, s.second.Start, s.third.Start) }

// expectNothingReused checks that new producers' records are stored after the old ones.
func (s *replicaSet) expectNothingReused() {
	s.t.Helper()
	s.world.RunFor(30 * time.Second)
	for _, n := range s.nodes {
		s.commitAsNewProducer(n)
	}
	s.do(s.readAll)
	before := *s.partition()
	if s.steps(s.all[3].Kill, s.all[3].Start); len(before.ISR) != 3 || before.LeaderEpoch < 1<<21 ||
		s.partition().LeaderEpoch != before.LeaderEpoch {
		s.t.Errorf("the partition is %+v, and %+v under the next controller", before, s.partition())
	}
}

func TestForkReusesNoEpochOrProducerID(t *testing.T) {
	s := forkFromOutdatedController(t)
	s.expectBrokersExit()
	s.startBrokers()
	s.expectNothingReused()
}

func TestBrokersWithSnapshotsBeyondTheForkKeepTheirPartitions(t *testing.T) {
	s := forkFromOutdatedController(t, config.Entry{Name: config.MetadataSnapshotBytes, Value: "1"})
	s.expectBrokersExit()
	s.startBrokers()
	s.expectBrokersExit()
	for _, n := range s.nodes {
		n.Disk().RemoveAll(kafka.MetadataTopic + "-0")
	}
	s.startBrokers()
	s.expectNothingReused()
}
