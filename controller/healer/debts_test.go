package healer

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/controller/ledger"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/core/protocol/healing"
	"odradek/core/protocol/healing/healingconfig"
	"odradek/dev/testkit/suite"
)

// shortDelay keeps these tests quick. afterDelay is enough for the moves that follow it.
const (
	shortDelay = 2 * time.Minute
	afterDelay = shortDelay + time.Minute
)

func newQuickCluster(t *testing.T, racks string, assignments ...ids) *cluster {
	c := newCluster(t, racks, assignments...)
	c.set(healingconfig.Delay, millis(shortDelay))
	return c
}

// lose stops a broker until its replicas are replaced.
func (c *cluster) lose(id kafka.BrokerID) {
	c.t.Helper()
	c.stop(id)
	c.run(afterDelay)
	c.wantCount(id, 0)
}

// wantRestored checks the replicas with their order, and that nothing remains to be done.
func (c *cluster) wantRestored(want ...ids) {
	c.t.Helper()
	var got []ids
	for _, p := range c.Image.Topic("orders").Partitions() {
		got = append(got, p.Replicas)
	}
	if fmt.Sprint(got) != fmt.Sprint(want) {
		c.t.Fatalf("the replicas are %v, want %v\n%+v", got, want, c.status())
	}
	if debts := ledger.Debts(c.Image); len(debts) > 0 {
		c.t.Fatalf("the ledger still has %v", debts)
	}
	c.wantStatus(healing.Idle)
}

func TestMaintenanceOnHalfOfTheBrokersRestoresEveryAssignment(t *testing.T) {
	suite.LongOnly(t)
	var original []ids
	for i := range kafka.BrokerID(12) {
		original = append(original, ids{i%6 + 1, (i+1)%6 + 1, (i+2)%6 + 1})
	}
	for _, racks := range []string{"aaaaaaa", "abcabca"} {
		for _, pause := range []time.Duration{0, afterDelay} {
			c := newQuickCluster(t, racks, original...)
			for _, id := range (ids{4, 5, 6}) {
				c.lose(id)
				c.restart(id)
				c.failOver()
				c.run(pause)
			}
			c.run(2 * afterDelay)
			c.wantRestored(original...) // the new broker 7 is empty again
		}
	}
}

func TestReturnsFollowAChainOfSubstitutes(t *testing.T) {
	for _, returning := range []ids{{4, 5}, {5, 4}} {
		c := newQuickCluster(t, "cabcc", ids{4, 2, 3})
		c.set(healingconfig.ExcludedBrokers, "1")
		c.lose(4)
		c.wantReplicas("235")
		c.set(healingconfig.ExcludedBrokers, "")
		c.lose(5)
		c.restart(returning[0])
		c.run(afterDelay)
		c.wantCount(returning[0], 1)
		c.restart(returning[1])
		c.run(afterDelay)
		c.wantRestored(ids{4, 2, 3})
	}
}

func TestFlappingBrokerGetsNothingBack(t *testing.T) {
	c := newQuickCluster(t, "abcc", ids{3, 1, 2})
	c.lose(3)
	for range 3 {
		c.restart(3)
		c.run(shortDelay - 10*time.Second)
		c.wantStatus(healing.Waiting)
		c.wantCount(3, 0)
		c.stop(3)
	}
	c.restart(3)
	c.run(afterDelay)
	c.wantRestored(ids{3, 1, 2})
}

func TestReturnWaitsForItsObstacle(t *testing.T) {
	suite.LongOnly(t)
	setting := func(name, value, lifted string) func(*cluster, bool) {
		return func(c *cluster, on bool) { c.set(name, map[bool]string{true: value, false: lifted}[on]) }
	}
	registered := func(change func(*record.RegisterBrokerRecord)) func(*cluster, bool) {
		return func(c *cluster, on bool) {
			r := registration(3, "c")
			if on {
				change(r)
			}
			c.commit(r)
		}
	}
	for name, obstruct := range map[string]func(*cluster, bool){
		"excluded broker": setting(healingconfig.ExcludedBrokers, "3", ""),
		"drained broker":  setting(healingconfig.DrainedBrokers, "3", ""),
		"excluded topic":  setting(healingconfig.ExcludedTopics, "orders", ""),
		"pause":           setting(healingconfig.Pause, millis(time.Hour), "0"),
		"mode":            setting(healingconfig.Mode, healingconfig.Plan, healingconfig.Repair),
		"rack":            registered(func(r *record.RegisterBrokerRecord) { r.Rack = new("a") }),
		"cordon": registered(func(r *record.RegisterBrokerRecord) {
			r.CordonedLogDirs = r.LogDirs
		}),
		"space": func(c *cluster, on bool) {
			c.otherBytes[dirOf(3, 0)] = map[bool]int64{true: 80 * gib}[on]
		},
		"pin": func(c *cluster, on bool) {
			c.unpin()
			if on {
				c.commit(ledger.Pinned.Put(c.Image, ordersID, ledger.Partitions{1})...)
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newQuickCluster(t, "abcc", ids{3, 1, 2})
			c.lose(3)
			c.restart(3)
			obstruct(c, true)
			c.run(2 * afterDelay)
			c.wantReplicas("124")
			obstruct(c, false)
			c.run(afterDelay)
			c.wantRestored(ids{3, 1, 2})
		})
	}
}

