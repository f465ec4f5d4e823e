package broker

import (
	"slices"

	"odradek/core/protocol/dirstate"
	"odradek/core/task"
	"odradek/replica/storage"
)

// conditions collects the node's faults for DescribeLogDirs. It skips shards that have stopped
// responding, so that the request does not hang.
func (s *Shard) conditions(t *task.Task) (all dirstate.Conditions) {
	var responding []int
	found := make([]dirstate.Conditions, s.ctx.World.Shards.Count())
	for shard := range found {
		if !s.store.IsShardBlocked(shard) {
			responding = append(responding, shard)
		}
	}
	s.shards.OnEach(t, responding, "collect conditions", func(_ *task.Task, other *Shard) {
		found[other.ctx.Index()] = other.ownConditions()
	})
	for _, c := range found {
		all |= c
	}
	return all
}

func (s *Shard) ownConditions() (c dirstate.Conditions) {
	repairs := s.replication.RepairCounts()
	c.AddIf(dirstate.ClientStateFull, s.clientState.IsFull())
	c.AddIf(dirstate.CorruptReplicas, repairs.Pending > 0)
	c.AddIf(dirstate.UnverifiedReplacements, repairs.Unverified > 0)
	c.AddIf(dirstate.RemoteStorageFailing, s.tiering.Failing())
	c.AddIf(dirstate.LossWindowExceeded, s.tiering.Overdue() > 0)
	c.AddIf(dirstate.ClockBehindProducers, s.partitions.IsBehindProducers())
	if s.ctx.Index() != 0 {
		return c
	}
	c.AddIf(dirstate.OutOfInodes, slices.ContainsFunc(s.store.All,
		func(d *storage.Dir) bool { return d.Failed() == nil && d.Disk.OutOfInodes() }))
	c.AddIf(dirstate.OutOfDescriptors, s.outOfDescriptors != nil && s.outOfDescriptors())
	c.AddIf(dirstate.HistoryConflict, s.cluster.HasHistoryConflict())
	c.AddIf(dirstate.RemoteStorageFailing, s.janitor.Failing())
	c.AddIf(dirstate.RecoveringMetadata, s.cluster.IsRecovering())
	c.AddIf(dirstate.StrayLogs, s.store.CountStrays() > 0)
	return c | s.timekeeper.Conditions()
}
