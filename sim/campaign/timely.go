package campaign

import (
	"fmt"
	"slices"
	"time"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
	"odradek/jepsen/check"
	"odradek/sim/chance"
	"odradek/sim/client"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Busy clients hide a missed wake-up or timer, because the next request does the work, and no
// history shows a setting without effect or data that is never deleted. So some runs end with a
// single client on idle brokers. It triggers one thing at a time and checks the effect against a
// deadline: see timely_fetch.go, timely_settings.go and timely_expiry.go.
const (
	// timelyOneIn is the share of runs that end this way, with timelyChecks checks each.
	timelyOneIn  = 4
	timelyChecks = 3
	// housekeeping is the interval of the brokers' periodic tasks during the checks.
	housekeeping = 100 * time.Millisecond
	// idleExpiry is the lifetime of unused offsets, producer IDs and transactional IDs.
	idleExpiry = time.Minute
	// timelyPoll is how often a condition is evaluated.
	timelyPoll = 25 * time.Millisecond
)

// timekeeper is that client. Each check has a topic of its own.
type timekeeper struct {
	*topicOwner
	draw     chance.Stream
	replicas []*node
}

// checkTimeliness runs the checks.
func (r *Run) checkTimeliness() {
	draw := chance.New(r.shape.seed, "timeliness")
	if s := r.shape; s.bitRot || s.anySettings || s.takeover != 0 || !s.mixed() ||
		r.world.Failure() != nil || r.cluster.any((*node).refused) || !draw.OneIn(timelyOneIn) {
		return
	}
	k := &timekeeper{topicOwner: r.addTopicOwner("timekeeper", ""), draw: draw,
		replicas: r.cluster.nodes[:min(3, r.shape.nodes)]}
	k.prepare()
	defer r.watchCalm()()
	checks := []func(*task.Task){k.checkLongPoll, k.checkLongPoll, k.checkSetting, k.checkSetting,
		k.checkSetting, k.checkSetting, k.checkRetention, k.checkRetention, k.checkCompaction,
		k.checkProducerExpiry, k.checkOffsetExpiry, k.checkTransactionExpiry}
	for i := range timelyChecks {
		k.topic = &topic{name: fmt.Sprint("timely-", i)}
		k.does("a check of timeliness ends", func(t *task.Task) {
			k.create(t, false, 1, k.replicas...)
			k.settle(t)
			checks[k.draw.Below(uint64(len(checks)))](t)
			k.checkTopicDeletion(t)
		})
	}
}

// prepare synchronizes the clocks, and restarts the brokers with short intervals and with the
// default timeouts, under which an idle cluster is stable.
func (k *timekeeper) prepare() {
	var flags []config.Entry
	set := func(value any, names ...string) {
		for _, name := range names {
			flags = append(flags, config.Entry{Name: name, Value: fmt.Sprint(value)})
		}
	}
	set(housekeeping.Milliseconds(), config.RetentionCheckMs, config.CleanerBackoffMs,
		config.OffsetsRetentionCheckIntervalMs, config.TransactionCleanupIntervalMs,
		"log.segment.delete.delay.ms")
	set(idleExpiry.Milliseconds(), config.ProducerIDExpirationMs, config.TransactionalIDExpirationMs)
	set(int(idleExpiry/time.Minute), config.OffsetsRetentionMinutes)
	set(time.Hour.Milliseconds(), "log.roll.ms")
	set(config.RackAwareSelector, config.ReplicaSelector)
	for _, d := range config.General() {
		switch d.Name {
		case config.ReplicaLagTimeMs, config.ReplicaFetchWaitMs, config.BrokerSessionMs,
			config.BrokerHeartbeatMs, config.QuorumFetchTimeout, config.QuorumElectionTimeout,
			config.CleanerIOBytesPerSecond, config.OffsetsCommitTimeoutMs:
			set(d.Default, d.Name)
		}
	}
	k.advanceClocks(0)
	for _, n := range k.run.cluster.all {
		if err := n.AddFlags(flags...); err != nil {
			n.fail("its settings are rejected: %v", err)
		}
		k.does("a node restarts", func(t *task.Task) { k.restart(t, n, n.Stop) })
	}
	k.run.awaitReplicas()
}

// advanceClocks sets all wall clocks to the latest of them plus d.
func (k *timekeeper) advanceClocks(d time.Duration) {
	machines, latest := append(k.run.cluster.machines(), k.node), k.node.Wall()
	for _, m := range machines {
		latest = max(latest, m.Wall())
	}
	for _, m := range machines {
		m.JumpClock(d + kafka.Milliseconds(int64(latest-m.Wall())))
	}
}

// restart ends a node's process and waits until the next one serves.
func (k *timekeeper) restart(t *task.Task, n *node, end func()) {
	for len(n.Shards()) == 0 {
		t.Sleep(timelyPoll)
	}
	before := n.Incarnations()
	k.run.world.RunAt(k.run.world.Now(), end)
	for n.Incarnations() == before || len(n.Shards()) == 0 {
		t.Sleep(timelyPoll)
	}
}

// mayRestart sometimes restarts a broker: a deadline or a setting must survive a recovery, a leader
// change and a coordinator reload.
func (k *timekeeper) mayRestart(t *task.Task, n *node) {
	if !k.draw.OneIn(3) {
		return
	}
	end := n.Stop
	if k.draw.OneIn(2) {
		end = n.Kill
	}
	k.restart(t, n, end)
	k.settle(t)
}

// settle waits for a calm period.
func (k *timekeeper) settle(t *task.Task) {
	k.within(t, "T-Settles", convergesWithin, "leaders and ISRs stop changing",
		func() bool { return k.run.calmFor(0) })
}

// within fails the run unless a condition holds before a limit. A change of leader or ISR, such as
// a preferred leader election, restarts the wait.
func (k *timekeeper) within(t *task.Task, rule string, limit time.Duration, what string,
	holds func() bool) {
	for began := t.Now(); !holds(); t.Sleep(timelyPoll) {
		waited := t.Now().Since(began)
		if waited > limit && k.run.calmFor(limit) || waited > convergesWithin {
			k.violates(rule, "not true after %v: %s", waited, what)
			return
		}
	}
	k.world.Trace.Sometimes("campaign: "+rule+" is checked", true)
}

func (k *timekeeper) violates(rule, format string, args ...any) {
	k.run.breaks(rule, "On idle, healthy brokers things happen when they are due.", k.name,
		"%s: %s", k.topic.name, fmt.Sprintf(format, args...))
}

// onAllReplicas turns a condition on one broker into one on all that host the topic.
func (k *timekeeper) onAllReplicas(holds func(n *node) bool) func() bool {
	return func() bool {
		return !slices.ContainsFunc(k.replicas, func(n *node) bool {
			return n.Replica(k.topic.name, 0) == nil || !holds(n)
		})
	}
}

// leaderNode is the broker that leads the topic.
func (k *timekeeper) leaderNode() *node {
	return k.run.cluster.Node(k.run.newestImage().Topic(k.topic.name).Partition(0).Leader)
}

// record builds a batch of one record with the current time.
func (k *timekeeper) record(key, value []byte) batch.Batch {
	b := batch.NewBuilder()
	b.Append(k.world.Clock.Wall(), key, value)
	return b.Build()
}

// produce sends a batch to the leader, and returns the first result that is not transient.
func (k *timekeeper) produce(t *task.Task, b batch.Batch) *kmsg.ProduceResponseTopicPartition {
	request := newProduceRequest(check.AcksAll)
	request.add(k.topic, 0, b)
	request.SetVersion(produceWithID)
	if b.IsTransactional() {
		request.TransactionID = &k.topic.name
	}
	for ; ; t.Sleep(client.RetryPause) {
		_, response := k.callLeader(t, k.topic.partition(0), &request.ProduceRequest)
		if answer, ok := response.(*kmsg.ProduceResponse); ok {
			part := produceAnswer(answer, k.topic, 0)
			if !isTransientInCluster(kafka.ErrorCode(part.ErrorCode)) {
				return part
			}
		}
	}
}

// write is produce for a batch that must be accepted. It returns the base offset.
func (k *timekeeper) write(t *task.Task, b batch.Batch) kafka.Offset {
	part := k.produce(t, b)
	if part.ErrorCode != 0 {
		k.complain("%s: Produce fails with %v", k.topic.name, kafka.ErrorCode(part.ErrorCode))
	}
	return kafka.Offset(part.BaseOffset)
}
