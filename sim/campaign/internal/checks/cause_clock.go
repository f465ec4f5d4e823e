package checks

import (
	"time"

	"odradek/core/kafka"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/campaign/internal/shape"
)

// verdictMemory is how long a node may report a wrong clock after the correction. It needs
// responses from the other nodes first.
const verdictMemory = 10 * time.Second

// probation bounds the time from the correction of a clock until its node trusts it again.
const probation = shape.ClockProbation + verdictMemory

// mayHaveWrongClock reports whether a leader may have reported a wrong clock since an instant.
func (w *causeWatcher) mayHaveWrongClock(leader *harness.Node, from kafka.Instant) bool {
	from = from.Plus(-verdictMemory)
	wrong := 0
	for _, n := range w.run.Cluster.All {
		if n.HadClockError(from) {
			wrong++
		}
	}
	// A clock that is right can be outvoted by two others, or lose a tie in a cluster of two.
	return leader.HadClockError(from) || wrong >= 2 || 2*wrong >= len(w.run.Cluster.All)
}
