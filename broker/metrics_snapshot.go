package broker

import (
	"slices"

	"odradek/controller"
	"odradek/core/metadata/config"
	"odradek/core/stats"
	"odradek/core/task"
)

// Snapshots collects the metrics of all shards and then calls done. It must be called on the thread
// of shard 0, and requires metrics.listener to be set.
func (s *Shard) Snapshots(done func([]stats.Snapshot)) {
	s.ctx.World.Loop.Spawn("metrics", func(t *task.Task) {
		all := make([]stats.Snapshot, s.ctx.World.Shards.Count())
		omitted := s.omittedTopics(t)
		all[0].Add(int64(len(omitted)), "odradek_metrics_omitted_topics")
		s.shards.OnAll(t, "metrics", func(t *task.Task, other *Shard) {
			into := &all[other.ctx.Index()]
			into.OmittedTopics = omitted
			other.ctx.Counters.Requests.AddTo(into)
			other.ctx.Counters.Traffic.AddTo(into)
			other.sessions.AddMetrics(into)
			other.clientState.AddMetrics(into)
			other.timekeeper.AddMetrics(into)
			other.quotas.AddMetrics(into)
			if other.ctx.Serving {
				other.partitions.AddMetrics(t, into)
				other.store.AddMetrics(into)
				into.Add(int64(other.produce.WaitingAppends(nil)), "odradek_journal_waiting_appends")
				into.Add(other.fetch.CopiedBytes(), "odradek_files_copied_fetch_bytes_total")
				other.fetch.AddOffsetMetrics(t, into)
				other.share.AddMetrics(t, into)
				other.snapshotIntegrity(into)
				other.persister.AddMetrics(into)
				other.deadLetters.AddMetrics(into)
				other.tiering.AddMetrics(t, into)
			}
		})
		s.janitor.AddMetrics(&all[0])
		s.cluster.AddMetrics(t, &all[0])
		done(all)
	})
}

// omittedTopics returns the topics beyond metrics.max.partitions. A topic without a local replica
// counts as one, because it still has a series.
func (s *Shard) omittedTopics(t *task.Task) map[string]bool {
	capacity, _ := controller.ViewOf(s.ctx).Layers().Integer(config.MetricsMaxPartitions)
	if int64(s.ctx.Image.PartitionCount()) <= capacity {
		return nil
	}
	omitted := map[string]bool{}
	for topic := range s.ctx.Image.Topics() {
		var replicas int64
		for _, p := range topic.Partitions() {
			t.Pace(1)
			replicas += stats.One(slices.Contains(p.Replicas, s.ctx.Node.NodeID))
		}
		if size := max(replicas, 1); size <= capacity {
			capacity -= size
		} else {
			omitted[topic.Name] = true
		}
	}
	return omitted
}

// GroupMetrics collects the members, offsets and lag of the groups that the node coordinates, and
// then calls done. It must be called on the thread of shard 0, after the node is ready.
func (s *Shard) GroupMetrics(done func(stats.Groups)) {
	s.ctx.World.Loop.Spawn("group metrics", func(t *task.Task) { done(s.groupMetrics.Collect(t)) })
}

// SetMetricsBytes counts the memory that a scrape needs as client state, divided evenly among the
// shards. It must be called on the thread of shard 0.
func (s *Shard) SetMetricsBytes(bytes int64) {
	each := bytes / int64(s.ctx.World.Shards.Count())
	s.ctx.World.Loop.Spawn("metrics", func(t *task.Task) {
		s.shards.OnAll(t, "metrics", func(_ *task.Task, other *Shard) { other.metricsMemory.Set(each) })
	})
}
