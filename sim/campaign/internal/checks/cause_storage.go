package checks

import (
	"slices"
	"time"

	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/sim/campaign/internal/harness"
	"odradek/sim/exempt"
	"odradek/sim/internal/disturbance"
)

// Exemption from re-replication-has-cause: A replica may discard its log, leave the ISR or lose the
// leadership at any time after damage to its own files, to its leader's, or to the files that all
// replicas of either node depend on.
var corruptReplica = exempt.New("damaged-replica")

// isCorrupt reports whether damage to a partition on one of the nodes excuses a degradation.
func (w *causeWatcher) isCorrupt(topic string, p kafka.Partition, nodes ...*harness.Node) bool {
	isHit := func(n *harness.Node) bool { return n.MayHaveLostData(log.DirName(topic, p)) }
	return corruptReplica.Excuses(w.run, slices.ContainsFunc(nodes, isHit))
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
