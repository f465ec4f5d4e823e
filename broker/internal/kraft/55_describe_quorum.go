package kraft

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/session"
	"odradek/controller"
	"odradek/core/kafka"
	"odradek/core/protocol/dirstate"
	"odradek/core/protocol/healing"
	"odradek/core/protocol/wiretag"
	"odradek/core/task"
)

// DescribeQuorum (key 55) returns the voters and observers of the metadata log and their progress.
// Other nodes forward it to the quorum leader. A standalone node reports itself as a caught-up
// leader without a controller listener. As in Kafka, a request that lists any partition other than
// the metadata partition fails with UNKNOWN_TOPIC_OR_PARTITION for all entries.
//
// Version 1 adds the last fetch and caught-up times (KIP-836). Version 2 adds directory IDs, error
// messages and voter endpoints (KIP-853).
func (m *Manager) describeQuorum(t *task.Task, q *session.Request,
	body *kmsg.DescribeQuorumRequest) kmsg.Response {
	local := q.Session.ControllerListener
	body.UnknownTags.Each(func(tag uint32, _ []byte) { local = local || tag == wiretag.LocalView })
	if m.Node.Cluster != nil && !local {
		response := m.forwardToQuorumLeader(t, q,
			func(t *task.Task, first *Manager, q *session.Request) kmsg.Response {
				return first.describeQuorum(t, q, body)
			})
		return m.withControllers(body, response)
	}
	response := kmsg.NewPtrDescribeQuorumResponse()
	response.ErrorMessage = new(string) // empty, as in Kafka
	valid := len(body.Topics) == 1 && body.Topics[0].Topic == kafka.MetadataTopic &&
		len(body.Topics[0].Partitions) == 1 && body.Topics[0].Partitions[0].Partition == 0
	if valid {
		topic := kmsg.NewDescribeQuorumResponseTopic()
		topic.Topic = kafka.MetadataTopic
		topic.Partitions = []kmsg.DescribeQuorumResponseTopicPartition{m.describeMetadataLog(t)}
		response.Topics = append(response.Topics, topic)
		// Include the voters even if this node is not the leader, because a node that is discovering the
		// quorum may contact any voter.
		response.Nodes = m.quorumNodes(t)
		m.reserveNodeID(&body.UnknownTags, &response.UnknownTags)
		if healing.WantsStatus(body) {
			m.describeHealing(t, response)
		}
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

// describeMetadataLog reads the state of the metadata log on shard 0.
func (m *Manager) describeMetadataLog(t *task.Task) kmsg.DescribeQuorumResponseTopicPartition {
	partition := kmsg.NewDescribeQuorumResponseTopicPartition()
	partition.ErrorMessage = new(string)
	if m.Node.Cluster != nil {
		m.shards.On(t, 0, "describe the quorum", func(_ *task.Task, first *Manager) {
			first.describeVoters(&partition)
		})
		return partition
	}
	partition.LeaderID = int32(m.Node.NodeID)
	self := kmsg.NewDescribeQuorumResponseTopicPartitionReplicaState()
	self.ReplicaID = partition.LeaderID
	m.shards.On(t, 0, "describe the quorum", func(_ *task.Task, first *Manager) {
		leader := first.metadataLog.leader
		partition.LeaderEpoch = int32(leader.Epoch())
		partition.HighWatermark = int64(leader.HighWatermark())
		self.LogEndOffset = int64(leader.Log.LogEndOffset())
	})
	now := int64(m.World.Clock.Wall())
	self.LastFetchTimestamp, self.LastCaughtUpTimestamp = now, now
	partition.CurrentVoters = append(partition.CurrentVoters, self)
	return partition
}

// quorumNodes returns the voters and their controller endpoints.
func (m *Manager) quorumNodes(t *task.Task) (nodes []kmsg.DescribeQuorumResponseNode) {
	if m.Node.Cluster == nil {
		node := kmsg.NewDescribeQuorumResponseNode()
		node.NodeID = int32(m.Node.NodeID)
		return []kmsg.DescribeQuorumResponseNode{node}
	}
	m.shards.On(t, 0, "describe the voters", func(_ *task.Task, first *Manager) {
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

// notLeaderMessage is Kafka's message for NOT_LEADER_OR_FOLLOWER.
const notLeaderMessage = "For requests intended only for the leader, this error indicates that " +
	"the broker is not the current leader. For requests intended for any replica, this error " +
	"indicates that the broker is not a replica of the topic partition."

// describeVoters fills in the quorum leader's view of the replicas. It runs on shard 0.
func (m *Manager) describeVoters(partition *kmsg.DescribeQuorumResponseTopicPartition) {
	if !m.quorum.Leads() {
		partition.ErrorCode = int16(kafka.ErrNotLeaderOrFollower)
		partition.ErrorMessage = kmsg.StringPtr(notLeaderMessage)
		return
	}
	partition.LeaderID, partition.LeaderEpoch = int32(m.Node.NodeID), int32(m.quorum.Epoch())
	partition.HighWatermark = int64(m.metadataLog.committedEnd())
	wrongClocks := m.timekeeper.DisagreeingVoters()
	wrongClocks.Write(&partition.UnknownTags)
	var conditions dirstate.Conditions
	conditions.AddIf(dirstate.ClockFarOff, len(wrongClocks) > 0)
	// A broker reports its store in DescribeLogDirs.
	conditions.AddIf(dirstate.RemoteStorageFailing, !m.IsBroker() && m.storeFailing())
	conditions.Write(&partition.UnknownTags)
	now, wall := m.World.Loop.Now(), m.World.Clock.Wall()
	at := func(when kafka.Instant) int64 {
		if when == 0 {
			return -1
		}
		return int64(wall) - now.Since(when).Milliseconds()
	}
	self := kmsg.NewDescribeQuorumResponseTopicPartitionReplicaState()
	self.ReplicaID, self.LogEndOffset = partition.LeaderID, int64(m.metadataLog.end())
	self.LastFetchTimestamp, self.LastCaughtUpTimestamp = int64(wall), int64(wall)
	if m.quorum.Dynamic() {
		self.ReplicaDirectoryID = m.quorum.Self.Directory
	}
	if m.quorum.Votes() { // false while the leader's own removal is uncommitted
		partition.CurrentVoters = append(partition.CurrentVoters, self)
	}
	for _, f := range m.quorum.Followers() {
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
func (m *Manager) DescribeControllers(t *task.Task,
	body *kmsg.DescribeClusterRequest) kmsg.Response {
	return controller.DescribeControllers(m.ClusterID, m.quorum.Leader(), m.quorumNodes(t),
		body)
}
