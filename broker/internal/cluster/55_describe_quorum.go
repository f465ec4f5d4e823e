package cluster

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/task"
)

// DescribeQuorum (key 55) tells who keeps the metadata log and how far each has come. In a cluster
// the leader of the quorum knows, and other nodes ask it. A node that is its cluster leads and
// lacks nothing; it has no listener for controllers to show. Whatever else a request names is
// UNKNOWN_TOPIC_OR_PARTITION, and so is the metadata log beside it, as with Kafka.
//
// Versions: 1 when each replica last fetched and was last caught up (KIP-836); 2 directories,
// messages and the voters' listeners (KIP-853).
func (s *Manager) describeQuorum(t *task.Task, q *session.Request,
	body *kmsg.DescribeQuorumRequest) kmsg.Response {
	if s.Node.Cluster != nil && !q.Session.ControllerListener {
		return s.forwardToQuorumLeader(t, q,
			func(t *task.Task, first *Manager, q *session.Request) kmsg.Response {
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
	for _, requested := range body.Topics {
		topic := kmsg.NewDescribeQuorumResponseTopic()
		topic.Topic = requested.Topic
		for _, p := range requested.Partitions {
			partition := kmsg.NewDescribeQuorumResponseTopicPartition()
			partition.Partition = p.Partition
			partition.ErrorCode = int16(kafka.ErrUnknownTopicOrPartition)
			partition.ErrorMessage = kmsg.StringPtr(session.NotHosted)
			topic.Partitions = append(topic.Partitions, partition)
		}
		response.Topics = append(response.Topics, topic)
	}
	return response
}

// describeMetadataLog asks the shard that has the log.
func (s *Manager) describeMetadataLog(t *task.Task) kmsg.DescribeQuorumResponseTopicPartition {
	partition := kmsg.NewDescribeQuorumResponseTopicPartition()
	partition.ErrorMessage = new(string)
	if s.Node.Cluster != nil {
		s.shards.On(t, 0, "describe the quorum", func(_ *task.Task, first *Manager) {
			first.describeVoters(&partition)
		})
		return partition
	}
	partition.LeaderID = int32(s.Node.NodeID)
	self := kmsg.NewDescribeQuorumResponseTopicPartitionReplicaState()
	self.ReplicaID = partition.LeaderID
	s.shards.On(t, 0, "describe the quorum", func(_ *task.Task, first *Manager) {
		leader := first.metadataLog.leader
		partition.LeaderEpoch = int32(leader.Epoch())
		partition.HighWatermark = int64(leader.HighWatermark())
		self.LogEndOffset = int64(leader.Log.LogEndOffset())
	})
	now := int64(s.World.Clock.Wall())
	self.LastFetchTimestamp, self.LastCaughtUpTimestamp = now, now
	partition.CurrentVoters = append(partition.CurrentVoters, self)
	return partition
}

// quorumNodes are the voters, and where their controllers listen.
func (s *Manager) quorumNodes(t *task.Task) (nodes []kmsg.DescribeQuorumResponseNode) {
	if s.Node.Cluster == nil {
		node := kmsg.NewDescribeQuorumResponseNode()
		node.NodeID = int32(s.Node.NodeID)
		return []kmsg.DescribeQuorumResponseNode{node}
	}
	s.shards.On(t, 0, "describe the voters", func(_ *task.Task, first *Manager) {
		for _, v := range first.quorum.Voters() {
			node := kmsg.NewDescribeQuorumResponseNode()
			node.NodeID = int32(v.ID)
			for _, e := range v.Endpoints {
				at := kmsg.NewDescribeQuorumResponseNodeListener()
				at.Name, at.Host, at.Port = e.Name, e.Host, e.Port
				node.Listeners = append(node.Listeners, at)
			}
			nodes = append(nodes, node)
		}
	})
	return nodes
}

// notLeaderMessage is Kafka's sentence for NOT_LEADER_OR_FOLLOWER.
const notLeaderMessage = "For requests intended only for the leader, this error indicates that the " +
	"broker is not the current leader. For requests intended for any replica, this error indicates " +
	"that the broker is not a replica of the topic partition."

// describeVoters fills in what the leader of the quorum knows, on shard 0.
func (s *Manager) describeVoters(partition *kmsg.DescribeQuorumResponseTopicPartition) {
	if !s.quorum.Leads() {
		partition.ErrorCode = int16(kafka.ErrNotLeaderOrFollower)
		partition.ErrorMessage = kmsg.StringPtr(notLeaderMessage)
		return
	}
	partition.LeaderID, partition.LeaderEpoch = int32(s.Node.NodeID), int32(s.quorum.Epoch())
	partition.HighWatermark = int64(s.metadataLog.committedEnd())
	now, wall := s.World.Loop.Now(), s.World.Clock.Wall()
	at := func(when kafka.Instant) int64 {
		if when == 0 {
			return -1
		}
		return int64(wall) - now.Since(when).Milliseconds()
	}
	self := kmsg.NewDescribeQuorumResponseTopicPartitionReplicaState()
	self.ReplicaID, self.LogEndOffset = partition.LeaderID, int64(s.metadataLog.end())
	self.LastFetchTimestamp, self.LastCaughtUpTimestamp = int64(wall), int64(wall)
	if s.quorum.Dynamic() {
		self.ReplicaDirectoryID = s.quorum.Self.Directory
	}
	if s.quorum.Votes() { // else it leads only until it is removed
		partition.CurrentVoters = append(partition.CurrentVoters, self)
	}
	for _, f := range s.quorum.Followers() {
		item := kmsg.NewDescribeQuorumResponseTopicPartitionReplicaState()
		item.ReplicaDirectoryID = f.Voter.Directory
		item.ReplicaID, item.LogEndOffset = int32(f.Voter.ID), int64(f.End)
		item.LastFetchTimestamp, item.LastCaughtUpTimestamp = at(f.Heard), at(f.CaughtUp)
		if f.Observer {
			partition.Observers = append(partition.Observers, item)
		} else {
			partition.CurrentVoters = append(partition.CurrentVoters, item)
		}
	}
}

// DescribeControllers handles DescribeCluster on the controller listener.
func (s *Manager) DescribeControllers(t *task.Task,
	body *kmsg.DescribeClusterRequest) kmsg.Response {
	return controller.DescribeControllers(s.ClusterID, s.quorum.Leader(), s.quorumNodes(t),
		body)
}
