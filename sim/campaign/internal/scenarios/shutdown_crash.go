package scenarios

import (
	"odradek/sim/campaign/internal/crashpoints"
	"odradek/sim/campaign/internal/harness"
)

// A broker that stops in good order puts its directory away: it writes checkpoints that Apache
// Kafka can start from, and removes its journals. While faults are on, another crash mostly comes
// before that. So in runs with node.crash-at-place, healed brokers without clients stop a few
// times, and each time a crash waits for one of the places where that is written or taken back.
// The last look at everything tells whether the start after it has taken that for what it is.

// stopsCut is how many stops a run has that may be cut short.
const stopsCut = 6

// CrashInShutdown has the brokers stop in turn, crash on the way and start again.
func CrashInShutdown(r *harness.Run) {
	places := crashpoints.AtShutdown()
	for i := range stopsCut {
		n := r.Cluster.All[i%len(r.Cluster.All)]
		if r.World.Failure() != nil || r.Shape.BitRot || !n.AimAtOneOf(places) {
			return
		}
		before := n.Incarnations()
		n.Stop()
		r.Await("a broker serves again after a possibly interrupted shutdown", harness.StepTimeout,
			func() bool { return n.Incarnations() > before && n.Up() && n.Serves() })
	}
	r.World.DropAims()
}
