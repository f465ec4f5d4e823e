package scenarios

import (
	"time"

	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
)

const (
	// isolatedOneIn is how many runs of several nodes there are for each that isolates a voter.
	isolatedOneIn = 4
	// isolationLasts is enough for two elections with the default times, and for many with short ones.
	isolationLasts = 3 * time.Second
)

// IsolateVoter cuts a voter that does not lead off from all other nodes. It must not raise its
// epoch meanwhile, or it would depose the leader when it is back. One rise may have been under way.
func IsolateVoter(r *harness.Run) {
	draw := chance.New(r.Shape.Seed, "isolated voter")
	if r.Shape.Nodes < 2 || r.World.Failure() != nil || !draw.OneIn(isolatedOneIn) {
		return
	}
	n := r.Cluster.All[draw.Below(uint64(len(r.Cluster.All)))]
	q := n.Quorum()
	if q == nil || q.Leads() || !q.Votes() || !othersDecide(n) {
		return
	}
	before := q.Epoch()
	r.Isolate(n)
	r.World.RunFor(isolationLasts)
	if q.Epoch() > before+1 {
		n.Violation("RL-PreVoteNoDisruption", "An isolated voter keeps its epoch.",
			"it has gone from epoch %d to %d", before, q.Epoch())
	}
	r.Reconnect(n)
	r.AwaitReplicas()
}
