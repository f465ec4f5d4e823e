package healer

import (
	"math/rand/v2"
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

// newSmallCluster has one broker, whose topic follows the cluster.
func newSmallCluster(t *testing.T, partitions int) *cluster {
	c := newCluster(t, "a", times(partitions, ids{1})...)
	c.commit(c.view().AdoptFactors()...)
	return c
}

func (c *cluster) join(id kafka.BrokerID, rack string) { c.commit(registration(id, rack)) }

func (c *cluster) wantGrowing(want int) {
	c.t.Helper()
	if s := c.status(); s.GrowingCount != want {
		c.t.Fatalf("want %d growing partitions, got %+v", want, s)
	}
}

func TestDefaultFactorFollowsTheClusterUpToThree(t *testing.T) {
	c := newSmallCluster(t, 2)
	c.run(time.Minute)
	c.wantGrowing(0)
	c.join(2, "b")
	c.wantGrowing(2)
	c.run(10 * time.Second)
	c.wantReplicas("12 12")
	c.wantGrowing(0)
	c.join(3, "c")
	c.join(4, "a")
	c.run(2 * delay)
	c.wantReplicas("123 123")
	c.wantStatus(healing.Idle)
}

func TestGrowthContinuesAcrossAFailover(t *testing.T) {
	c := newSmallCluster(t, 1)
	c.join(2, "b")
	c.join(3, "c")
	c.stuck = true
	c.run(10 * time.Second)
	c.failOver()
	c.run(10 * time.Second)
	if running := c.status().Running; len(running) != 1 || len(running[0].To) != 2 {
		t.Fatalf("the running moves are %+v", running)
	}
	c.stuck = false
	c.run(time.Minute)
	c.wantReplicas("123")
}

func TestGrowthAndReplacementCombine(t *testing.T) {
	c := newCluster(t, "ab", ids{1, 2})
	c.commit(c.view().AdoptFactors()...)
	c.stop(2)
	c.run(delay + time.Minute)
	c.join(3, "b")
	c.join(4, "c")
	c.run(time.Minute)
	c.wantReplicas("134")
}

func TestOperatorsChoiceStopsGrowth(t *testing.T) {
	suite.LongOnly(t)
	for name, choose := range map[string]func(*cluster){
		"factor":   func(c *cluster) { c.commit(ledger.Chosen.Put(ordersID)) },
		"replicas": func(c *cluster) { c.reassign(0, 1) },
		"excluded": func(c *cluster) { c.set(healingconfig.ExcludedTopics, "orders") },
		"mode":     func(c *cluster) { c.set(healingconfig.Mode, healingconfig.Plan) },
		"drained":  func(c *cluster) { c.set(healingconfig.DrainedBrokers, "2") },
		"cancelled": func(c *cluster) {
			c.stuck = true
			c.run(10 * time.Second)
			c.reassign(0)
			c.stuck = false
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newSmallCluster(t, 1)
			c.join(2, "b")
			choose(c)
			c.run(delay)
			c.wantReplicas("1")
			c.wantGrowing(0)
		})
	}
}

func TestGrowthReportsALackOfSpace(t *testing.T) {
	c := newSmallCluster(t, 1)
	c.join(2, "b")
	c.otherBytes[dirOf(2, 0)] = 85 * gib
	c.run(2 * time.Minute)
	c.wantReplicas("1")
	c.wantStatus(healing.Blocked, healing.NoSpace)
	c.wantGrowing(0) // so that nothing waits for it
}

func TestGrowthWaitsForTheEndOfAnUpgrade(t *testing.T) {
	c := newSmallCluster(t, 1)
	old := registration(2, "b")
	old.Features = []record.Feature{{Name: healing.Feature, Max: 1}}
	c.commit(old)
	c.run(time.Minute)
	c.wantReplicas("1")
	c.join(2, "b")
	c.run(time.Minute)
	c.wantReplicas("12")
}

func TestDrainedTopicGrowsAgain(t *testing.T) {
	c := newCluster(t, "abc", ids{1, 2, 3})
	c.set(healingconfig.DrainedBrokers, "3")
	q := kmsg.NewPtrAlterPartitionAssignmentsRequest()
	q.Topics = []kmsg.AlterPartitionAssignmentsRequestTopic{{Topic: "orders",
		Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{{Replicas: []int32{1, 2}}}}}
	healing.MarkPlanned(q)
	c.request(q)
	c.run(time.Minute)
	c.wantReplicas("12")
	c.join(4, "c")
	c.run(time.Minute)
	c.wantReplicas("124")
}

func TestAdoptionOfUnrecordedFactors(t *testing.T) {
	for name, test := range map[string]struct {
		racks       string
		assignments []ids
		want        ledger.Factor
	}{
		"single node":        {"a", []ids{{1}}, ledger.Default},
		"two nodes":          {"ab", []ids{{1, 2}}, ledger.Default},
		"on the first node":  {"abc", []ids{{1}}, ledger.Default},
		"on a later node":    {"abc", []ids{{2}}, ledger.Chosen},
		"before others came": {"abc", []ids{{1}, {1}}, ledger.Default},
		"spread":             {"abc", []ids{{1, 2}, {2, 3}}, ledger.Chosen},
		"three replicas":     {"abc", []ids{{1, 2, 3}}, ledger.Unrecorded},
	} {
		c := newCluster(t, test.racks, test.assignments...)
		c.commit(c.view().AdoptFactors()...)
		if got := ledger.FactorOf(c.Image, ordersID); got != test.want {
			t.Errorf("%s: the factor is %q, want %q", name, got, test.want)
		}
		c.join(9, "z")
		if again := c.view().AdoptFactors(); len(again) > 0 {
			t.Errorf("%s: the topic is adopted again", name)
		}
	}
}

func TestDeletionRemovesTheFactor(t *testing.T) {
	c := newSmallCluster(t, 1)
	c.decide(&record.RemoveTopicRecord{TopicID: ordersID})
	if got := ledger.FactorOf(c.Image, ordersID); got != ledger.Unrecorded {
		t.Errorf("the factor is %q", got)
	}
}

// With two replicas, the transaction log would need both brokers.
func TestTransactionLogWaitsForTheThirdBroker(t *testing.T) {
	c := newCluster(t, "a", ids{1})
	q := controller.TransactionTopicRequest(c.view())
	q.Topics[0].ReplicationFactor = 1
	v := c.view()
	v.Random = rand.New(rand.NewPCG(1, 2))
	records, response := controller.CreateTopics(v, nil, q)
	c.commit(Amend(c.Image, q, response, records)...)
	topic := c.Image.Topic(kafka.TransactionStateTopic)
	c.join(2, "b")
	withTwo := c.view().ReplicasMin(topic)
	c.join(3, "c")
	if withThree := c.view().ReplicasMin(topic); withTwo != 0 || withThree != 3 {
		t.Errorf("the topic grows to %d replicas on two brokers, and to %d on three", withTwo, withThree)
	}
}
