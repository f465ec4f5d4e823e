package replication

import (
	"slices"

	"odradek/broker/internal/partitions"
	"odradek/replica"
)

// A follower at the log end offset stays in the ISR however long it is silent, and a follower
// outside the ISR schedules a check with each fetch. The periodic sweep therefore drops a partition
// whose ISR is at the log end offset, until the replica changes.

// sweepEntry is the state of a partition in the ISR sweep.
type sweepEntry struct {
	partition *partition
	// listed is set while the partition is in Manager.mayLag. Otherwise a leader has the watch.
	listed bool
	watch  replica.Watch
}

// AddToISRSweep includes a partition in the next sweep. Call it when the node becomes the leader.
func (s *Manager) AddToISRSweep(hosted *partitions.Hosted) { s.of(hosted).addToISRSweep() }

func (h *partition) addToISRSweep() {
	s := h.manager
	if s.Node.Cluster == nil {
		return
	}
	if h.sweep == nil {
		h.sweep = &sweepEntry{partition: h}
		h.sweep.watch.Owner = h.sweep
	}
	if !h.sweep.listed {
		h.sweep.listed = true
		h.sweep.watch.Unwatch()
		s.mayLag = append(s.mayLag, h)
	}
}

// Moved implements replica.Watcher.
func (e *sweepEntry) Moved(*replica.Watch) { e.partition.addToISRSweep() }

// InISRSweep reports whether the next sweep visits a partition.
func (s *Manager) InISRSweep(hosted *partitions.Hosted) bool {
	e := s.of(hosted).sweep
	return e != nil && e.listed
}

// beginSweep returns the partitions that may need an ISR change because time has passed: a follower
// lags, or a corrupt leader is due to hand over.
func (s *Manager) beginSweep() []*partition {
	s.mayLag = slices.DeleteFunc(s.mayLag, func(h *partition) bool {
		h.sweep.listed = h.MayShrinkISR() || h.Leads() && h.health.repair != nil
		s.World.Trace.Sometimes("a partition leaves the ISR sweep", !h.sweep.listed)
		if !h.sweep.listed && h.Leads() {
			h.WatchChange(&h.sweep.watch)
		}
		return !h.sweep.listed
	})
	return s.mayLag
}
