package checks

import (
	"math"

	"odradek/controller"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/logaudit"
)

// The code in derived_*.go compares the state that brokers derive with its sources, throughout a
// run.
//
//	derived_shard.go         V-Shard: roles, routes, settings, waiting requests and counters
//	derived_logs.go          V-Log, V-Sweeps: what a replica derives from its batches
//	                         offline-has-cause: a log or directory that the other rules skip
//	derived_checkpoints.go   V-Checkpoint: checkpoint files
//	derived_deletions.go     V-LowWatermark: DeleteRecords responses
//
// Cache hits, fetch results and role changes are checked every time, by the broker's audit.go
// files. The checks here rest for a number of turns that grows with their work, so they can miss a
// state that lasts only a few turns.
//
// A run still trusts some claims of a broker: the flushed offset, which crash images check; that it
// is loading a coordinator or a share partition; and that its shards have different metadata. The
// segment pool's count of descriptors is checked only through the bound that it enforces.
//
// This code only observes: it runs after the turns of a shard, and schedules no event. See
// docs/internals/simulation.md.

// derivedNode is what the rules remember about a broker across its processes.
type derivedNode struct {
	*harness.Node
	// booted and shards are those of the current process.
	booted kafka.Instant
	shards []*shard
	// earliest and latest bound the wall times that the broker has read.
	earliest, latest kafka.Timestamp
	// expirationMsMin is the lowest producer.id.expiration.ms that it has had.
	expirationMsMin int64
}

// WatchDerivedState checks all brokers for the rest of the run. Call it before they boot.
func WatchDerivedState(r *harness.Run) {
	nodes := map[*harness.Node]*derivedNode{}
	for _, n := range r.Cluster.All {
		nodes[n] = &derivedNode{Node: n, earliest: math.MaxInt64, expirationMsMin: math.MaxInt64}
	}
	r.OnBoot(func(n *harness.Node, w *env.World) {
		nodes[n].boot(w.Shards.Self())
		nodes[n].watchRetention(w)
	})
	r.OnEvent(func(n *harness.Node, e harness.Event) {
		if e.Kind == "stopped cleanly" && n.Up() && !n.Doomed() {
			nodes[n].checkShutdown()
		}
	})
	r.OnResponse(checkDeletions)
}

func (n *derivedNode) boot(index int) {
	if index == 0 {
		n.booted = n.Run.World.Now()
		n.shards = nil
	}
	s := &shard{derivedNode: n, index: index, settingsDue: settingsRest / 4}
	s.view = controller.View{NodeID: n.ID, Static: n.Static}
	n.shards = append(n.shards, s)
	n.AfterTurn(index, s.afterTurn)
}

// noteWall records the current reading of the node's clock.
func (n *derivedNode) noteWall() {
	wall := n.Wall()
	n.earliest = min(n.earliest, wall)
	n.latest = max(n.latest, wall)
}

// premises returns what an audit of one of the node's logs needs to know.
func (n *derivedNode) premises() logaudit.Premises {
	return logaudit.Premises{Replicated: n.Run.Shape.Nodes > 1, Earliest: n.earliest,
		ExpiredUpTo: n.latest - kafka.Timestamp(n.expirationMsMin)}
}

// derivedRule is a named guarantee.
type derivedRule struct{ name, expected string }

// report fails the run unless err is nil.
func (n *derivedNode) report(r derivedRule, subject string, err error) {
	if err != nil {
		n.Violation(r.name, r.expected, "%s: %v", subject, err)
	}
}
