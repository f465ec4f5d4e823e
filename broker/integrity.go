package broker

import (
	"odradek/core/kafka"
	"odradek/core/shard"
	"odradek/core/stats"
	"odradek/core/task"
)

// scrubLogs runs one scrub pass over the metadata log and this shard's partitions.
func (s *Shard) scrubLogs(t *task.Task) {
	if s.ctx.Index() == 0 {
		s.cluster.ScrubMetadata(t)
		s.store.ScrubFiles(t)
	}
	for i, hosted := range s.partitions.All() {
		if i%shard.PartitionsPerTurn == shard.PartitionsPerTurn-1 {
			t.Yield()
		}
		s.scrubber.ScrubLog(t, hosted.Partition, hosted.Log, func(from, end kafka.Offset, err error) {
			s.replication.ReportVerified(hosted, from, end, err)
		})
	}
}

func (s *Shard) snapshotIntegrity(into *stats.Snapshot) {
	s.scrubber.AddMetrics(into)
	if s.ctx.Index() == 0 {
		into.Add(s.store.CountStrays(), "odradek_stray_logs")
	}
	r, indexes := s.replication.RepairCounts(), s.scrubber.IndexesRepaired()
	snapshots := s.cluster.ReplacedSnapshots()
	into.Add(r.Found+snapshots+indexes, "odradek_corruptions_total")
	into.Add(s.scrubber.OtherFilesRepaired(), "odradek_corruptions_total")
	nodeFiles, recoveries := s.store.RepairedFiles(), s.cluster.MetadataRecoveries()
	into.Add(nodeFiles+recoveries, "odradek_corruptions_total")
	into.Add(nodeFiles, "odradek_repairs_total", "method", "node-file")
	into.Add(recoveries, "odradek_repairs_total", "method", "metadata")
	into.Add(r.Pending, "odradek_corrupt_replicas")
	into.Add(r.Unverified, "odradek_replicas_awaiting_verification")
	into.Add(r.Patched, "odradek_repairs_total", "method", "batch")
	into.Add(r.Replaced, "odradek_repairs_total", "method", "replica")
	into.Add(indexes, "odradek_repairs_total", "method", "index")
	into.Add(snapshots, "odradek_repairs_total", "method", "snapshot")
	into.Add(r.Rejected, "odradek_replica_fetch_rejected_total")
}
