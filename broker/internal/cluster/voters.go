package cluster

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/membership"
	"odradek/broker/internal/shard"
	"odradek/core/assert"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/core/task"
)

// A static quorum has its voter set in the configuration, and a dynamic quorum in the metadata log.
// A dynamic quorum starts with one voter and adds observers that have caught up (KIP-853).

// VotersChangeEvent is the trace event for appending a new voter set.
const VotersChangeEvent = "who votes changes"

// initializeVoters appends the voter set of a dynamic quorum if the log lacks it, this node's
// endpoints have changed, or it includes lost voters. The caller holds the controller's lock.
func (c *activeController) initializeVoters(t *task.Task) error {
	q := c.manager.quorum
	if !q.Reconfigurable() {
		return nil
	}
	self := c.manager.member.SelfAsVoter()
	voters, known := slices.Clone(q.Voters()), c.loader.image.Quorum().KRaftVersion > 0
	moved := slices.IndexFunc(voters, func(v record.VoterNode) bool {
		return v.Voter == self.Voter && !slices.Equal(v.Endpoints, self.Endpoints)
	})
	if moved >= 0 {
		voters[moved] = self
	}
	for i := range voters { // survivors of a static quorum
		if v := &voters[i]; v.DirectoryID == (record.UUID{}) {
			v.DirectoryID, v.KRaftMax = record.UUID(q.DirectoryHeard(v.ID)), membership.KRaftVersion
		}
	}
	// The snapshot at offset 0, in which kafka-storage puts the initial voters, is not replicated.
	replicated := len(q.Sets) > 0 || c.manager.metadataSnapshots.newest.End > 0
	switch {
	case !known || !replicated:
		return c.log.proposeVoters(t, &record.KRaftVersion{Level: membership.KRaftVersion},
			&record.Voters{Voters: voters})
	case moved >= 0 || c.manager.member.ExcludesVoters(c.loader.image.Quorum().Voters):
		return c.log.proposeVoters(t, &record.Voters{Voters: voters})
	}
	return nil
}

// AppendVoters implements quorum.Machine. It takes the controller's lock, because nothing else may
// append during a decision.
func (m metadataMachine) AppendVoters(nodes []record.VoterNode) {
	s := m.manager
	epoch := s.quorum.Epoch()
	s.World.Loop.Spawn("change who votes", func(t *task.Task) {
		for s.controller == nil && s.quorum.Leads() && s.quorum.Epoch() == epoch {
			s.quorum.AwaitMove(t, t.Now().Plus(retryBackoff))
		}
		// If this node stops leading, the quorum responds to the requester. Until then it accepts no
		// other change, so the append must outlast a disk that is hung or full.
		for c := s.controller; c != nil && !s.Stopping && c.lock(t); t.Sleep(retryBackoff) {
			err := c.log.proposeVoters(t, &record.Voters{Voters: nodes})
			if c.unlock(); err != nil {
				s.World.Trace.Event("the voters stay as they are", err.Error(), 0, 0)
			}
			if !shard.IsFullDisk(err) {
				return
			}
		}
	})
}

// proposeVoters appends control records. The last one must be the voter set.
func (m *metadataLog) proposeVoters(t *task.Task, records ...record.Control) error {
	b := batch.NewBuilder().Control()
	for _, control := range records {
		b.Append(m.manager.World.Clock.Wall(), record.AppendControlKey(nil, control),
			record.AppendControl(nil, control))
	}
	built := b.Build()
	if err := m.append(t, built); err != nil {
		return err
	}
	voters, ok := records[len(records)-1].(*record.Voters)
	assert.That(ok, "the last record is the voter set")
	m.manager.quorum.VotersAppended(m.end()-kafka.Offset(len(records)), voters.Voters)
	m.manager.World.Trace.Event(VotersChangeEvent, "", int64(len(voters.Voters)), int64(m.end()))
	return nil
}

// votersAutoMax limits automatic growth of the voter set. With more voters, each metadata change
// waits for more disks.
const votersAutoMax = 5

// shouldAddVoter reports whether to grow the voter set. An even size tolerates no more failures
// than the odd size below it, so the new size must be odd or another candidate must be available.
func shouldAddVoter(voters, otherCandidates int) bool {
	return voters < votersAutoMax && (voters%2 == 0 || otherCandidates > 0)
}

// otherActiveObservers counts the other observers that have fetched recently and are registered. A
// node that was just removed is no candidate.
func (s *Manager) otherActiveObservers(now *kmsg.DescribeQuorumResponseTopicPartition) int {
	latest := int64(0)
	for i := range now.CurrentVoters { // the leader's entry has its current time
		latest = max(latest, now.CurrentVoters[i].LastFetchTimestamp)
	}
	others := 0
	for i := range now.Observers {
		item := &now.Observers[i]
		id := kafka.BrokerID(item.ReplicaID)
		if id != s.Node.NodeID && (s.Image.Broker(id) != nil || s.Image.Controller(id) != nil) &&
			latest-item.LastFetchTimestamp < observerTimeout.Milliseconds() {
			others++
		}
	}
	return others
}

