package server_test

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker"
	"odradek/controller"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/record"
	"odradek/dev/testkit/suite"
	"odradek/sim/client"
	"odradek/sim/server"
)

// commitAsNewProducer gets a new producer ID from the given broker, and writes one record with it.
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

// forkFromOutdatedController recovers the quorum from a controller that has missed leader elections
// and producer ID allocations. The brokers are restarted with the given flags beforehand, and keep
// running during the recovery.
func forkFromOutdatedController(t *testing.T, flags ...config.Entry) *replicaSet {
	s := newReplicaSetWithControllers(t, config.FlushDurable, "2")
	s.steps(s.all[3].Stop)
	for range 3 {
		for _, n := range s.nodes {
			if err := n.AddFlags(flags...); err != nil {
				t.Fatal(err)
			}
			s.steps(n.Stop, n.Start)
			s.commitAsNewProducer(n)
		}
	}
	s.fork()
	return s
}

// fork kills controllers 5 and 6, and restarts the stopped controller 4 with --lost-voters. This
// starts a new metadata history (a fork) from controller 4's log.
func (s *replicaSet) fork() {
	s.giveUpVoters(s.all[3], 5, 6)
	s.steps(s.all[4].Kill, s.all[5].Kill, s.all[3].Start)
}

// expectBrokersExit checks that the brokers exit with ErrMetadataHistory once they find the
// recovered quorum.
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
	suite.LongOnly(t)
	s := forkFromOutdatedController(t)
	s.expectBrokersExit()
	s.startBrokers()
	s.expectNothingReused()
}

