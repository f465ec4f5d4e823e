package broker

import (
	"odradek/core/kafka"
	"odradek/core/task"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// quorumNodes are the voters, and where their controllers listen.
func (s *Shard) quorumNodes(t *task.Task) (nodes []kmsg.DescribeQuorumResponseNode) {
	if s.node.Cluster == nil {
		node := kmsg.NewDescribeQuorumResponseNode()
		node.NodeID = int32(s.node.NodeID)
		return []kmsg.DescribeQuorumResponseNode{node}
	}
	s.on(t, 0, "describe the voters", func(_ *task.Task, first *Shard) {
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

// notLeading is Kafka's sentence for NOT_LEADER_OR_FOLLOWER.
const notLeading = "For requests intended only for the leader, this error indicates that the " +
	"broker is not the current leader. For requests intended for any replica, this error indicates " +
	"that the broker is not a replica of the topic partition."

// describeVoters fills in what the leader of the quorum knows, on shard 0.
func (s *Shard) describeVoters(partition *kmsg.DescribeQuorumResponseTopicPartition) {
	if !s.quorum.Leads() {
		partition.ErrorCode = int16(kafka.ErrNotLeaderOrFollower)
		partition.ErrorMessage = kmsg.StringPtr(notLeading)
		return
	}
	partition.LeaderID, partition.LeaderEpoch = int32(s.node.NodeID), int32(s.quorum.Epoch())
	partition.HighWatermark = int64(s.metadataLog.committedEnd())
	now, wall := s.world.Loop.Now(), s.world.Clock.Wall()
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
		one := kmsg.NewDescribeQuorumResponseTopicPartitionReplicaState()
		one.ReplicaDirectoryID = f.Voter.Directory
		one.ReplicaID, one.LogEndOffset = int32(f.Voter.ID), int64(f.End)
		one.LastFetchTimestamp, one.LastCaughtUpTimestamp = at(f.Heard), at(f.CaughtUp)
		if f.Observer {
			partition.Observers = append(partition.Observers, one)
		} else {
			partition.CurrentVoters = append(partition.CurrentVoters, one)
		}
	}
}
