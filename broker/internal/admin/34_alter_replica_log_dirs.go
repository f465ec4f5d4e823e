package admin

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/task"
)

// AlterReplicaLogDirs (key 34) moves partitions between the log directories of a broker. A
// node has one: a partition that is to go there is there already, any other directory is
// LOG_DIR_NOT_FOUND. A partition that is named again goes where it is named last, and a topic
// without partitions is not answered. A partition without a replica here is REPLICA_NOT_AVAILABLE.
// Source: KIP-113.
func (s *Handler) alterReplicaLogDirs(_ *task.Task, _ *session.Request,
	body *kmsg.AlterReplicaLogDirsRequest) kmsg.Response {
	response := kmsg.NewPtrAlterReplicaLogDirsResponse()
	topics := map[string]int{}
	partitions := map[namedPartition]int{}
	for _, dir := range body.Dirs {
		for _, asked := range dir.Topics {
			if len(asked.Partitions) == 0 {
				continue
			}
			at, again := topics[asked.Topic]
			if !again {
				at = len(response.Topics)
				topics[asked.Topic] = at
				answer := kmsg.NewAlterReplicaLogDirsResponseTopic()
				answer.Topic = asked.Topic
				response.Topics = append(response.Topics, answer)
			}
			answer := &response.Topics[at]
			for _, p := range asked.Partitions {
				name := namedPartition{asked.Topic, p}
				place, again := partitions[name]
				if !again {
					place = len(answer.Partitions)
					partitions[name] = place
					answer.Partitions = append(answer.Partitions,
						kmsg.AlterReplicaLogDirsResponseTopicPartition{Partition: p})
				}
				answer.Partitions[place].ErrorCode = int16(s.moveToDir(name, dir.Dir))
			}
		}
	}
	return response
}

// namedPartition is a partition as a client names it.
type namedPartition struct {
	topic     string
	partition int32
}

func (s *Handler) moveToDir(p namedPartition, dir string) kafka.ErrorCode {
	if dir != s.Node.LogDir {
		return kafka.ErrLogDirNotFound
	}
	id, known := s.partitions.PartitionNamed(p.topic, kafka.Partition(p.partition))
	if !known {
		return kafka.ErrUnknownTopicOrPartition
	}
	if s.isElsewhere(s.Image.Partition(id)) {
		return kafka.ErrReplicaNotAvailable
	}
	return kafka.None
}

// isElsewhere reports whether only other brokers of the cluster have replicas of a partition.
func (s *Handler) isElsewhere(p *image.Partition) bool {
	return s.Node.Cluster != nil && p != nil && !slices.Contains(p.Replicas, s.Node.NodeID)
}
