package checks

import (
	"strings"
	"time"

	"odradek/broker"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/replica"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/client"
	"odradek/sim/internal/disturbance"
)

// The code in degradation_*.go requires a cause for everything that clients have to retry or wait
// for: late and missing responses, closed connections and group rebalances.
//
// Retries hide these from the history. So it watches every connection of every actor, and compares
// each degradation with what the client did and with the faults that were injected into the nodes
// and links involved (sim/internal/disturbance). It does so while faults are active too. It only
// observes, and never changes a run.
//
// Start with degradation_connection.go. degradation_scope.go lists what each request involves, and
// degradation_delay.go how much delay a fault explains. degradation_group.go attributes rebalances.
// See docs/reference/simulation-rules.md.

// The share of hits at these sites shows how much of the fault phase the rules cover.
const (
	siteRequestJudged   = "campaign: no fault could explain a late response to a request"
	siteCloseJudged     = "campaign: nothing could explain the loss of a connection"
	siteRebalanceJudged = "campaign: nothing could explain a rebalance of a group"
	// One response in sampledOneIn is counted, because that requires a search of the ledger.
	sampledOneIn = 8
)

// checker holds what the connections of a run share.
type checker struct {
	run    *harness.Run
	ledger *disturbance.Ledger
	// opens holds the time that nodes have spent on opening segments; see watchOpens.
	opens     *disturbance.Ledger
	control   *ControlPlane
	deadlines deadlines
	processes map[*harness.Node]*degradationProcess
	groups    map[string]*watchedGroup
	requests  *requestLog
	responses int
	// recoveringAt is the last role change during the recovery of a tiered partition.
	recoveringAt kafka.Instant
	// revokes is set once a client has asked to change a SCRAM credential or end a token.
	revokes bool
}

// degradationProcess is the state of a node's current or last process.
type degradationProcess struct {
	// booted is when the process started, and servesFrom when its startup ended, or kafka.Never.
	booted, servesFrom kafka.Instant
	// withdrawn is set once the broker has disconnected its clients because a fault has stalled it.
	withdrawn bool
	// truncatedAt is when the broker last truncated a log.
	truncatedAt kafka.Instant
	// deposedAt is when the node last stopped leading the quorum.
	deposedAt kafka.Instant
}

// WatchDegradation enables the rules of degradation_*.go for all actors of a run.
func WatchDegradation(r *harness.Run, o *Obligations) {
	c := &checker{run: r, requests: &o.requests, ledger: r.World.Trace().Disturbances,
		control: WatchControlPlane(r), opens: disturbance.New(r.World.Now),
		processes: map[*harness.Node]*degradationProcess{}, groups: map[string]*watchedGroup{}}
	c.deadlines = deadlines{run: r, rebalances: map[string]int32{}, loops: map[shardID]*task.Loop{}}
	c.deadlines.wideFetches = wideFetches{disturbance.New(r.World.Now)}
	c.deadlines.cleanerPauses = disturbance.New(r.World.Now)
	for _, n := range r.Cluster.All {
		c.processes[n] = &degradationProcess{servesFrom: kafka.Never}
		c.watchOpens(n)
		c.deadlines.watchRolls(n)
	}
	r.OnBoot(func(n *harness.Node, w *env.World) {
		if w.Shards.Self() == 0 {
			*c.processes[n] = degradationProcess{booted: c.now(), servesFrom: kafka.Never}
		}
		c.watchLog(n, w)
		c.deadlines.loops[shardID{n.Index(), w.Shards.Self()}] = w.Loop
		c.deadlines.wideFetches.watch(n.Index(), w.Loop)
		c.deadlines.watchCleaner(n, w.Shards.Self(), w.Loop)
	})
	r.OnEvent(c.onEvent)
	r.OnOptions(func(a *harness.Actor, o *client.Options) {
		o.Watch = func(to env.Address) client.Watcher { return c.watch(a, to) }
	})
	r.OnResponse(c.deadlines.checkSteady)
	c.addConsumerGroups()
}

func (c *checker) now() kafka.Instant { return c.run.World.Now() }

// timePerOpen bounds the sync that closes one segment to make room for another.
const timePerOpen = 20 * time.Millisecond

// watchOpens records when a node with a limit on open segments opens one. If more partitions are
// written than may be open, every append waits for a sync, and requests queue behind each other.
func (c *checker) watchOpens(n *harness.Node) {
	if c.run.Shape.SegmentsOpen == 0 {
		return
	}
	table := n.Disk().Descriptors()
	next := table.OnSegmentOpened
	table.OnSegmentOpened = func(segments int) {
		c.opens.Add(disturbance.Node(n.Index()), disturbance.Busy, timePerOpen)
		next(segments)
	}
}

// stalling are the disturbances that can keep a node from applying metadata.
const stalling = disturbance.DiskSlow | disturbance.DiskFull | disturbance.NoDescriptors |
	disturbance.Paused | disturbance.Busy

func (c *checker) onEvent(n *harness.Node, e harness.Event) {
	switch e.Kind {
	case "serves":
		c.processes[n].servesFrom = c.now()
	case "withdrawn":
		p := c.processes[n]
		p.withdrawn = len(c.ledger.During(p.booted, c.now(), stalling, disturbance.Node(n.Index()))) > 0
	case "leads the quorum no more":
		c.processes[n].deposedAt = c.now()
	case broker.TruncationEvent:
		c.processes[n].truncatedAt = c.now()
	case replica.Leader.String(), replica.Follower.String():
		c.deadlines.roleChanges = append(c.deadlines.roleChanges, c.now())
		if c.run.StoreSlowUntil() > 0 && c.run.RecoversTiered() {
			c.recoveringAt = c.now()
		}
	case "journal wait ends":
		c.deadlines.journalWaitedAt = c.now()
	case "replica moved":
		c.deadlines.movedAt = c.now()
	}
}

// watch returns the watcher of a new connection, or nil if it does not lead to a node of the
// cluster.
func (c *checker) watch(a *harness.Actor, to env.Address) client.Watcher {
	host, _, _ := strings.Cut(string(to), ":")
	for _, n := range c.run.Cluster.All {
		if n.Name() == host {
			return &connection{checker: c, actor: a, node: n, to: to, dialled: c.now(), active: c.now()}
		}
	}
	return nil
}

// inFaultPhase reports whether the clients are running under random faults.
func (c *checker) inFaultPhase() bool { return c.run.Ready && !c.run.Healed }

// describe lists disturbances for a failure report.
func (c *checker) describe(found disturbance.Entries) string {
	return found.Describe(func(node int) string { return c.run.World.Nodes()[node].Name() })
}
