package derived

import (
	"math"

	"odradek/controller"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/internal/disturbance"
)

// node is what the rules remember about a broker across its processes.
type node struct {
	*harness.Node
	// booted and shards are those of the current process.
	booted kafka.Instant
	shards []*shard
	// earliest and latest bound the wall times that the broker has read.
	earliest, latest kafka.Timestamp
	// expirationMsMin is the lowest producer.id.expiration.ms that it has had.
	expirationMsMin int64
}

// Watch checks all brokers for the rest of the run. Call it before they boot.
func Watch(r *harness.Run) {
	nodes := map[*harness.Node]*node{}
	for _, n := range r.Cluster.All {
		nodes[n] = &node{Node: n, earliest: math.MaxInt64, expirationMsMin: math.MaxInt64}
	}
	r.OnBoot(func(n *harness.Node, w *env.World) { nodes[n].boot(w.Shards.Self()) })
	r.OnEvent(func(n *harness.Node, kind, _ string) {
		if kind == "stopped cleanly" && n.Up() && !n.Doomed() {
			nodes[n].checkShutdown()
		}
	})
	r.OnResponse(checkDeletions)
}

func (n *node) boot(index int) {
	if index == 0 {
		n.booted = n.Run.World.Now()
		n.shards = nil
	}
	s := &shard{node: n, index: index, settingsDue: settingsRest / 4}
	s.view = controller.View{NodeID: n.ID, Static: n.Static}
	n.shards = append(n.shards, s)
	n.AfterTurn(index, s.afterTurn)
}

// expiredUpTo returns the latest timestamp at which a producer may have expired.
func (n *node) expiredUpTo() kafka.Timestamp {
	limit := n.latest - kafka.Timestamp(n.expirationMsMin)
	if limit >= n.earliest {
		return math.MaxInt64 // a timestamp in the future counts from when the broker has seen it
	}
	return limit
}

// had reports whether the node has had one of the disturbances since an instant.
func (n *node) had(kinds disturbance.Kind, since kafka.Instant) bool {
	w := n.Run.World
	return len(w.Trace().Disturbances.During(since, w.Now(), kinds, disturbance.Node(n.Index()))) > 0
}

// rule is a named guarantee.
type rule struct{ name, expected string }

// report fails the run unless err is nil.
func (n *node) report(r rule, subject string, err error) {
	if err != nil {
		n.Violation(r.name, r.expected, "%s: %v", subject, err)
	}
}
