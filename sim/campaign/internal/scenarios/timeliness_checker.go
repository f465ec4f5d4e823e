package scenarios

import (
	"fmt"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/sim/campaign/internal/clients"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
	"odradek/sim/client"
)

// Busy clients hide a missed wake-up, because their next request triggers the overdue work. Nor can
// their history reveal a setting that has no effect. So the scenario in timeliness_*.go ends a run
// with a single client on idle brokers. It triggers one action at a time and checks the effect
// against a deadline (rules T-*).
const (
	// timelinessHousekeeping is the interval of the brokers' periodic tasks during the checks.
	timelinessHousekeeping = 100 * time.Millisecond
	// timelyPoll is how often a condition is evaluated.
	timelyPoll = 25 * time.Millisecond
)

// checker is the client that runs the checks. Each check has its own topic.
type checker struct {
	*clients.TopicOwner
	draw     chance.Stream
	replicas []*harness.Node
}

// SuitsTimeliness reports whether the checks can predict a run's deadlines.
func SuitsTimeliness(s *shape.Shape) bool {
	return s.IsMixed() && !s.RandomSettings && s.Takeover == 0
}

// CheckTimeliness runs the checks.
func CheckTimeliness(r *harness.Run) {
	draw := chance.New(r.Shape.Seed, "timeliness")
	k := &checker{TopicOwner: clients.AddTopicOwner(r, "timeliness", ""), draw: draw,
		replicas: r.Cluster.Brokers[:min(3, r.Shape.Nodes)]}
	k.prepare()
	defer r.WatchSteady()()
	checks := []func(*task.Task){k.checkLongPoll, k.checkLongPoll, k.checkSetting, k.checkSetting,
		k.checkSetting, k.checkSetting, k.checkIdleSessions}
	for i, check := range checks {
		k.Topic = &harness.Topic{Name: fmt.Sprint("timely-", i)}
		k.Do("a check of timeliness ends", func(t *task.Task) {
			k.Create(t, false, 1, k.replicas...)
			k.settle(t)
			check(t)
		})
	}
}

// prepare synchronizes the clocks, and restarts the brokers with short intervals.
func (c *checker) prepare() {
	c.alignClocks()
	for _, n := range c.Run.Cluster.All {
		if err := n.AddFlags(shape.HousekeepingSettings(timelinessHousekeeping)...); err != nil {
			n.Fail("its settings are rejected: %v", err)
		}
		c.Do("a node restarts", func(t *task.Task) { c.restart(t, n, n.Stop) })
	}
	c.Run.AwaitReplicas()
}

// alignClocks sets all wall clocks to the latest of them.
func (c *checker) alignClocks() {
	machines, latest := append(c.Run.Cluster.Machines(), c.Node), c.Node.Wall()
	for _, m := range machines {
		latest = max(latest, m.Wall())
	}
	for _, m := range machines {
		m.JumpClock(kafka.Milliseconds(int64(latest - m.Wall())))
	}
}

// restart stops a node's process by calling end, and waits until the next process serves.
func (c *checker) restart(t *task.Task, n *harness.Node, end func()) {
	for len(n.Shards()) == 0 {
		t.Sleep(timelyPoll)
	}
	before := n.Incarnations()
	c.Run.World.RunAt(c.Run.World.Now(), end)
	for n.Incarnations() == before || len(n.Shards()) == 0 {
		t.Sleep(timelyPoll)
	}
}

// mayRestart sometimes restarts a broker: a setting must survive a recovery and a leader change.
func (c *checker) mayRestart(t *task.Task, n *harness.Node) {
	if !c.draw.OneIn(3) {
		return
	}
	end := n.Stop
	if c.draw.OneIn(2) {
		end = n.Kill
	}
	c.restart(t, n, end)
	c.settle(t)
}

// settle waits until leaders and ISRs have stopped changing.
//
// Rule T-Settles: The leaders and ISRs of an idle cluster stop changing.
func (c *checker) settle(t *task.Task) {
	c.within(t, "T-Settles", harness.ConvergenceTimeout, "leaders and ISRs stop changing",
		func() bool { return c.Run.SteadyFor(0) })
}

// within fails the run unless holds returns true before limit has passed. A change of leader or
// ISR, such as a preferred leader election, restarts the wait.
func (c *checker) within(t *task.Task, rule string, limit time.Duration, what string,
	holds func() bool) {
	for began := t.Now(); !holds(); t.Sleep(timelyPoll) {
		waited := t.Now().Since(began)
		if waited > limit && c.Run.SteadyFor(limit) || waited > harness.ConvergenceTimeout {
			c.violates(rule, "not true after %v: %s", waited, what)
			return
		}
	}
	c.World.Trace.Sometimes("campaign: "+rule+" is checked", true)
}

func (c *checker) violates(rule, format string, args ...any) {
	c.Run.Violation(rule, "On idle, healthy brokers things happen when they are due.", c.Name,
		"%s: %s", c.Topic.Name, fmt.Sprintf(format, args...))
}

// onAllReplicas returns a condition that is true if holds is true for every broker that hosts the
// topic.
func (c *checker) onAllReplicas(holds func(n *harness.Node) bool) func() bool {
	return func() bool {
		return !slices.ContainsFunc(c.replicas, func(n *harness.Node) bool {
			return n.Replica(c.Topic.Name, 0) == nil || !holds(n)
		})
	}
}

// leaderNode returns the broker that leads the topic.
func (c *checker) leaderNode() *harness.Node {
	return c.Run.Cluster.Node(c.Run.NewestImage().Topic(c.Topic.Name).Partition(0).Leader)
}

// record builds a batch of one record with the current time.
func (c *checker) record(key, value []byte) batch.Batch {
	b := batch.NewBuilder()
	b.Append(c.World.Clock.Wall(), key, value)
	return b.Build()
}

// produce sends a batch to the leader, and returns the first result that is not transient.
func (c *checker) produce(t *task.Task, b batch.Batch) *kmsg.ProduceResponseTopicPartition {
	request := harness.ProduceOne(check.AcksAll, c.Topic, 0, b)
	for ; ; t.Sleep(client.RetryPause) {
		if response, ok := harness.Request(t, c.Client.Leader(t, c.Topic.Partition(0)), request); ok {
			part := harness.ProduceResult(response, c.Topic, 0)
			if !harness.IsTransientInCluster(kafka.ErrorCode(part.ErrorCode)) {
				return part
			}
		}
	}
}

// write produces a batch that must be accepted, and returns its base offset.
func (c *checker) write(t *task.Task, b batch.Batch) kafka.Offset {
	part := c.produce(t, b)
	if part.ErrorCode != 0 {
		c.Fail("%s: Produce fails with %v", c.Topic.Name, kafka.ErrorCode(part.ErrorCode))
	}
	return kafka.Offset(part.BaseOffset)
}
