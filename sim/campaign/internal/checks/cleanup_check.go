package checks

import (
	"slices"
	"strconv"
	"time"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
	"odradek/sim/fault"
)

// The code in cleanup_*.go checks that the nodes eventually delete whatever the clients and faults
// of a run have left behind: files, coordinator state, sessions, tasks and descriptors. A crash,
// I/O error or failover can interrupt cleanup, and clients do not notice if it never resumes.
//
// A survey lists the leftovers of all nodes, and only reads their state. There are four stages:
//
//	idle       before the final restart, which would hide what only a startup removes
//	departed   at the end of the run, once all clients have exited
//	abandoned  in some runs, after a restart and a clock jump past every transaction timeout
//	expired    after another jump, past every retention time
//
// Fetch sessions and quota buckets are not leftovers, because they are bounded and expire.
//
// See docs/reference/simulation-rules.md.

const (
	// One in expiryOneIn single-node runs, and one in clusterExpiryOneIn cluster runs, reach the
	// expired stage.
	expiryOneIn, clusterExpiryOneIn = 4, 6
	// cleanupHousekeeping is the interval of the brokers' periodic tasks in that stage.
	cleanupHousekeeping = 500 * time.Millisecond
	day                 = 24 * time.Hour
	// timeoutMax exceeds every transaction timeout. lifetimeMax is the retention of offsets, and no
	// other state is kept longer. It outlasts the first clock jump, so that retention cannot hide the
	// offsets of deleted topics.
	timeoutMax, lifetimeMax = 30 * day, 60 * day
	// cleanupTimeout is how long a leftover may remain at the end of a run. It exceeds the session
	// timeouts, record locks and request timeouts of all clients.
	cleanupTimeout = 3 * time.Minute
	// pollMin and pollMax bound the growing pause between two surveys.
	pollMin, pollMax = 10 * time.Millisecond, 2 * time.Second
)

// Cleanup checks one run.
type Cleanup struct {
	run *harness.Run
	// trimmed holds each node's last process that wrote a metadata snapshot after the faults, and
	// installed the last one that received a snapshot from the quorum leader.
	trimmed, installed map[*harness.Node]int
	// lostTime lists the nodes that could not read their recorded time at a startup.
	lostTime []*harness.Node
}

// NewCleanup returns the cleanup checker of a run that has not started yet.
func NewCleanup(r *harness.Run) *Cleanup {
	c := &Cleanup{run: r, trimmed: map[*harness.Node]int{}, installed: map[*harness.Node]int{}}
	r.OnEvent(c.watchSnapshots)
	r.OnEvent(c.watchRecordedTime)
	return c
}

func (c *Cleanup) watchRecordedTime(n *harness.Node, kind, _ string) {
	if kind == "recorded time ignored" {
		c.lostTime = append(c.lostTime, n)
	}
}

// Idle runs the world for d, which must cover two retention checks. It fails the run if a process
// has a leftover from beginning to end.
func (c *Cleanup) Idle(d time.Duration) {
	before := c.takeSurvey(idle)
	c.run.World.RunFor(d)
	if len(before) == 0 || c.run.World.Failure() != nil {
		return
	}
	left := c.remaining(before)
	if slices.ContainsFunc(left, c.mayAwaitProbation) {
		c.run.World.RunFor(shape.ClockProbation)
		d += shape.ClockProbation
		left = c.remaining(left)
	}
	for _, l := range left {
		l.report(d)
	}
}

// remaining returns those leftovers that the idle nodes still have, and are not about to remove.
func (c *Cleanup) remaining(before []leftover) []leftover {
	return slices.DeleteFunc(c.takeSurvey(idle), func(l leftover) bool {
		return l.scheduled || !slices.ContainsFunc(before, l.same)
	})
}

// mayAwaitProbation reports whether a clock jump may have suspended the deletion of a leftover. A
// node may notice the jump only at a later startup, and cannot rule one out without its recorded
// time.
func (c *Cleanup) mayAwaitProbation(l leftover) bool {
	if l.rule != ruleRecords || !l.mustGo() {
		return false
	}
	return len(l.node.Jumps()) > 0 || slices.Contains(c.lostTime, l.node)
}

