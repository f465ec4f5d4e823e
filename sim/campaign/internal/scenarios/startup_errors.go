package scenarios

import (
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
	"odradek/sim/chance"
)

// Any disk operation of a startup or recovery may fail, but random faults hit few of them. So this
// scenario restarts brokers repeatedly, each time failing one operation of early startup or of the
// clean shutdown. The broker may exit and restart; the final scan verifies that nothing was lost.
const (
	// failedStarts is the number of startups.
	failedStarts = 10
)

// FailStartups restarts brokers repeatedly with a disk error during startup or shutdown.
func FailStartups(r *harness.Run) {
	draw := chance.New(r.Shape.Seed, "failed starts")
	places := shape.ShutdownCrashPoints()
	for i := range failedStarts {
		n := r.Cluster.All[i%len(r.Cluster.All)]
		if r.World.Failure() != nil || !n.FailNextStart() {
			return
		}
		before := n.Incarnations()
		if draw.OneIn(2) {
			n.Kill()
		} else {
			n.FailAtOneOf(places)
			n.Stop()
		}
		n.AwaitServing(before)
	}
	r.World.DropAims()
}
