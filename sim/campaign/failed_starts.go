package campaign

import (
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

func (r *Run) failStarts() {
	draw := chance.New(r.shape.seed, "failed starts")
	if !draw.OneIn(failedStartsOneIn) || r.shape.bitRot {
		return
	}
	places := stopPlaces()
	for i := range failedStarts {
		n := r.cluster.all[i%len(r.cluster.all)]
		if r.world.Failure() != nil || r.cluster.refused() || !n.FailNextStart() {
			return
		}
		before := n.Incarnations()
		if draw.OneIn(2) {
			n.Kill()
		} else {
			n.FailAtOneOf(places)
			n.Stop()
		}
		r.await("a broker serves again after a start that the disk may have failed", endPatience,
			func() bool { return n.Incarnations() > before && n.Up() && n.Serves() })
	}
	r.world.DropAims()
}
