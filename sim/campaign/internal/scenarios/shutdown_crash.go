package scenarios

import (
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
)

// A clean shutdown writes Kafka-compatible checkpoints and removes the journals. The fault phase
// rarely interrupts those operations, because another crash usually comes first. So this scenario
// shuts down idle brokers several times, each time with a crash set to occur at one of those
// operations. The final scan verifies the recovery.

// shutdownCrashes is the number of shutdowns that may be interrupted.
const shutdownCrashes = 6

// CrashInShutdown crashes each broker in turn during a shutdown and restarts it.
func CrashInShutdown(r *harness.Run) {
	places := shape.ShutdownCrashPoints()
	for i := range shutdownCrashes {
		n := r.Cluster.All[i%len(r.Cluster.All)]
		if r.World.Failure() != nil || !n.AimAtOneOf(places) {
			return
		}
		before := n.Incarnations()
		n.Stop()
		n.AwaitServing(before)
	}
	r.World.DropAims()
}