// observerTimeout is how long an observer counts as active after a fetch.
const observerTimeout = 5 * time.Second

// startVoterLoop starts voterLoop once, when the quorum is dynamic.
func (s *Manager) startVoterLoop() {
	if !s.voterLoopStarted && s.quorum.Dynamic() {
		s.voterLoopStarted = true
		s.World.Loop.Spawn("keep its place in the quorum", s.voterLoop)
	}
}

// voterLoop adds this node to the voter set when appropriate, and reports changed endpoints to the
// leader. A leader updates its own endpoints in initializeVoters.
func (s *Manager) voterLoop(t *task.Task) {
	for ; !s.Stopping; t.Sleep(kafka.Milliseconds(s.Node.Cluster.FetchMs)) {
		switch {
		case s.quorum.Leader() == kafka.NoBroker || s.quorum.Leads():
		case s.quorum.Votes():
			s.updateVoterEndpoints(t)
		case s.Node.Cluster.AutoJoin || s.member.IsRejoining() && s.Node.Cluster.Roles.Controller:
			if now := s.requestQuorumState(t); now != nil {
				s.joinVoterSet(t, now)
			}
		}
	}
}

// requestQuorumState sends DescribeQuorum to the leader. It returns nil on failure.
func (s *Manager) requestQuorumState(t *task.Task) *kmsg.DescribeQuorumResponseTopicPartition {
	reply, _ := s.callController(t, forwardingChannel, membership.DescribeQuorumRequest(),
		t.Now().Plus(quorumRequestTimeout)).(*kmsg.DescribeQuorumResponse)
	if reply == nil || len(reply.Topics) != 1 || len(reply.Topics[0].Partitions) != 1 ||
		reply.Topics[0].Partitions[0].ErrorCode != 0 {
		return nil
	}
	return &reply.Topics[0].Partitions[0]
}

// updateVoterEndpoints sends UpdateRaftVoter if the log has outdated endpoints for this voter.
func (s *Manager) updateVoterEndpoints(t *task.Task) {
	self := s.member.SelfAsVoter()
	if !slices.ContainsFunc(s.quorum.Voters(), func(v record.VoterNode) bool {
		return v.Voter == self.Voter && !slices.Equal(v.Endpoints, self.Endpoints)
	}) {
		return
	}
	q := kmsg.NewPtrUpdateRaftVoterRequest()
	q.ClusterID, q.CurrentLeaderEpoch = &s.ClusterID, int32(s.quorum.Epoch())
	q.VoterID, q.VoterDirectoryID = int32(self.ID), self.DirectoryID
	q.KRaftVersionFeature.MaxSupportedVersion = membership.KRaftVersion
	for _, at := range self.Endpoints {
		l := kmsg.NewUpdateRaftVoterRequestListener()
		l.Name, l.Host, l.Port = at.Name, at.Host, at.Port
		q.Listeners = append(q.Listeners, l)
	}
	s.callController(t, forwardingChannel, q, t.Now().Plus(quorumRequestTimeout))
}

// joinVoterSet requests that the leader add this node as a voter. It first removes a voter with the
// same node ID and another directory ID, which is left from a replaced disk.
func (s *Manager) joinVoterSet(t *task.Task, now *kmsg.DescribeQuorumResponseTopicPartition) {
	self := s.member.SelfAsVoter()
	var change kmsg.Request
	for i := range now.CurrentVoters {
		v := &now.CurrentVoters[i]
		if v.ReplicaID == int32(self.ID) && v.ReplicaDirectoryID == [16]byte(self.DirectoryID) {
			return // already a voter, but the local log lags
		}
		if v.ReplicaID == int32(self.ID) {
			remove := kmsg.NewPtrRemoveRaftVoterRequest()
			remove.ClusterID = &s.ClusterID
			remove.VoterID, remove.VoterDirectoryID = v.ReplicaID, v.ReplicaDirectoryID
			change = remove
		}
	}
	if change == nil && shouldAddVoter(len(now.CurrentVoters), s.otherActiveObservers(now)) {
		add := kmsg.NewPtrAddRaftVoterRequest()
		add.Version, add.ClusterID = 1, &s.ClusterID
		add.VoterID, add.VoterDirectoryID = int32(self.ID), self.DirectoryID
		for _, at := range self.Endpoints {
			l := kmsg.NewAddRaftVoterRequestListener()
			l.Name, l.Host, l.Port = at.Name, at.Host, at.Port
			add.Listeners = append(add.Listeners, l)
		}
		change = add
	}
	if change != nil {
		s.callController(t, forwardingChannel, change, t.Now().Plus(quorumRequestTimeout))
	}
}
