package scenarios

import (
	"fmt"
	"time"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/sim/campaign/internal/clients"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
	"odradek/sim/client"
)

// The clock of a partition's leader goes wrong. The partition has a record whose true age is far
// below the retention, whatever the earlier jumps.
const (
	// Rule CK-KeepsRecords: When a leader's clock is wrong, no replica deletes a record whose true age
	// is below the retention.
	keepsRule = "CK-KeepsRecords"
	// Rule CK-HandsOver: With three replicas, the node with the wrong clock gives up leadership.
	clockLeaderRule = "CK-HandsOver"
	// Rule CK-Resumes: After the clock is corrected, all replicas delete an expired record.
	resumesRule = "CK-Resumes"

	recordAge  = 100 * 24 * time.Hour
	clockError = 10 * recordAge
	driftSteps = 20
)

// wrongClock is one run of the scenario.
type wrongClock struct {
	*clients.TopicOwner
	replicas []*harness.Node
}

// SuitsWrongClock reports whether a run's brokers may doubt their clocks.
func SuitsWrongClock(s *shape.Shape) bool {
	return s.IsMixed() && s.AllowsClockErrors() && !s.RandomSettings && !s.Traits.DeletionDisabled
}

// MissetClock makes one clock jump, drift or be wrong at startup, and then corrects it.
func MissetClock(r *harness.Run) {
	draw := chance.New(r.Shape.Seed, "wrong clock")
	c := &wrongClock{TopicOwner: clients.AddTopicOwner(r, "clock", "clock"),
		replicas: r.Cluster.Brokers[:min(3, len(r.Cluster.Brokers))]}
	c.prepare()
	n := c.replicas[0]
	c.misset(n, &draw)
	if len(c.replicas) == 3 {
		c.awaitHandOver(n)
		r.World.RunFor(shape.ClockProbation) // the majority must outlast any probation
	}
	r.World.RunFor(shape.ClockProbation / 2)
	r.Maintain(func() { n.MissetClock(-n.ClockError()) })
	r.AwaitReplicas()
	if c.deletions() > 0 && r.World.Failure() == nil {
		n.Violation(keepsRule, "A wrong clock deletes nothing.", "a record has expired early")
	}
	c.awaitRetention()
	c.Close()
}

func (c *wrongClock) prepare() {
	c.Run.World.ResetSilentConnections()
	c.Settings = [][2]string{{config.CleanupPolicy, config.CleanupDelete},
		{config.RetentionBytes, "-1"}}
	c.Do("an old record is written", func(t *task.Task) {
		c.Create(t, false, 1, c.replicas...)
		b := batch.NewBuilder()
		b.Append(c.World.Clock.Wall()-kafka.Timestamp(recordAge.Milliseconds()), nil, nil)
		for old := b.Build(); !c.WriteBatch(t, old, check.AcksAll); {
			t.Sleep(client.RetryPause)
		}
	})
	c.setRetention(2 * recordAge)
	c.Run.AwaitReplicas()
}

func (c *wrongClock) setRetention(d time.Duration) {
	settings := [][2]string{{config.RetentionMs, fmt.Sprint(d.Milliseconds())}}
	c.Do("the retention is set", func(t *task.Task) { c.Configure(t, settings) })
}

func (c *wrongClock) misset(n *harness.Node, draw *chance.Stream) {
	by := clockError
	if draw.OneIn(3) {
		by = -by
	}
	switch draw.Below(3) {
	case 0:
		n.MissetClock(by)
	case 1:
		for step := range driftSteps { // the error doubles with each step
			n.MissetClock(by>>(driftSteps-1-step) - n.ClockError())
			c.Run.World.RunFor(100 * time.Millisecond)
		}
	default:
		n.Restart(shape.Kill)
		n.MissetClock(by)
		c.Run.Await("the node serves with a wrong clock", harness.StepTimeout, n.Serves)
	}
}

func (c *wrongClock) awaitHandOver(n *harness.Node) {
	c.Run.AwaitConvergence("a node with a wrong clock gives up leadership", func() harness.Blocker {
		if p := c.Run.NewestImage().Partition(c.Topic.Partition(0)); p == nil || p.Leader == n.ID {
			return harness.Blockerf(clockLeaderRule, "%s still leads", n.Name())
		}
		return harness.Blocker{}
	})
}

func (c *wrongClock) awaitRetention() {
	c.setRetention(recordAge / 2)
	c.Run.AwaitConvergence("retention resumes with the right time", func() harness.Blocker {
		if kept := len(c.replicas) - c.deletions(); kept > 0 {
			return harness.Blockerf(resumesRule, "%d replicas keep an expired record", kept)
		}
		return harness.Blocker{}
	})
}

// deletions counts the replicas that have deleted the record.
func (c *wrongClock) deletions() (count int) {
	for _, n := range c.replicas {
		if r := n.Replica(c.Topic.Name, 0); r != nil && r.Log.LogStartOffset() > 0 {
			count++
		}
	}
	return count
}
