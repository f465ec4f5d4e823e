package broker

import (
	"odradek/broker/stats"
	"odradek/core/task"
)

// Snapshots collects the metrics of all shards and then calls done. It must be called on the thread
// of shard 0, and requires metrics.listener to be set.
func (s *Shard) Snapshots(done func([]stats.Snapshot)) {
	s.ctx.World.Loop.Spawn("metrics", func(t *task.Task) {
		all := make([]stats.Snapshot, s.ctx.World.Shards.Count())
		s.shards.OnAll(t, "metrics", func(t *task.Task, other *Shard) {
			into := &all[other.ctx.Index()]
			other.ctx.Counters.Requests.AddTo(into)
			other.ctx.Counters.Traffic.AddTo(into)
			other.sessions.AddMetrics(into)
			other.clientState.AddMetrics(into)
			other.timekeeper.AddMetrics(into)
			other.quotas.AddMetrics(into)
			if other.ctx.Serving {
				other.partitions.AddMetrics(t, into)
				other.store.AddMetrics(into)
				into.Add(int64(other.produce.WaitingAppends()), "odradek_journal_waiting_appends")
				into.Add(other.fetch.CopiedBytes(), "odradek_files_copied_fetch_bytes_total")
				other.share.AddMetrics(into)
				other.snapshotIntegrity(into)
				other.persister.AddMetrics(into)
				other.deadLetters.AddMetrics(into)
				other.tiering.AddMetrics(into)
			}
		})
		s.janitor.AddMetrics(&all[0])
		s.cluster.AddMetrics(t, &all[0])
		done(all)
	})
}
