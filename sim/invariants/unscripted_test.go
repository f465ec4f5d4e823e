package invariants

import (
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/record"
	"odradek/dev/testkit/suite"
	"odradek/sim/server"
)

func TestSingleNodeHasNoChecker(t *testing.T) {
	c := Start(Config{Nodes: make([]*server.Node, 1), Unscripted: true})
	if c != nil {
		t.Fatal("a single node has a checker")
	}
	c.HandleEvent(nil, broker.TruncationEvent)
	c.CheckAcknowledged(kafka.TopicPartition{}, 0)
	c.CheckEpochs()
}

func TestUncleanElectionExemptsItsPartition(t *testing.T) {
	const setting = config.UncleanLeaderElection
	for _, test := range []struct {
		name, static string
		request      kmsg.Request
	}{
		{"static", "true", nil},
		{"dynamic", "false", configure("", setting, "true")},
		{"topic", "false", configure("orders", setting, "true")},
		{"request", "false", electUncleanly("orders")},
	} {
		t.Run(test.name, func(t *testing.T) {
			c := newCluster(t, 1, 5, "min.insync.replicas=1", setting+"="+test.static)
			c.admin(createTopic("orders", 1, 2))
			c.admin(createTopic("other", 1, 2, 3))
			c.commit("orders")
			c.steps(c.node(2).Kill)
			lost := c.commit("orders")
			last := c.commit("orders")
			c.steps(c.node(1).Kill)
			c.expectExempt("orders", false)
			c.steps(c.node(2).Start)
			if test.request != nil {
				c.admin(test.request)
			}
			if offset := c.commit("orders"); offset != lost {
				t.Fatalf("wrote at %d, want offset %d to be reused", offset, lost)
			}
			c.CheckAcknowledged(c.id("orders"), last+1) // a late response of the deposed leader
			c.steps(c.node(1).Start)
			c.expectExempt("orders", true)
			c.expectExempt("other", false)

			c.admin(deleteTopic("orders"))
			c.admin(createTopic("orders", 1, 2))
			c.commit("orders")
			c.expectExempt("orders", false)
			if len(c.committed) != 2 {
				t.Errorf("%d partitions are tracked, want 2", len(c.committed))
			}
		})
	}
}

func TestOnlyTheLossOfAllCachesExempts(t *testing.T) {
	for _, policy := range []string{config.FlushDurable, config.FlushBackground} {
		t.Run(policy, func(t *testing.T) {
			c := newCluster(t, 1, 3, "min.insync.replicas=1", "flush.policy="+policy)
			c.admin(createTopic("single", 1))
			c.admin(createTopic("orders", 1, 2, 3))
			crash := func(how func(*server.Node), nodes ...*server.Node) {
				c.commit("single")
				c.commit("orders")
				for _, n := range nodes {
					how(n)
					n.Start()
				}
				c.run(20 * time.Second)
			}
			crash((*server.Node).Kill, c.node(1))
			c.expectExempt("single", false)
			crash((*server.Node).PowerLoss, c.node(1))
			c.expectExempt("single", policy == config.FlushBackground)
			c.expectExempt("orders", false)
			crash((*server.Node).PowerLoss, c.config.Nodes...)
			c.expectExempt("orders", policy == config.FlushBackground)
			c.commit("orders")
		})
	}
}

func TestRecoveryAfterAKillExemptsNothing(t *testing.T) {
	c := newCluster(t, 1, 5, "min.insync.replicas=1", "flush.policy=background")
	c.admin(createTopic("orders", 1, 2))
	c.steps(c.node(2).Kill)
	c.commit("orders")
	c.steps(c.node(1).Kill, c.node(1).Start)
	if p := c.partition("orders"); len(p.LastKnownELR) != 1 {
		t.Fatalf("no unclean recovery: %+v", p)
	}
	c.steps(c.node(2).Start)
	c.commit("orders")
	c.expectExempt("orders", false)
}

