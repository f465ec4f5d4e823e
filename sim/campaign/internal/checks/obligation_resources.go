package checks

import (
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/sim"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
	"odradek/sim/fault"
)

// departureTimeout exceeds the session timeouts, record locks and request timeouts of all clients.
const departureTimeout = 3 * time.Minute

// findIdleConnections finds the connections without a request. A broker checks four times per
// timeout.
func findIdleConnections(s *survey) {
	for _, c := range s.requests.connections {
		n := s.node(c.node.ID)
		if len(c.pending) > 0 || c.closable || !c.isTimed() || !n.isServing() ||
			c.active >= s.previous.now || c.dialled < n.Booted() || s.departedAt <= s.now {
			continue
		}
		if limit := n.duration(config.ConnectionsMaxIdleMs); 0 < limit && limit < time.Minute &&
			n.ConnectionsWith(c.actor.Node) > 0 {
			s.owe(n, limit*5/4, s.together(n)+s.lostOn(c.link()),
				"keeps the connection that %s opened at %v and last used at %v", c.actor.Name,
				time.Duration(c.dialled), time.Duration(c.active))
		}
	}
}

// findResources finds what a node still holds for clients that have gone. A client opens at most
// one share session per connection.
func findResources(s *survey, n *surveyedNode) {
	if !n.isServing() || !s.run.Healed {
		return
	}
	connections := 0
	for _, client := range clientsOf(s.run) {
		connections += n.ConnectionsWith(client)
	}
	for _, shard := range n.Shards() {
		sessions, locked := shard.ShareUsage()
		if sessions > connections {
			s.owe(n, rejoinTime, s.together(n), "keeps more share sessions than client connections")
		}
		if s.now >= s.departedAt {
			s.findBudget(n, shard)
			if locked > 0 {
				s.oweResource(n, "%d locked records", locked)
			}
		}
	}
	if s.now < s.departedAt {
		return
	}
	if connections > 0 {
		s.oweResource(n, "connections with clients that have exited")
	}
	if len(s.nodes) == 1 && n.Buffered() > 0 {
		s.oweResource(n, "%d bytes of requests", n.Buffered())
	}
	for _, story := range n.Stories() { // each is "SHARD: NAME, for TIME, STATE"
		_, task, _ := strings.Cut(story, ": ")
		if name, _, _ := strings.Cut(task, ", "); isTransient(name) {
			s.oweResource(n, "the task %q", name)
		}
	}
}

func (s *survey) oweResource(n *surveyedNode, format string, args ...any) {
	s.owe(n, departureTimeout, s.together(n), "keeps "+format, args...)
}

// clientsOf returns the machines that are not part of the cluster.
func clientsOf(r *harness.Run) []*sim.Node {
	machines := r.Cluster.Machines()
	return slices.DeleteFunc(slices.Clone(r.World.Nodes()),
		func(m *sim.Node) bool { return slices.Contains(machines, m) })
}

// isTransient reports whether a task handles a request, or work that a request has started.
func isTransient(name string) bool {
	switch name {
	case "a message of SASL", "authorize a commit", "await replication", "cancel a move", "cold fetch",
		"commit once more", "create streams topics", "end a transaction", "end share sessions",
		"enter a transaction", "forget offsets of deleted topics", "initialize share state",
		"Produce that came early", "validate a costly batch", "validate a large batch",
		"remove what deletions left", "share request", "store share state", "write dead letters",
		"enter partitions", "Produce in steps":
		return true
	}
	for key := range int16(kmsg.MaxKey + 1) {
		if name == kmsg.NameForKey(key) {
			return true
		}
	}
	return false
}

const (
	// One run in expiryOneIn lets every retention time pass.
	expiryOneIn = 12
	// cleanupHousekeeping is the interval of the brokers' periodic tasks at that stage.
	cleanupHousekeeping = 500 * time.Millisecond
	day                 = 24 * time.Hour
	// timeoutMax exceeds every transaction timeout. lifetimeMax is the retention of offsets, and no
	// other state is kept longer. It outlasts the first clock jump, so that retention cannot hide the
	// offsets of deleted topics.
	timeoutMax, lifetimeMax = 30 * day, 60 * day
)

// Finish ends all clients, and waits for the nodes to remove what they have left. It must be the
// last step of a run.
func (o *Obligations) Finish() {
	r := o.run
	if r.World.Failure() != nil || r.Cluster.Any((*harness.Node).FailsToStart) {
		return
	}
	for _, client := range clientsOf(r) {
		client.KeepDown()
		r.Maintain(client.Kill)
	}
	o.departedAt = r.World.Now()
	o.Settle(rejoinTime)
	draw := chance.New(r.Shape.Seed, "cleanup")
	// With bit rot, another startup may fail.
	if r.World.Failure() == nil && !r.Shape.BitRot && !r.Shape.HasFixed() && draw.OneIn(expiryOneIn) {
		r.WithFaults(o.expire, fault.NodeClockJump, fault.NodeKill)
	}
}

// expire restarts the nodes with short intervals, and lets every retention time pass.
func (o *Obligations) expire() {
	r := o.run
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
	o.advanceClocks(timeoutMax)
	r.RestartAll(shape.Kill, nil)
	r.AwaitReplicas()
	o.Settle(tokenCheckInterval)
	// Retention starts only when a group has become empty or a transaction has ended.
	o.advanceClocks(lifetimeMax + day)
	o.Settle(tokenCheckInterval)
	r.Sometimes("campaign: every retention time passes", true)
}

func expirySettings() []config.Entry {
	const short = cleanupHousekeeping
	return append(shape.HousekeepingSettings(cleanupHousekeeping),
		shape.Entry(config.OffsetsRetentionMinutes, int64(lifetimeMax/time.Minute)),
		shape.Entry(config.SharePruneIntervalMs, short), shape.Entry(config.MetadataSnapshotBytes, 1),
		shape.Entry(config.ConsumerMinHeartbeatIntervalMs, 1),
		shape.Entry(config.ConsumerMinSessionTimeoutMs, 1),
		shape.Entry(config.ConsumerHeartbeatIntervalMs, short),
		shape.Entry(config.ConsumerSessionTimeoutMs, 2*short))
}

// advanceClocks sets the nodes' clocks to d after the latest time that any clock has shown.
func (o *Obligations) advanceClocks(d time.Duration) {
	var latest kafka.Timestamp
	for _, m := range o.run.World.Nodes() {
		latest = max(latest, m.Wall())
		for _, jump := range m.Jumps() {
			latest = max(latest, jump.From)
		}
	}
	for _, m := range o.run.Cluster.Machines() {
		m.JumpClock(d + kafka.Milliseconds(int64(latest-m.Wall())))
	}
}
