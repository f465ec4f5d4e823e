package scenarios

import (
	"time"

	"odradek/core/kafka"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
)

// isolationTime is long enough for two elections with the default timeouts, and for many with
// short ones.
const isolationTime = 3 * time.Second

// IsolateVoter partitions a voter from all other nodes. A leader must resign. The voter must not
// increase its epoch, or it would depose the leader on its return. The check allows one increase,
// which may already have been in progress.
func IsolateVoter(r *harness.Run) {
	draw := chance.New(r.Shape.Seed, "isolated voter")
	n := r.Cluster.All[draw.Below(uint64(len(r.Cluster.All)))]
	q := n.Quorum()
	if q == nil || !q.Votes() || !n.QuorumCanSpare() {
		return
	}
	before := q.Epoch()
	r.Isolate(n)
	lasts := isolationTime
	if q.Leads() {
		lasts = 3*kafka.Milliseconds(q.Cluster.FetchMs)/2 + harness.LatencyMax
	}
	r.World.RunFor(lasts)
	if q == n.Quorum() && q.Leads() {
		n.Violation("RL-CheckQuorum", "A quorum leader resigns when a majority stops fetching.",
			"it leads epoch %d after %v in isolation", q.Epoch(), lasts)
	}
	if q.Epoch() > before+1 {
		n.Violation("RL-PreVoteNoDisruption", "An isolated voter keeps its epoch.",
			"it has gone from epoch %d to %d", before, q.Epoch())
	}
	r.Reconnect(n)
	r.AwaitReplicas()
}
