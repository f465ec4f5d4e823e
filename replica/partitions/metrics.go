package partitions

import (
	"slices"
	"strconv"

	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/shard"
	"odradek/core/stats"
	"odradek/core/task"
)

// AddMetrics adds the topic and replica metrics to a snapshot. It yields during the scan.
func (tbl *Table) AddMetrics(t *task.Task, into *stats.Snapshot) {
	// Make room for the size and two offsets of each replica. A large allocation can be slow.
	samples := 3*len(tbl.byID) + tbl.Image.TopicCount() + len(into.Samples)
	tbl.Compute(t, len(tbl.byID), func() { into.Samples = slices.Grow(into.Samples, samples) })
	var replicas, offline, leaders, under, underMin, atMin, reassigning, seen int64
	for topic := range tbl.Image.Topics() {
		if route := tbl.routes.byID[topic.ID]; route != nil {
			route.traffic.AddTo(into, "topic", topic.Name)
		}
		for i, p := range topic.Partitions() {
			if seen++; seen%shard.PartitionsPerTurn == 0 {
				t.Yield()
			}
			id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
			if !tbl.HasReplica(id, p) {
				continue
			}
			replicas++
			hosted := tbl.byID[id]
			if hosted == nil || hosted.Log.Failed() != nil {
				offline++
				continue
			}
			into.Add(hosted.Log.SizeBytes(), "kafka_log_log_size", "topic", topic.Name,
				"partition", strconv.Itoa(i))
			if hosted.Leads() {
				leaders++
				under += stats.One(len(p.ISR) < len(p.Replicas)-len(p.AddingReplicas))
				underMin += stats.One(hosted.UnderMinISR())
				atMin += stats.One(len(p.ISR) == hosted.minISR.For(hosted.ReplicaCount))
				reassigning += stats.One(len(p.AddingReplicas)+len(p.RemovingReplicas) > 0)
			}
		}
	}
	const prefix = "kafka_server_replicamanager_"
	into.Add(replicas, prefix+"partitioncount")
	into.Add(offline, prefix+"offlinereplicacount")
	into.Add(leaders, prefix+"leadercount")
	into.Add(under, prefix+"underreplicatedpartitions")
	into.Add(underMin, prefix+"underminisrpartitioncount")
	into.Add(atMin, prefix+"atminisrpartitioncount")
	into.Add(reassigning, prefix+"reassigningpartitions")
}

// CountTraffic adds to the broker's total and, if the topic exists, to the topic's counter.
func (tbl *Table) CountTraffic(topic kafka.TopicID, flow stats.Flow, amount int64) {
	tbl.Counters.Traffic[flow] += amount
	if route := tbl.FindID(&tbl.lastTopic, topic); route != nil {
		route.traffic[flow] += amount
	}
}

// CountAppended counts a batch that a producer has appended.
func (tbl *Table) CountAppended(topic kafka.TopicID, b batch.Batch, at log.Appended) {
	if tbl.Counters != nil {
		tbl.CountTraffic(topic, stats.BytesIn, int64(len(b)))
		tbl.CountTraffic(topic, stats.MessagesIn, int64(at.LastOffset-at.BaseOffset)+1)
	}
}
