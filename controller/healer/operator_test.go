package healer

import (
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller"
	"odradek/controller/ledger"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/core/protocol/healing"
	"odradek/core/protocol/healing/healingconfig"
	"odradek/dev/testkit/suite"
)

func TestOperatorsPlacementHoldsUntilItIsUnpinned(t *testing.T) {
	c := newCluster(t, "aab", ids{1, 3})
	c.reassign(0, 1, 2)
	c.failOver()
	c.run(delay)
	c.wantReplicas("12")
	c.wantStatus(healing.Blocked, healing.Pinned)
	c.unpin()
	c.run(2 * time.Minute)
	c.wantCount(3, 1)
}

func TestOperatorsMoveIsNotTouched(t *testing.T) {
	c := newCluster(t, "abcd", ids{1, 2})
	c.stop(3)
	c.reassign(0, 1, 3)
	c.run(2 * delay)
	c.wantReplicas("123")
	c.wantStatus(healing.Blocked, healing.OperatorMove)
}

func TestCancellationHoldsForOneLoss(t *testing.T) {
	suite.LongOnly(t)
	c := replacing(t)
	c.reassign(0)
	c.stuck = false
	c.failOver()
	c.run(2 * delay)
	c.wantReplicas("123")
	c.wantStatus(healing.Blocked, healing.Pinned)

	c.restart(3)
	c.run(time.Minute)
	c.stop(3)
	c.run(delay + time.Minute)
	c.wantReplicas("124")
}

func TestExclusionCancelsAndPreventsMoves(t *testing.T) {
	c := replacing(t)
	c.set(healingconfig.ExcludedTopics, "clicks, ord*")
	c.run(time.Minute)
	c.wantReplicas("123")
	c.wantStatus(healing.Blocked, healing.Excluded)
}

func TestExclusionEndsWithTheRegistration(t *testing.T) {
	c := newCluster(t, "aa", times(4, ids{1})...)
	c.set(healingconfig.Mode, healingconfig.Balance)
	c.set(healingconfig.DrainedBrokers, "2")
	c.run(delay)
	c.wantCount(2, 0)
	c.set(healingconfig.ExcludedBrokers, "2")
	c.decide(&record.UnregisterBrokerRecord{BrokerID: 2})
	c.commit(registration(2, "a"))
	c.run(2 * time.Minute)
	c.wantCount(2, 2)
}

func TestPauseExpiresAcrossFailovers(t *testing.T) {
	c := newCluster(t, "aab", ids{1, 2})
	c.set(healingconfig.Pause, millis(10*time.Minute))
	for range 3 {
		c.run(190 * time.Second)
		c.wantStatus(healing.Paused)
		c.failOver()
	}
	c.wantCount(3, 0)
	c.run(2 * time.Minute)
	c.wantCount(3, 1)
	if pause := SettingsOf(c.view()).pause; pause != 0 {
		t.Errorf("the setting is still %v", pause)
	}
}

func TestPauseCanBeRenewedWithTheSameValue(t *testing.T) {
	c := newCluster(t, "a", ids{1})
	for range 3 {
		c.set(healingconfig.Pause, "30000")
		c.run(20 * time.Second)
		c.wantStatus(healing.Paused)
	}
}

func TestCancellationRestoresTheOrderAndHoldsIfTheSourceIsDown(t *testing.T) {
	c := newCluster(t, "aaa", ids{1, 2})
	c.otherBytes[dirOf(1, 0)] = 85 * gib
	c.stuck = true
	c.run(time.Minute)
	c.wantReplicas("123")
	c.stop(1)
	c.reassign(0)
	c.run(delay + time.Minute)
	if got := c.Image.Partition(orders(0)).Replicas; !slices.Equal(got, ids{1, 2}) {
		t.Errorf("the replicas are %v", got)
	}
}

func TestAMoveDoesNotRaiseTheFactorOfAddedPartitions(t *testing.T) {
	c := replacing(t)
	v := c.view()
	v.Random = c.World.Random
	records, _ := controller.CreatePartitions(v, &kafka.Caller{}, &kmsg.CreatePartitionsRequest{
		TimeoutMillis: 1000, Topics: []kmsg.CreatePartitionsRequestTopic{{Topic: "orders", Count: 2}}})
	c.commit(records...)
	c.wantReplicas("1234 245")
}

func TestPlannedMoveToAnExcludedBrokerIsRejected(t *testing.T) {
	c := newCluster(t, "aaa", ids{1, 2})
	c.set(healingconfig.ExcludedBrokers, "2,3")
	c.run(time.Second)
	if c.healer.reassign(orders(0), ids{1, 3}) != nil {
		t.Error("an excluded broker gains a replica")
	}
	if c.healer.reassign(orders(0), ids{2, 1}) == nil {
		t.Error("an excluded broker cannot keep its replica")
	}
}

func TestABrokerWhoseFileForbidsMovesStopsThemUntilAModeIsSet(t *testing.T) {
	suite.LongOnly(t)
	c := newCluster(t, "abb", ids{1, 2})
	cautious := registration(2, "b")
	cautious.Features = append(cautious.Features, record.Feature{Name: ledger.NoMovesFeature, Max: 1})
	c.commit(cautious)
	c.run(time.Minute)
	c.stop(2)
	c.run(2 * delay)
	c.wantReplicas("12")
	c.set(healingconfig.Mode, healingconfig.Repair)
	c.run(time.Minute)
	c.wantReplicas("13")
}

func TestAStandbyControllerWhoseFileForbidsMovesStopsThem(t *testing.T) {
	suite.LongOnly(t)
	c := newCluster(t, "abb", ids{1, 2})
	c.commit(&record.RegisterControllerRecord{ControllerID: 9, Features: []record.Feature{
		{Name: healing.Feature, Max: 1}, {Name: ledger.NoMovesFeature, Max: 1}}})
	c.stop(2)
	c.run(2 * delay)
	c.wantReplicas("12")
}

func TestDisablingConfluentsBalancerStopsMovesUntilAModeIsSet(t *testing.T) {
	suite.LongOnly(t)
	c := newCluster(t, "abb", ids{1, 2})
	c.set("confluent.balancer.enable", "false")
	c.stop(2)
	c.run(2 * delay)
	c.wantReplicas("12")
	c.set(healingconfig.Mode, healingconfig.Repair)
	c.run(time.Minute)
	c.wantReplicas("13")
}
