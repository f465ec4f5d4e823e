package broker

import (
	"odradek/core/kafka"
	"odradek/core/task"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// DescribeQuorum (key 55) tells who keeps the metadata log and how far each has come. In a cluster
// the leader of the quorum knows, and other nodes ask it. A node that is its cluster leads and
// lacks nothing; it has no listener for controllers to show. Whatever else a request names is
// UNKNOWN_TOPIC_OR_PARTITION, and so is the metadata log beside it, as with Kafka.
//
// Versions: 1 when each replica last fetched and was last caught up (KIP-836); 2 directories,
// messages and the voters' listeners (KIP-853).
func (s *Shard) describeQuorum(t *task.Task, q *request,
	body *kmsg.DescribeQuorumRequest) kmsg.Response {
	if s.node.Cluster != nil && !q.session.peers {
		return s.atLeaderOfQuorum(t, q, func(t *task.Task, first *Shard, q *request) kmsg.Response {
			return first.describeQuorum(t, q, body)
		})
	}
	response := kmsg.NewPtrDescribeQuorumResponse()
	response.ErrorMessage = new(string) // empty, as Kafka's is
	valid := len(body.Topics) == 1 && body.Topics[0].Topic == kafka.MetadataTopic &&
		len(body.Topics[0].Partitions) == 1 && body.Topics[0].Partitions[0].Partition == 0
	if valid {
		topic := kmsg.NewDescribeQuorumResponseTopic()
		topic.Topic = kafka.MetadataTopic
		topic.Partitions = []kmsg.DescribeQuorumResponseTopicPartition{s.describeMetadataLog(t)}
		response.Topics = append(response.Topics, topic)
		response.Nodes = s.quorumNodes(t) // whoever leads: nodes that look for the cluster ask any voter
		s.reserveNodeID(&body.UnknownTags, &response.UnknownTags)
		return response
	}
	for _, asked := range body.Topics {
		topic := kmsg.NewDescribeQuorumResponseTopic()
		topic.Topic = asked.Topic
		for _, p := range asked.Partitions {
			partition := kmsg.NewDescribeQuorumResponseTopicPartition()
			partition.Partition = p.Partition
			partition.ErrorCode = int16(kafka.ErrUnknownTopicOrPartition)
			partition.ErrorMessage = kmsg.StringPtr(notHosted)
			topic.Partitions = append(topic.Partitions, partition)
		}
		response.Topics = append(response.Topics, topic)
	}
	return response
}

// describeMetadataLog asks the shard that has the log.
func (s *Shard) describeMetadataLog(t *task.Task) kmsg.DescribeQuorumResponseTopicPartition {
	partition := kmsg.NewDescribeQuorumResponseTopicPartition()
	partition.ErrorMessage = new(string)
	if s.node.Cluster != nil {
		s.on(t, 0, "describe the quorum", func(_ *task.Task, first *Shard) {
			first.describeVoters(&partition)
		})
		return partition
	}
	partition.LeaderID = int32(s.node.NodeID)
	self := kmsg.NewDescribeQuorumResponseTopicPartitionReplicaState()
	self.ReplicaID = partition.LeaderID
	s.on(t, 0, "describe the quorum", func(_ *task.Task, first *Shard) {
		leader := first.metadataLog.leader
		partition.LeaderEpoch = int32(leader.Epoch())
		partition.HighWatermark = int64(leader.HighWatermark())
		self.LogEndOffset = int64(leader.Log.LogEndOffset())
	})
	now := int64(s.world.Clock.Wall())
	self.LastFetchTimestamp, self.LastCaughtUpTimestamp = now, now
	partition.CurrentVoters = append(partition.CurrentVoters, self)
	return partition
}
