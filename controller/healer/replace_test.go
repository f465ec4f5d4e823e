package healer

import (
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/controller/ledger"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/record"
	"odradek/core/protocol/healing"
	"odradek/core/protocol/healing/healingconfig"
	"odradek/dev/testkit/suite"
)

func TestLostReplicaIsReplacedInItsRackAfterTheDelay(t *testing.T) {
	c := newCluster(t, "abcabc", ids{1, 2, 3})
	c.stop(3)
	c.run(delay)
	c.wantReplicas("123")
	c.wantStatus(healing.Waiting)
	c.run(time.Minute)
	c.wantReplicas("126")
	c.wantStatus(healing.Idle)
}

func TestDelayContinuesAcrossFailovers(t *testing.T) {
	c := newCluster(t, "abcc", ids{1, 2, 3})
	c.stop(3)
	for range 8 {
		c.failOver()
		c.run(130 * time.Second)
	}
	c.wantReplicas("124")
}

func TestBriefReturnRestartsTheDelay(t *testing.T) {
	suite.LongOnly(t)
	for _, failOver := range []bool{false, true} {
		c := newCluster(t, "abcc", ids{1, 2, 3})
		c.stop(3)
		c.run(delay - time.Minute)
		c.restart(3)
		c.stop(3)
		if failOver {
			c.failOver()
		}
		c.run(delay - time.Minute)
		c.wantReplicas("123")
	}
}

func TestReplicaOfAFailedDirectoryIsReplaced(t *testing.T) {
	c := newCluster(t, "abcc", ids{1, 2, 3})
	c.commit(&record.BrokerRegistrationChangeRecord{BrokerID: 3, LogDirs: []record.UUID{dirOf(3, 1)}})
	c.run(delay)
	c.wantReplicas("123")
	c.run(time.Minute)
	c.wantReplicas("124")
}

func TestReplacementKeepsUnregisteredAndCordonedReplicas(t *testing.T) {
	c := newCluster(t, "abcbc", ids{1, 2, 3})
	c.stop(2, 3)
	c.decide(&record.UnregisterBrokerRecord{BrokerID: 2}, &record.UnregisterBrokerRecord{BrokerID: 3},
		&record.BrokerRegistrationChangeRecord{BrokerID: 1, CordonedLogDirs: []record.UUID{dirOf(1, 0)}})
	c.run(delay + time.Minute)
	c.wantReplicas("145")
}

func TestReplacementWaitsForAnotherBroker(t *testing.T) {
	c := newCluster(t, "abc", ids{1, 2, 3})
	c.stop(3)
	c.run(delay + time.Minute)
	c.wantStatus(healing.Blocked, healing.NoBroker)
	c.commit(registration(4, "c"))
	c.run(10 * time.Second)
	c.wantReplicas("124")
}

func TestReplacementNeedsNoReports(t *testing.T) {
	c := newCluster(t, "abcc", ids{1, 2, 3})
	c.silent = ids{1, 2, 4}
	c.stop(3)
	c.run(delay + time.Minute)
	c.wantReplicas("124")
	c.wantStatus(healing.Blocked, healing.NoReport)
}

func TestSmallestISRIsRepairedFirst(t *testing.T) {
	c := newCluster(t, "abcc", ids{1, 2, 3}, ids{1, 3})
	c.set(healingconfig.MovesMax, "1")
	c.set(healingconfig.ExcludedBrokers, "2")
	c.stuck = true
	c.stop(3)
	c.run(delay + time.Minute)
	c.failOver()
	c.run(time.Minute)
	c.wantReplicas("123 134")
}

func TestMassFailureStopsTheDelay(t *testing.T) {
	suite.LongOnly(t)
	c := newCluster(t, "abcabc", ids{1, 2, 3}, ids{1, 5, 6})
	c.stop(2, 3, 5)
	c.run(2 * delay)
	c.wantStatus(healing.Paused, healing.MassFailure)
	c.restart(2)
	c.restart(5)
	c.run(delay - time.Minute)
	c.wantReplicas("123 156")
	c.run(2 * time.Minute)
	c.wantReplicas("126 156")
}

func TestLostRackDoesNotFillTheOthers(t *testing.T) {
	suite.LongOnly(t)
	c := newCluster(t, "abca", times(10, ids{1, 2, 3})...)
	c.otherBytes[dirOf(4, 0)] = 70 * gib
	c.stop(3)
	c.run(delay + time.Minute)
	c.wantCount(4, 5)
	c.wantStatus(healing.Blocked, healing.NoSpace)
}

// replacing returns a cluster in which broker 4 replaces broker 3 without progress.
func replacing(t *testing.T) *cluster {
	c := newCluster(t, "abccab", ids{1, 2, 3})
	c.set(healingconfig.ExcludedBrokers, "6")
	c.stuck = true
	c.stop(3)
	c.run(delay + time.Minute)
	c.wantReplicas("1234")
	return c
}

func TestReturnCancelsTheReplacement(t *testing.T) {
	c := replacing(t)
	c.restart(3)
	c.run(time.Second)
	c.wantReplicas("123")
}

func TestLostTargetIsReplaced(t *testing.T) {
	suite.LongOnly(t)
	c := replacing(t)
	c.stop(4)
	c.stuck = false
	c.run(delay + time.Minute)
	c.wantReplicas("125")
}

