package admin

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/partitions"
	"odradek/broker/internal/session"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/task"
)

// DescribeLogDirs (key 35) returns the size of each partition and the capacity of the log
// directory.
//
// Versions: 3 top-level error (KIP-784); 4 total and usable bytes (KIP-827); 5 cordoned directories
// (KIP-1066), which are never reported.
func (s *Handler) describeLogDirs(t *task.Task, _ *session.Request,
	body *kmsg.DescribeLogDirsRequest) kmsg.Response {
	response := kmsg.NewPtrDescribeLogDirsResponse()
	dir := kmsg.NewDescribeLogDirsResponseDir()
	dir.Dir = s.Node.LogDir
	free, total := s.World.Disk.Space()
	if s.World.Disk.Full() {
		free = 0 // the remaining space is reserved
	}
	dir.TotalBytes, dir.UsableBytes = total, free

	var ids []kafka.TopicPartition
	var topics []int
	indexes := map[kafka.TopicID]int{}
	add := func(topic *image.Topic, p kafka.Partition) {
		if topic.Partition(p) == nil || s.lacksReplica(topic.Partition(p)) {
			return
		}
		index, duplicate := indexes[topic.ID]
		if !duplicate {
			index = len(dir.Topics)
			indexes[topic.ID] = index
			result := kmsg.NewDescribeLogDirsResponseDirTopic()
			result.Topic = topic.Name
			dir.Topics = append(dir.Topics, result)
		}
		ids = append(ids, kafka.TopicPartition{Topic: topic.ID, Partition: p})
		topics = append(topics, index)
	}
	s.eachRequested(body, add)
	sizes := make([]int64, len(ids))
	s.partitions.AtPartitions(t, "DescribeLogDirs", ids, func(_ *task.Task, hosted *partitions.Hosted,
		_ kafka.ErrorCode, i int) {
		sizes[i] = -1
		if hosted != nil {
			sizes[i] = hosted.Log.SizeBytes()
		}
	})
	for i, size := range sizes {
		if size < 0 {
			continue
		}
		entry := kmsg.NewDescribeLogDirsResponseDirTopicPartition()
		entry.Partition, entry.Size = int32(ids[i].Partition), size
		result := &dir.Topics[topics[i]]
		result.Partitions = append(result.Partitions, entry)
	}
	response.Dirs = append(response.Dirs, dir)
	return response
}

// eachRequested calls use once for each requested partition. A null topic list means all.
func (s *Handler) eachRequested(q *kmsg.DescribeLogDirsRequest,
	use func(*image.Topic, kafka.Partition)) {
	if q.Topics == nil {
		for topic := range s.Image.Topics() {
			for p := range topic.Partitions() {
				use(topic, kafka.Partition(p))
			}
		}
		return
	}
	named := map[namedPartition]bool{}
	for _, requested := range q.Topics {
		topic := s.Image.Topic(requested.Topic)
		for i := 0; i < len(requested.Partitions) && topic != nil; i++ {
			p := namedPartition{requested.Topic, requested.Partitions[i]}
			if !named[p] {
				named[p] = true
				use(topic, kafka.Partition(p.partition))
			}
		}
	}
}
