package admin

import (
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/task"
)

// AlterReplicaLogDirs (key 34) moves replicas between a broker's log directories. A node has only
// one, so a move there does nothing and any other target fails with LOG_DIR_NOT_FOUND. A partition
// without a local replica fails with REPLICA_NOT_AVAILABLE. The last entry for a partition wins,
// and topics without partitions are omitted. Source: KIP-113.
func (s *Handler) alterReplicaLogDirs(_ *task.Task, _ *session.Request,
	body *kmsg.AlterReplicaLogDirsRequest) kmsg.Response {
	response := kmsg.NewPtrAlterReplicaLogDirsResponse()
	topics := map[string]int{}
	partitions := map[namedPartition]int{}
	for _, dir := range body.Dirs {
		for _, requested := range dir.Topics {
			if len(requested.Partitions) == 0 {
				continue
			}
			at, duplicate := topics[requested.Topic]
			if !duplicate {
				at = len(response.Topics)
				topics[requested.Topic] = at
				result := kmsg.NewAlterReplicaLogDirsResponseTopic()
				result.Topic = requested.Topic
				response.Topics = append(response.Topics, result)
			}
			result := &response.Topics[at]
			for _, p := range requested.Partitions {
				name := namedPartition{requested.Topic, p}
				index, duplicate := partitions[name]
				if !duplicate {
					index = len(result.Partitions)
					partitions[name] = index
					result.Partitions = append(result.Partitions,
						kmsg.AlterReplicaLogDirsResponseTopicPartition{Partition: p})
				}
				result.Partitions[index].ErrorCode = int16(s.moveToDir(name, dir.Dir))
			}
		}
	}
	return response
}

// namedPartition identifies a partition by topic name.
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
	if s.lacksReplica(s.Image.Partition(id)) {
		return kafka.ErrReplicaNotAvailable
	}
	return kafka.None
}

// lacksReplica reports whether only other brokers of the cluster have replicas of a partition.
func (s *Handler) lacksReplica(p *image.Partition) bool {
	return s.Node.Cluster != nil && p != nil && !slices.Contains(p.Replicas, s.Node.NodeID)
}
