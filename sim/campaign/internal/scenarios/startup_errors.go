package scenarios

import (
	"odradek/sim/campaign/internal/crashpoints"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/chance"
)

// A start reads what the stop before it has left, or mends what a kill has. Each of its disk
// operations may fail, and few do while faults come by chance. So in some runs healed brokers start
// many times over, and each time the disk fails one of the first operations, or one of those with
// which a stop in good order puts the directory away. A broker may end of that, and start again;
// the last look at everything tells whether it has lost anything.
const (
	// failedStartsOneIn is how many runs there are for each in which that is done, and failedStarts
	// how many starts there are in it, of the brokers in turn.
	failedStartsOneIn = 4
	failedStarts      = 10
)

// FailStartups restarts brokers repeatedly with a disk error during startup or shutdown.
func FailStartups(r *harness.Run) {
	draw := chance.New(r.Shape.Seed, "failed starts")
	if !draw.OneIn(failedStartsOneIn) || r.Shape.BitRot {
		return
	}
	places := crashpoints.AtShutdown()
	for i := range failedStarts {
		n := r.Cluster.All[i%len(r.Cluster.All)]
		if r.World.Failure() != nil || r.Cluster.RefusesToStart() || !n.FailNextStart() {
			return
		}
		before := n.Incarnations()
		if draw.OneIn(2) {
			n.Kill()
		} else {
			n.FailAtOneOf(places)
			n.Stop()
		}
		r.Await("a broker serves again after a disk error during startup", harness.StepTimeout,
			func() bool { return n.Incarnations() > before && n.Up() && n.Serves() })
	}
	r.World.DropAims()
}
