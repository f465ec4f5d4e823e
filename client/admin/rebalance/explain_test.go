package rebalance

import (
	"testing"

	"odradek/core/kafka"
	"odradek/core/protocol/healing"
	"odradek/dev/testkit/suite"
)

func TestOfflineReplicaIsReplacedOrReported(t *testing.T) {
	planFor := func(brokers int32) *Plan {
		l := layoutOf(brokers, []int32{1, 2})
		p := l.partition(idOf("a", 0))
		p.OfflineReplicas = []int32{2}
		l.Metadata.Topics["a"].Partitions[0] = p
		return l.mustPlan(t, kafka.NoBroker)
	}
	expect(t, targets(planFor(3)), "[0:[1 3]]")
	plan := planFor(2)
	expect(t, plan.Moves, "[]")
	expectPart(t, plan.Obstacles, "the offline replicas of 1 partition: a-0")
}

func TestFullRackIsReportedWithTheWatermarks(t *testing.T) {
	l := layoutOf(3, []int32{1, 2}).fill(50, 50, 95)
	l.Healing = &healing.Status{}
	for i, rack := range []string{"a", "a", "b"} {
		l.Metadata.Brokers[i].Rack = &rack
	}
	plan := l.mustPlan(t, kafka.NoBroker)
	expect(t, plan.Moves, "[]")
	expectPart(t, plan.Obstacles, "directory /d of broker 3 stays above 85%")
	expectPart(t, plan.Obstacles, "rack diversity cannot be repaired for 1 partition: a-0")
	expectPart(t, plan.Obstacles, "raise cluster.healing.disk.high.percent")
}

func TestReplicationFactorRisesAsFarAsThereAreBrokers(t *testing.T) {
	l := layoutOf(2, []int32{1})
	l.Healing = &healing.Status{Pinned: []string{"a-0"}, PinnedCount: 3}
	plan := suite.Must(l.Plan(Goal{Drained: kafka.NoBroker, ReplicasMin: 3}))
	expect(t, targets(plan), "[0:[1 2]]")
	expect(t, plan.Unplaced, "[]")
	expectPart(t, plan.Obstacles, "only 2 brokers can receive replicas")
	expectPart(t, plan.Notes, "may move pinned partitions (a-0 and 2 more)")
}

func TestDrainWithoutATargetNamesTheExclusion(t *testing.T) {
	l := layoutOf(2, []int32{1})
	l.Healing = &healing.Status{ExcludedBrokers: []kafka.BrokerID{2}}
	plan, err := l.Plan(Goal{Drained: 1})
	expect(t, err, ErrNoBroker.Error())
	expectPart(t, plan.Notes, "include --broker 2")
}
