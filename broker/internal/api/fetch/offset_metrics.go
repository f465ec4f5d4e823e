package fetch

import (
	"strconv"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/core/kafka"
	"odradek/core/stats"
	"odradek/core/task"
)

// AddOffsetMetrics adds the offsets that ListOffsets returns for the partitions that this shard
// leads. Shard 0 also adds the partition count of every topic. It yields.
func (h *Handler) AddOffsetMetrics(t *task.Task, into *stats.Snapshot) {
	for topic := range h.Image.Topics() {
		if h.Index() == 0 {
			into.Add(int64(topic.PartitionCount()), "kafka_topic_partitions", "topic", topic.Name)
		}
		for i := range topic.Partitions() {
			t.Pace(1)
			p := h.partitions.Get(kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)})
			if p == nil || p.Retired || !p.Leads() {
				continue
			}
			labels := []string{"topic", topic.Name, "partition", strconv.Itoa(i)}
			add := func(name string, at kafka.Timestamp) {
				q := kmsg.NewListOffsetsRequestTopicPartition()
				q.Timestamp = int64(at)
				if found, code := listOffset(t, p, q, false, kafka.NoBroker); code == kafka.None {
					into.Add(int64(found.offset), name, labels...)
				}
			}
			add("kafka_topic_partition_oldest_offset", kafka.EarliestTimestamp)
			add("kafka_topic_partition_current_offset", kafka.LatestTimestamp)
		}
	}
}