func TestELRFollowsTheSettings(t *testing.T) {
	for _, change := range []kmsg.Request{configure("orders", config.MinInsyncReplicas, "1"),
		setELR(0)} {
		c := newCluster(t, 1, 3, "min.insync.replicas=3")
		c.admin(createTopic("orders", 1, 2, 3))
		c.steps(c.node(1).Stop)
		before := c.partition("orders").ELR
		c.admin(change)
		if after := c.partition("orders").ELR; len(before) != 1 || len(after) != 0 {
			t.Errorf("%T changed the ELR from %v to %v", change, before, after)
		}
	}
}

func TestReassignmentAndDeletionExemptNothing(t *testing.T) {
	c := newCluster(t, 1, 3, "min.insync.replicas=1")
	c.admin(createTopic("orders", 1))
	c.commit("orders")
	c.call(c.node(1), deleteRecords("orders"))
	c.admin(reassign("orders", 2, 3))
	c.commit("orders")
	p, start := c.partition("orders"), c.committed[c.id("orders")].start
	if !slices.Equal(p.Replicas, []kafka.BrokerID{2, 3}) || start != 1 {
		t.Fatalf("log start offset %d, %+v", start, p)
	}
	c.expectExempt("orders", false)
}

// Neither a topic's name nor settings that merely permit a loss hide a violation.
func TestLostRecordIsDetected(t *testing.T) {
	c := newCluster(t, 1, 3, "min.insync.replicas=1", "flush.policy=background",
		"unclean.leader.election.enable=true")
	c.admin(createTopic("unclean", 1))
	c.commit("unclean")
	const segment = "unclean-0/00000000000000000000.log"
	n := c.node(1)
	old, _ := n.Disk().Contents(segment)
	c.commit("unclean")
	n.Kill()
	n.Disk().Put(segment, old)
	n.Start()
	c.world.RunFor(20 * time.Second)
	c.expectViolation("I-NoCommittedLost", "I-LeaderCompleteness") // whichever is checked first
}

func TestEarlyAcknowledgementIsDetected(t *testing.T) {
	c := newCluster(t, 1, 2)
	c.admin(createTopic("orders", 1, 2))
	c.CheckAcknowledged(c.id("orders"), c.commit("orders")+1)
	c.expectViolation("I-AckImpliesCommitted")
}

func TestIllegalPartitionChangeIsDetected(t *testing.T) {
	for rule, edit := range map[string]func(*record.PartitionChangeRecord){
		"I-UncleanExclusion": func(r *record.PartitionChangeRecord) {
			r.Leader = 3
			r.ISR = []kafka.BrokerID{3}
			r.RecoveryState = record.Recovering
		},
		"I-ELRShape": func(r *record.PartitionChangeRecord) {
			r.ISR = []kafka.BrokerID{1}
			r.ELR = []kafka.BrokerID{2}
		},
	} {
		t.Run(rule, func(t *testing.T) {
			c := newCluster(t, 1, 3, "min.insync.replicas=1")
			c.admin(createTopic("orders", 1, 2))
			change := record.NewPartitionChange(c.id("orders").Topic, 0)
			edit(change)
			delta, at := c.newest.Begin(), c.newest.Provenance()
			suite.NoError(t, delta.Apply(change))
			at.LastOffset++
			next, _, err := delta.Finish(at)
			suite.NoError(t, err)
			c.checkImage(c.node(1), next)
			c.expectViolation(rule)
		})
	}
}

func TestTrimmedEpochsAreUnknown(t *testing.T) {
	var known committed
	for epoch := range kafka.LeaderEpoch(3 * epochsMax) {
		known.termOf(epoch, 1)
		known.epochs = append(known.epochs, epochSince{epoch, known.end})
		known.end++
		known.trim()
	}
	if known.termOf(1, 1).begun != 0 || known.epochAt(1) != kafka.NoLeaderEpoch ||
		len(known.terms) != epochsMax || len(known.epochs) != epochsMax {
		t.Errorf("after trimming: %+v", known)
	}
}
