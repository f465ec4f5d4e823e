package checks

import (
	"time"

	"odradek/core/kafka"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/internal/disturbance"
)

// damaged reports whether a node may have lost stored data. That may be discovered at any later
// time.
func (w *causeWatcher) damaged(n *harness.Node) bool {
	return n.LostLogDir || w.since(0, disturbance.DiskCorrupt, causeNode(n)).Has(disturbance.All)
}

// impaired reports whether a fault may have made a node report a full, stalled or failed log
// directory since an instant. A directory that has failed stays offline until a restart.
func (w *causeWatcher) impaired(n *harness.Node, from kafka.Instant) bool {
	const (
		shortages = disturbance.DiskFull | disturbance.NoDescriptors
		stalls    = disturbance.DiskSlow | disturbance.Paused | disturbance.Busy
	)
	booted := min(from, w.processes[n].booted)
	if w.since(booted, disturbance.DiskError, causeNode(n)).Has(disturbance.All) ||
		w.since(from.Plus(-resumeTime), shortages, causeNode(n)).Has(shortages) {
		return true
	}
	// A directory counts as stalled until it has been healthy for a while.
	limit := w.run.Shape.StallTimeout()
	return w.since(from.Plus(-stallMemory*limit), stalls, causeNode(n)).Duration() >= limit/3
}

// stallMemory is the number of stall timeouts for which a stall can affect a directory's state.
const stallMemory time.Duration = 10
