package replication

import (
	"slices"
	"time"

	"odradek/broker/internal/partitions"
	"odradek/controller"
	"odradek/core/task"
)

// fullFetchInterval is how often a follower that savesSpace fetches. It still needs the leader's
// logStartOffset, so that DeleteRecords frees space here.
const fullFetchInterval = time.Second

// savesSpace reports whether a follower discards the records that it fetches. Outside the ISR they
// would only use up the space that is reserved for metadata and internal topics.
func (h *partition) savesSpace() bool {
	return h.Dir.Disk.Full() && !slices.Contains(h.ISR(), h.manager.Node.NodeID) &&
		!controller.IsInternal(h.Topic)
}

// skipsFetch reports whether a follower that savesSpace is left out of the next fetch.
func (h *partition) skipsFetch() bool {
	if !h.savesSpace() {
		return false
	}
	now := h.manager.World.Loop.Now()
	if now < h.nextFullFetch {
		return true
	}
	h.nextFullFetch = now.Plus(fullFetchInterval)
	return false
}

// fullLeaveInterval limits how fast leadership circulates if every replica's directory is full.
const fullLeaveInterval = 2 * time.Second

// ReportFullDir makes a replica that receives records leave the ISR if its directory is full and
// the partition stays writable without it. The controller does this only for a broker whose
// directories are all full.
func (s *Manager) ReportFullDir(p *partitions.Hosted) {
	if len(s.store.Dirs) == 1 || !p.Dir.Disk.Full() || s.store.Full() {
		return
	}
	h, now := s.of(p), s.World.Loop.Now()
	if now < h.nextFullLeave || !h.AboveMinISR() || controller.IsInternal(h.Topic) {
		return
	}
	h.nextFullLeave = now.Plus(fullLeaveInterval)
	h.nextFullFetch = now.Plus(fullFetchInterval) // a fetch at the log end would make it rejoin
	s.World.Trace.Sometimes("the replica that leaves the ISR for a full directory leads", h.Leads())
	s.World.Log.Warn("leaving the ISR because a log directory is full", h.LogAttrs(
		"directory", h.Dir.Path, "remedy", "free disk space, or move replicas to another directory")...)
	if h.handsOverFull = h.Leads(); h.handsOverFull {
		s.ScheduleISRCheck(p)
		return
	}
	s.World.Loop.Spawn("leave the ISR", func(t *task.Task) { h.resign(t) })
}
