package replication

import (
	"slices"

	"odradek/replica"
	"odradek/replica/partitions"
)

// A periodic sweep looks for lagging followers to remove from the ISR. It skips a partition whose
// whole ISR is at the log end offset, until the replica changes. That is safe because a follower at
// the log end offset stays in the ISR however long it is silent, and a follower outside the ISR
// schedules its own check with each fetch.

// sweepEntry is the state of a partition in the ISR sweep.
type sweepEntry struct {
	partition *partition
	// listed is set while the partition is in Manager.mayLag. While a leader's partition is not
	// listed, watch is registered, and lists the partition again when the replica changes.
	listed bool
	watch  replica.Watch
}

// AddToISRSweep includes a partition in the next sweep. Call it when the node becomes the leader.
func (m *Manager) AddToISRSweep(hosted *partitions.Hosted) { m.stateOf(hosted).addToISRSweep() }

func (p *partition) addToISRSweep() {
	m := p.manager
	if m.Node.Cluster == nil {
		return
	}
	if p.sweep == nil {
		p.sweep = &sweepEntry{partition: p}
		p.sweep.watch.Owner = p.sweep
	}
	if !p.sweep.listed {
		p.sweep.listed = true
		p.sweep.watch.Unwatch()
		m.mayLag = append(m.mayLag, p)
	}
}

// Moved implements replica.Watcher.
func (e *sweepEntry) Moved(*replica.Watch) { e.partition.addToISRSweep() }

// beginSweep returns the partitions that may need an ISR change because time has passed: a follower
// lags, or a corrupt leader is due to hand over.
func (m *Manager) beginSweep() []*partition {
	m.mayLag = slices.DeleteFunc(m.mayLag, func(h *partition) bool {
		h.sweep.listed = h.MayShrinkISR() || h.Leads() && h.health.repair != nil
		m.World.Trace.Sometimes("a partition leaves the ISR sweep", !h.sweep.listed)
		if !h.sweep.listed && h.Leads() {
			h.WatchChange(&h.sweep.watch)
		}
		return !h.sweep.listed
	})
	return m.mayLag
}