// Finish ends all clients, and fails the run unless the nodes then remove every leftover. It must
// be the last step of a run.
func (c *Cleanup) Finish() {
	r := c.run
	if r.World.Failure() != nil || r.Cluster.Any((*harness.Node).RefusesToStart) {
		return
	}
	for _, client := range clientsOf(r) {
		client.KeepDown()
		r.Maintain(client.Kill)
	}
	c.await(departed)
	draw, oneIn := chance.New(r.Shape.Seed, "cleanup"), uint64(expiryOneIn)
	if r.Shape.Nodes > 1 {
		oneIn = clusterExpiryOneIn
	}
	// With bit rot, another startup may fail.
	if r.World.Failure() == nil && !r.Shape.BitRot && !r.Shape.HasFixed() && draw.OneIn(oneIn) {
		r.WithFaults(c.expire, fault.NodeClockJump, fault.NodeKill)
	}
}

// expire restarts the nodes with short intervals, and lets every retention time pass.
func (c *Cleanup) expire() {
	r := c.run
	if r.Cluster.Any(func(n *harness.Node) bool { return n.HadClockError(0) }) {
		// The time that passes during the probation of a corrected clock ages nothing.
		r.World.RunFor(2 * shape.ClockProbation)
	}
	r.Expiring = true
	for _, n := range r.Cluster.All {
		if err := n.AddFlags(expirySettings()...); err != nil {
			n.Fail("its settings are rejected: %v", err)
		}
	}
	c.advanceClocks(timeoutMax)
	r.RestartAll(shape.Kill, nil)
	c.await(abandoned)
	// Retention starts only when a group has become empty or a transaction has ended.
	c.advanceClocks(lifetimeMax + day)
	c.await(expired)
	r.Sometimes("campaign: every retention time passes", true)
}

func expirySettings() []config.Entry {
	number := func(name string, n int64) config.Entry {
		return config.Entry{Name: name, Value: strconv.FormatInt(n, 10)}
	}
	short := cleanupHousekeeping.Milliseconds()
	return append(shape.HousekeepingSettings(cleanupHousekeeping),
		number(config.OffsetsRetentionMinutes, int64(lifetimeMax/time.Minute)),
		number(config.SharePruneIntervalMs, short), number(config.MetadataSnapshotBytes, 1),
		number(config.ConsumerMinHeartbeatIntervalMs, 1), number(config.ConsumerMinSessionTimeoutMs, 1),
		number(config.ConsumerHeartbeatIntervalMs, short),
		number(config.ConsumerSessionTimeoutMs, 2*short))
}

// advanceClocks sets the nodes' clocks to d after the latest time that any clock has shown.
func (c *Cleanup) advanceClocks(d time.Duration) {
	var latest kafka.Timestamp
	for _, m := range c.run.World.Nodes() {
		latest = max(latest, m.Wall())
		for _, jump := range m.Jumps() {
			latest = max(latest, jump.From)
		}
	}
	for _, m := range c.run.Cluster.Machines() {
		m.JumpClock(d + kafka.Milliseconds(int64(latest-m.Wall())))
	}
}

// await runs the world until the only leftovers are those whose removal is scheduled.
func (c *Cleanup) await(at stage) {
	r := c.run
	began := r.World.Now()
	for pause := pollMin; r.World.Failure() == nil; pause = min(2*pause, pollMax) {
		left := slices.DeleteFunc(c.takeSurvey(at), func(l leftover) bool { return l.scheduled })
		waited := r.World.Now().Since(began)
		isDone := !slices.ContainsFunc(left, leftover.mustGo) &&
			(at != abandoned || c.seesAllCoordinators())
		if isDone || waited > cleanupTimeout {
			for _, l := range left {
				l.report(waited)
			}
			return
		}
		r.World.RunFor(pause)
	}
}