func TestCancelledReturnIsRepeated(t *testing.T) {
	c := newQuickCluster(t, "abcc", ids{3, 1, 2})
	c.lose(3)
	c.restart(3)
	c.stuck = true
	c.run(afterDelay)
	c.wantReplicas("1234")
	c.lose(3)
	c.stuck = false
	c.restart(3)
	c.run(afterDelay)
	c.wantRestored(ids{3, 1, 2})
}

func TestOperatorsDecisionsEndDebts(t *testing.T) {
	for name, test := range map[string]struct {
		decide func(*cluster)
		want   []ids
	}{
		"reassignment": {func(c *cluster) {
			c.reassign(0, 2, 4)
			c.unpin()
		}, []ids{{2, 4}, {1, 3}}},
		"balance": {func(c *cluster) {
			q := &kmsg.AlterPartitionAssignmentsRequest{TimeoutMillis: 1000,
				Topics: []kmsg.AlterPartitionAssignmentsRequestTopic{{Topic: "orders",
					Partitions: []kmsg.AlterPartitionAssignmentsRequestTopicPartition{
						{Replicas: []int32{3, 2}}}}}}
			healing.MarkPlanned(q)
			c.request(q)
		}, []ids{{3, 2}, {1, 4}}},
		"removal": {func(c *cluster) {
			c.decide(&record.UnregisterBrokerRecord{BrokerID: 3})
			c.commit(registration(3, "b"))
		}, []ids{{2, 4}, {1, 4}}},
	} {
		t.Run(name, func(t *testing.T) {
			c := newQuickCluster(t, "aabb", ids{2, 3}, ids{1, 3})
			c.lose(3)
			c.restart(3)
			test.decide(c)
			c.run(afterDelay)
			c.wantRestored(test.want...)
		})
	}
}

func TestReplicasReturnWithARepairedOrReplacedDisk(t *testing.T) {
	for _, dir := range []record.UUID{dirOf(3, 0), dirOf(3, 2)} {
		c := newQuickCluster(t, "abcc", ids{3, 1, 2})
		r := registration(3, "c")
		r.LogDirs = []record.UUID{dirOf(3, 1)}
		c.commit(r)
		c.run(3 * afterDelay)
		c.wantReplicas("124")
		c.wantStatus(healing.Idle)
		r = registration(3, "c")
		r.LogDirs = []record.UUID{dirOf(3, 1), dir}
		c.commit(r)
		c.run(afterDelay)
		c.wantRestored(ids{3, 1, 2})
	}
}

func TestReliefIsNotReturned(t *testing.T) {
	c := newQuickCluster(t, "aabb", ids{1, 3})
	c.lose(3)
	c.otherBytes[dirOf(1, 0)] = 85 * gib
	c.run(time.Minute)
	c.wantReplicas("24")
	c.otherBytes[dirOf(1, 0)] = 0
	c.restart(3)
	c.run(afterDelay)
	c.wantRestored(ids{2, 3})
}

func TestDebtsEndWithTheirTopicOrInTheModeBalance(t *testing.T) {
	for _, r := range []record.Record{&record.RemoveTopicRecord{TopicID: ordersID},
		clusterSetting(healingconfig.Mode, new(healingconfig.Balance))} {
		c := newQuickCluster(t, "abcc", ids{3, 1, 2})
		c.lose(3)
		c.decide(r)
		c.run(time.Minute)
		if debts := ledger.Debts(c.Image); len(debts) > 0 {
			t.Errorf("after %+v, the ledger has %v", r, debts)
		}
	}
}