func TestBrokersWithSnapshotsBeyondTheForkKeepTheirPartitions(t *testing.T) {
	suite.LongOnly(t)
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

// The cases vary whether the recovered controller's snapshot ends after, at or before the last
// metadata record that the brokers have applied. The brokers must never keep the lost history.
func TestRunningBrokersFollowTheSnapshotOfAForkOrExit(t *testing.T) {
	suite.LongOnly(t)
	for lost := range 9 {
		t.Run(fmt.Sprint(lost, " lost changes"), func(t *testing.T) {
			s := newReplicaSetWithControllers(t, config.FlushDurable, "2")
			s.steps(s.all[3].Stop)
			for i := range lost {
				s.setConfigs(s.first, "orders", fmt.Sprint("retention.ms=", 100_000_000+i))
			}
			s.world.RunFor(time.Second)
			err := s.all[3].AddFlags(config.Entry{Name: config.MetadataSnapshotBytes, Value: "1"})
			if err != nil {
				t.Fatal(err)
			}
			s.fork()
			s.world.RunFor(time.Minute)
			for _, n := range s.nodes {
				if !n.Up() {
					s.steps(n.Start)
				}
			}
			s.world.RunFor(10 * time.Second)
			for _, n := range s.nodes {
				if p := n.Shards()[0].Metadata().Partition(s.topic); p.LeaderEpoch < 1<<21 {
					t.Errorf("broker %d has the partition of the lost history: %+v", n.ID, p)
				}
			}
		})
	}
}

// forkWithOutdatedISR recovers the quorum from a controller whose ISR includes the first replica,
// which lacks the last record. Only that replica runs. The others were killed before they
// checkpointed their high watermarks.
func forkWithOutdatedISR(t *testing.T, flags ...config.Entry) *replicaSet {
	flags = append(flags, config.Entry{Name: config.MinInsyncReplicas, Value: "2"})
	s := startReplicaSet(t, nil, nodeIDs(4, 5, 6), flags...)
	s.world.RunFor(20 * time.Second)
	s.steps(s.all[3].Stop, s.first.Stop)
	s.commit()
	s.second.Kill()
	s.third.Kill()
	s.fork()
	s.steps(s.first.Start)
	s.world.RunFor(40 * time.Second)
	s.expect(nil, 0)
	return s
}

func TestForkElectsTheMostCompleteLog(t *testing.T) {
	suite.LongOnly(t)
	s := forkWithOutdatedISR(t)
	s.steps(s.all[3].Kill, s.all[3].Start)
	s.world.RunFor(2 * controller.RecoveryTimeout)
	s.expect(nil, 0)
	s.steps(s.second.Start, s.third.Start)
	s.world.RunFor(40 * time.Second)
	s.commit()
	s.do(s.readAll)
}

func TestForkWaitsBrieflyIfUncleanElectionIsEnabled(t *testing.T) {
	suite.LongOnly(t)
	s := forkWithOutdatedISR(t, config.Entry{Name: config.UncleanLeaderElection, Value: "true"})
	s.steps(s.second.Start)
	s.world.RunFor(controller.RecoveryTimeout)
	s.commit()
	s.do(s.readAll)
}

func TestForkDoesNotWaitForLostVoters(t *testing.T) {
	s := newReplicaSet(t, config.FlushDurable, "2", 3, 4, 5)
	s.giveUpVoters(s.all[3], 3, 5)
	s.all[2].Kill()
	s.steps(s.all[4].Kill, s.all[3].Kill, s.all[3].Start)
	s.world.RunFor(30 * time.Second)
	s.commit()
	s.do(s.readAll)
}

// A controller that finds the new voter set cannot tell which voters were lost. A failover may keep
// any prefix of the log, so the ISRs must be discarded before that record.
func TestForkSurvivesAFailoverAfterItsVoterSet(t *testing.T) {
	suite.LongOnly(t)
	s := newReplicaSet(t, config.FlushDurable, "2", 3, 4, 5)
	n := s.all[3]
	s.giveUpVoters(n, 3, 5)
	s.all[2].Kill()
	s.steps(s.all[4].Kill, n.Kill)
	n.Start()
	s.world.RunWhile(s.world.Now().Plus(time.Minute), func() bool {
		q := n.Quorum()
		return q == nil || len(q.Sets) == 0 || q.Log.FlushedEndOffset() <= q.Sets[0].From
	})
	voterSet := n.Quorum().Sets[0].From
	s.steps(n.Kill, n.Start)
	s.world.RunFor(30 * time.Second)
	s.commit()
	s.do(s.readAll)

	s.steps(n.Stop)
	p := lastPartitionRecord(n, voterSet)
	if len(p.ISR) > 0 || !slices.Equal(slices.Sorted(slices.Values(p.LastKnownELR)), nodeIDs(1, 2)) {
		t.Errorf("before the voter set, the partition is %+v", p)
	}
}

// lastPartitionRecord reads a stopped node's metadata log up to an offset.
func lastPartitionRecord(n *server.Node, end kafka.Offset) (last *record.PartitionRecord) {
	segment, _ := n.Disk().Contents(kafka.MetadataTopic + "-0/00000000000000000000.log")
	for b := batch.Batch(segment); b.BaseOffset() < end; b = b[b.SizeInHeader():] {
		records := b[:b.SizeInHeader()].Records(batch.Limits{})
		for !b.IsControl() && records.Next() {
			if p, ok := suite.Must(record.Parse(records.Record().Value)).(*record.PartitionRecord); ok {
				last = p
			}
		}
	}
	return last
}

func TestForkKnowsLostVotersThatTheSettingsOmit(t *testing.T) {
	s := newReplicaSet(t, config.FlushDurable, "2", 3, 4, 5)
	_, err := s.all[3].Reconfigure(func(c *server.Config) { c.Cluster = nodeIDs(4) })
	suite.NoError(t, err)
	s.giveUpVoters(s.all[3], 3, 5)
	s.all[2].Kill()
	s.steps(s.all[4].Kill, s.all[3].Kill, s.all[3].Start)
	s.world.RunFor(30 * time.Second)
	s.commit()
}

// Odradek 0.3 forked without raising epochs and producer IDs. The first later controller does that,
// typically while a rolling upgrade has stopped a broker.
func TestUpgradeLongAfterAForkKeepsTheLeaders(t *testing.T) {
	suite.LongOnly(t)
	s := newReplicaSetWithControllers(t, config.FlushDurable, "2")
	n := s.all[3]
	s.world.RunFor(reportDelay) // the brokers exit if the fork lacks metadata that they have
	s.steps(n.Stop, s.fork)
	s.world.RunFor(30 * time.Second)
	s.steps(s.third.Stop, n.Stop)
	const epoch = 1 << 23
	text, _ := n.Disk().Contents("meta.properties")
	text = regexp.MustCompile(`(?i).*(fork\.epoch|checksum|crc).*\n`).ReplaceAll(text, nil)
	n.Disk().Put("meta.properties", fmt.Appendf(text, "odradek.fork.epoch=%d\n", epoch))
	s.steps(n.Start)
	if p := s.partition(); p.LeaderEpoch < epoch || p.Leader == kafka.NoBroker {
		t.Errorf("the partition is %+v", p)
	}
}

func TestForkRecoversAReplicaWhoseDiskIsReplacedMeanwhile(t *testing.T) {
	suite.LongOnly(t)
	s := forkWithOutdatedISR(t)
	s.emptyDisk(s.third)
	s.steps(s.second.Start, s.third.Start)
	s.world.RunFor(40 * time.Second)
	s.expect(nil, 0)
	s.call(s.first, &kmsg.ElectLeadersRequest{Version: 2, ElectionType: 1, TimeoutMillis: 5000})
	s.world.RunFor(20 * time.Second)
	if p := s.partition(); len(p.ISR) != 3 {
		t.Errorf("the partition is %+v", p)
	}
	s.do(s.readAll)
}

func TestForkWaitsForAnOperatorIfTheISRIsLost(t *testing.T) {
	suite.LongOnly(t)
	s := newReplicaSet(t, config.FlushDurable, "1", 3, 4, 5)
	s.steps(s.all[0].Stop, s.all[1].Stop)
	s.giveUpVoters(s.all[3], 3, 5)
	s.all[2].Kill()
	s.steps(s.all[4].Kill, s.all[3].Kill, s.all[3].Start, s.all[0].Start, s.all[1].Start)
	s.world.RunFor(2 * controller.RecoveryTimeout)
	s.expect(nil, 0)
	s.call(s.all[0], &kmsg.ElectLeadersRequest{Version: 2, ElectionType: 1, TimeoutMillis: 5000})
	s.commit()
	s.do(s.readAll)
}

func TestReplicasKeepTheRecordsThatAForkLoses(t *testing.T) {
	suite.LongOnly(t)
	s := forkWithOutdatedISR(t)
	s.call(s.first, &kmsg.ElectLeadersRequest{Version: 2, ElectionType: 1, TimeoutMillis: 5000})
	s.steps(s.second.Start, s.third.Start)
	s.world.RunFor(40 * time.Second)
	s.expect(s.first, 3)
	for _, n := range []*server.Node{s.second, s.third} {
		if strayBytes(n) == nil {
			t.Errorf("broker %d has no stray: %v", n.ID, n.Disk().Names(""))
		}
	}
}
