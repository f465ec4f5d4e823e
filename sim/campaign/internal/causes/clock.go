package causes

import (
	"time"

	"odradek/core/kafka"
	"odradek/sim/campaign/internal/harness"
)

// verdictMemory is how long a node may report a wrong clock after the correction. It needs
// responses from the other nodes first.
const verdictMemory = 10 * time.Second

// mayHaveWrongClock reports whether a node may have reported a wrong clock since an instant. That
// takes an error in its own clock, or in that of another node that outvotes it.
func (w *watcher) mayHaveWrongClock(from kafka.Instant) bool {
	return w.run.Cluster.Any(func(n *harness.Node) bool {
		return n.HadClockError(from.Plus(-verdictMemory))
	})
}