func TestStalledMoveIsReportedAndRetargeted(t *testing.T) {
	suite.LongOnly(t)
	c := replacing(t)
	c.run(delay / 2)
	c.wantStatus(healing.Moving, healing.StalledMove)
	c.run(delay / 2)
	c.wantReplicas("1235")
}

func TestMoveWithoutALeaderKeepsItsPartialCopy(t *testing.T) {
	suite.LongOnly(t)
	c := replacing(t)
	c.set(healingconfig.FailedMax, "100")
	c.stop(1, 2)
	c.run(3 * delay)
	c.wantReplicas("1234")
}

func TestDeletionClearsTheLedger(t *testing.T) {
	c := replacing(t)
	c.commit(ledger.Pinned.Put(c.Image, ordersID, ledger.Partitions{1})...)
	c.decide(&record.RemoveTopicRecord{TopicID: ordersID})
	c.wantStatus(healing.Moving)
	c.run(time.Minute)
	c.wantStatus(healing.Idle)
	if len(ledger.Moves(c.Image))+ledger.Pinned.Of(c.Image, ordersID).Count() > 0 {
		t.Error("the ledger still has the topic")
	}
}

func TestReplacementDisplacesAnotherMove(t *testing.T) {
	c := newCluster(t, "aabb", ids{1, 2}, ids{1, 4})
	c.set(healingconfig.MovesMax, "1")
	c.set(healingconfig.Delay, "10000")
	c.stuck = true
	c.run(15 * time.Second)
	c.wantReplicas("123 14")
	c.stop(4)
	c.run(20 * time.Second)
	c.wantReplicas("12 134")
}

func TestMixedClusterOnlyPlans(t *testing.T) {
	c := newCluster(t, "abcc", ids{1, 2, 3})
	old := registration(2, "b")
	old.Features = nil
	c.commit(old)
	c.stop(3)
	c.run(delay + time.Minute)
	c.wantStatus(healing.Proposing, healing.MixedVersions)
	c.commit(registration(2, "b"))
	c.run(time.Minute)
	c.wantReplicas("124")
}

func TestTwoLostReplicasUseTheHighWatermarkOfTheirRacks(t *testing.T) {
	c := newCluster(t, "abcabc", times(4, ids{1, 2, 3})...)
	for _, id := range (ids{4, 5, 6}) {
		c.otherBytes[dirOf(id, 0)] = 80 * gib
	}
	c.stop(1, 2)
	c.run(delay + time.Minute)
	c.wantReplicas("345 345 345 345")
}

func TestDeadTargetDoesNotHoldUpOtherReplacements(t *testing.T) {
	c := newCluster(t, "abccab", times(2, ids{1, 2, 3})...)
	c.set(healingconfig.MovesMax, "1")
	c.stuck = true
	c.stop(3)
	c.run(delay + time.Minute)
	c.stop(4)
	c.stuck = false
	c.run(delay / 3)
	c.wantCount(3, 0)
}

func TestNewTopicsAvoidALostRack(t *testing.T) {
	c := newCluster(t, "aab", ids{1, 3})
	c.stop(3)
	c.run(delay + time.Minute)
	v := c.view()
	v.Random = c.World.Random
	records, _ := controller.CreateTopics(v, &kafka.Caller{}, &kmsg.CreateTopicsRequest{
		TimeoutMillis: 1000, Topics: []kmsg.CreateTopicsRequestTopic{
			{Topic: "clicks", NumPartitions: 3, ReplicationFactor: 2}}})
	c.commit(records...)
	c.wantCount(2, 4)
	c.wantCount(3, 0)
}

func TestPartialCopyIsElectedOnlyByAnOperator(t *testing.T) {
	c := replacing(t)
	c.set(config.UncleanLeaderElection, "true")
	c.stop(1, 2, 4)
	c.restart(4)
	c.commit(c.view().ElectUnclean()...)
	c.restart(2)
	c.commit(c.view().ElectUnclean()...)
	c.stop(2)
	if p := c.Image.Partition(orders(0)); p.Leader != kafka.NoBroker {
		t.Fatalf("broker %d leads", p.Leader)
	}
	c.electUnclean()
	if p := c.Image.Partition(orders(0)); p.Leader != 4 {
		t.Errorf("the operator has elected %d", p.Leader)
	}
}

func TestFailingTopicDoesNotStarveOthers(t *testing.T) {
	suite.LongOnly(t)
	c := newCluster(t, "abcc", times(9, ids{1, 2, 3})...)
	clicks := kafka.TopicID{9}
	c.commit(&record.TopicRecord{Name: "clicks", TopicID: clicks},
		&record.PartitionRecord{TopicID: clicks, Replicas: ids{1, 2, 3}, ISR: ids{1, 2, 3}, Leader: 1})
	c.set(healingconfig.MovesMax, "1")
	c.stuck = true
	c.stop(3)
	c.run(2*delay + time.Minute)
	if running := c.status().Running; running[0].Topic != "clicks" {
		t.Errorf("after a failed move of orders, the next is %+v", running)
	}
}

func TestDirectoriesOnOneFileSystemShareItsSpace(t *testing.T) {
	c := newCluster(t, "abcc", times(8, ids{1, 2, 3})...)
	target := registration(4, "c")
	target.LogDirs = append(target.LogDirs, dirOf(4, 1))
	c.commit(target)
	c.otherBytes[dirOf(4, 0)] = 82 * gib
	c.otherBytes[dirOf(4, 1)] = 82 * gib
	c.stuck = true
	c.stop(3)
	c.run(delay + time.Minute)
	c.wantCount(4, 3)
}
