package model

import (
	"slices"

	"odradek/core/kafka"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// describeLogDirs describes the requested partitions, without duplicates, or all partitions in the
// only log directory. Topics with no existing requested partition are omitted.
func (k *Kafka) describeLogDirs(x *Exchange, q *kmsg.DescribeLogDirsRequest) kmsg.Response {
	response := kmsg.NewPtrDescribeLogDirsResponse()
	seen := kmsg.NewDescribeLogDirsResponseDir()
	if observed, ok := x.Seen.(*kmsg.DescribeLogDirsResponse); ok && len(observed.Dirs) > 0 {
		seen = observed.Dirs[0]
	}
	dir := kmsg.NewDescribeLogDirsResponseDir()
	if k.Broker.LogDir == "" {
		k.Broker.LogDir = seen.Dir
	}
	dir.Dir = k.Broker.LogDir
	if dir.TotalBytes = seen.TotalBytes; seen.UsableBytes >= 0 && seen.UsableBytes <= seen.TotalBytes {
		dir.UsableBytes = seen.UsableBytes
	}
	if q.Topics == nil {
		var own []kmsg.DescribeLogDirsResponseDirTopic
		for _, t := range k.topicsByName() {
			var all []int32
			for i := range t.Partitions {
				all = append(all, int32(i))
			}
			own = append(own, t.inLogDir(all, &seen))
		}
		dir.Topics = amongOthers(seen.Topics, own, func(t *kmsg.DescribeLogDirsResponseDirTopic) bool {
			return k.Owns(t.Topic)
		})
	}
	for i := range q.Topics {
		var partitions []int32
		before := false
		for j := range q.Topics {
			if q.Topics[j].Topic == q.Topics[i].Topic {
				partitions, before = append(partitions, q.Topics[j].Partitions...), before || j < i
			}
		}
		if t := k.topic(q.Topics[i].Topic); t != nil && !before {
			if one := t.inLogDir(partitions, &seen); len(one.Partitions) > 0 {
				dir.Topics = append(dir.Topics, one)
			}
		}
	}
	response.Dirs = append(response.Dirs, dir)
	return response
}

// inLogDir returns a topic's log directory entry. Any non-negative size is accepted, because size
// depends on the timing of retention and compaction.
func (t *Topic) inLogDir(requested []int32,
	seen *kmsg.DescribeLogDirsResponseDir) kmsg.DescribeLogDirsResponseDirTopic {
	one := kmsg.NewDescribeLogDirsResponseDirTopic()
	one.Topic = t.Name
	var listed []int32
	for _, number := range requested {
		if t.partition(number) == nil || slices.Contains(listed, number) {
			continue
		}
		listed = append(listed, number)
		p := kmsg.NewDescribeLogDirsResponseDirTopicPartition()
		p.Partition = number
		for i := range seen.Topics {
			for _, other := range seen.Topics[i].Partitions {
				if seen.Topics[i].Topic == t.Name && other.Partition == number {
					p.Size = max(0, other.Size)
				}
			}
		}
		one.Partitions = append(one.Partitions, p)
	}
	return one
}

// alterReplicaLogDirs validates moves between log directories. There is only one, so nothing moves.
// If a partition is listed twice, the last entry applies.
func (k *Kafka) alterReplicaLogDirs(q *kmsg.AlterReplicaLogDirsRequest) kmsg.Response {
	response := kmsg.NewPtrAlterReplicaLogDirsResponse()
	for _, dir := range q.Dirs {
		for _, requested := range dir.Topics {
			if len(requested.Partitions) == 0 {
				continue
			}
			at := slices.IndexFunc(response.Topics,
				func(t kmsg.AlterReplicaLogDirsResponseTopic) bool { return t.Topic == requested.Topic })
			if at < 0 {
				at = len(response.Topics)
				one := kmsg.NewAlterReplicaLogDirsResponseTopic()
				one.Topic = requested.Topic
				response.Topics = append(response.Topics, one)
			}
			one := &response.Topics[at]
			for _, number := range requested.Partitions {
				code := kafka.None
				if t := k.topic(requested.Topic); dir.Dir == "" || dir.Dir != k.Broker.LogDir {
					code = kafka.ErrLogDirNotFound
				} else if t == nil || t.partition(number) == nil {
					code = kafka.ErrUnknownTopicOrPartition
				}
				place := slices.IndexFunc(one.Partitions,
					func(p kmsg.AlterReplicaLogDirsResponseTopicPartition) bool {
						return p.Partition == number
					})
				if place < 0 {
					place = len(one.Partitions)
					one.Partitions = append(one.Partitions,
						kmsg.AlterReplicaLogDirsResponseTopicPartition{Partition: number})
				}
				one.Partitions[place].ErrorCode = int16(code)
			}
		}
	}
	return response
}
