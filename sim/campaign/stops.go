package campaign

import (
	"slices"

	"odradek/sim/disk"
)

// A broker that stops in good order puts its directory away: it writes checkpoints that Apache
// Kafka can start from, and removes its journals. While faults are on, another crash mostly comes
// before that. So in runs with node.crash-at-place, healed brokers without clients stop a few
// times, and each time a crash waits for one of the places where that is written or taken back.
// The last look at everything tells whether the start after it has taken that for what it is.

// stopsCut is how many stops a run has that may be cut short.
const stopsCut = 6

// putAway are the kinds of files that a stop in good order writes or removes.
var putAway = []string{"log states", "recovery point checkpoint", "log start checkpoint",
	"cleaner checkpoint", "clean shutdown mark", "journal directory", "journal", "journal base",
	"journal note"}

func stopPlaces() []disk.Place {
	return slices.DeleteFunc(Places(), func(p disk.Place) bool {
		return !slices.Contains(putAway, p.File)
	})
}

// cutStops has the brokers stop in turn, crash on the way and start again.
func (r *Run) cutStops() {
	places := stopPlaces()
	for i := range stopsCut {
		n := r.cluster.all[i%len(r.cluster.all)]
		if r.world.Failure() != nil || r.shape.bitRot || !n.AimAtOneOf(places) {
			return
		}
		before := n.Incarnations()
		n.Stop()
		r.await("a broker serves again after a stop that may be cut short", endPatience,
			func() bool { return n.Incarnations() > before && n.Up() && n.Serves() })
	}
	r.world.DropAims()
}
