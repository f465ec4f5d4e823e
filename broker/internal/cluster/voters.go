package cluster

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/membership"
	"odradek/core/assert"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/record"
	"odradek/core/task"
)

// Who votes in the quorum stands in the settings of all nodes, or in the metadata log. There it
// begins with one voter; others join it and are added when they have the log (KIP-853).

// VotersChangeEvent is an event that simulations wait for: the active controller has appended who is to
// vote in the quorum.
const VotersChangeEvent = "who votes changes"

// initializeVoters writes down who votes when the log does not say so, and ought to; and where this node
// is, if that has changed. It has its turn as the active controller.
func (c *activeController) initializeVoters(t *task.Task) error {
	q := c.manager.quorum
	if !q.Dynamic() {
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

// AppendVoters implements quorum.Machine. It waits for the active controller's turn, as nobody else
// may write to the log in the middle of a decision.
func (m metadataMachine) AppendVoters(nodes []record.VoterNode) {
	s := m.manager
	epoch := s.quorum.Epoch()
	s.World.Loop.Spawn("change who votes", func(t *task.Task) {
		for s.controller == nil && s.quorum.Leads() && s.quorum.Epoch() == epoch {
			s.quorum.AwaitMove(t, t.Now().Plus(retryBackoff))
		}
		c := s.controller
		if c == nil || !c.lock(t) {
			return // whoever asked is told by the quorum
		}
		defer c.unlock()
		if err := c.log.proposeVoters(t, &record.Voters{Voters: nodes}); err != nil {
			s.World.Trace.Event("the voters stay as they are", err.Error(), 0, 0)
		}
	})
}

// proposeVoters appends control records, of which the last says who votes.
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
	assert.That(ok, "the last record says who votes")
	m.manager.quorum.VotersAppended(m.end()-kafka.Offset(len(records)), voters.Voters)
	m.manager.World.Trace.Event(VotersChangeEvent, "", int64(len(voters.Voters)), int64(m.end()))
	return nil
}

// votersAutoMax is up to how many voters join by themselves: with more of them each change of the
// metadata waits for more disks.
const votersAutoMax = 5

// shouldAddVoter reports whether one more voter is good for the quorum: an even number of them stands
// no more failures than one less, so either it is the next odd one, or others are about to follow.
func shouldAddVoter(voters, otherCandidates int) bool {
	return voters < votersAutoMax && (voters%2 == 0 || otherCandidates > 0)
}

// otherActiveObservers is how many nodes without a vote have asked for the log lately, beside one.
func otherActiveObservers(now *kmsg.DescribeQuorumResponseTopicPartition, self kafka.BrokerID) int {
	latest := int64(0)
	for i := range now.CurrentVoters { // the leader tells its present time as its own
		latest = max(latest, now.CurrentVoters[i].LastFetchTimestamp)
	}
	others := 0
	for i := range now.Observers {
		item := &now.Observers[i]
		if item.ReplicaID != int32(self) &&
			latest-item.LastFetchTimestamp < observerTimeout.Milliseconds() {
			others++
		}
	}
	return others
}

// observerTimeout is how long ago a node may have asked that follows the quorum.
const observerTimeout = 5 * time.Second

// startVoterLoop begins voterLoop once the log says who votes.
func (s *Manager) startVoterLoop() {
	if !s.voterLoopStarted && s.quorum.Dynamic() {
		s.voterLoopStarted = true
		s.World.Loop.Spawn("keep its place in the quorum", s.voterLoop)
	}
}

// voterLoop has this node become a voter when that strengthens the quorum, and tells the
// leader when it listens elsewhere than before. A leader does so itself, see initializeVoters.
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

// requestQuorumState asks the leader of the quorum how it stands; nil if there is no answer.
func (s *Manager) requestQuorumState(t *task.Task) *kmsg.DescribeQuorumResponseTopicPartition {
	reply, _ := s.callController(t, forwardingChannel, membership.DescribeQuorumRequest(),
		t.Now().Plus(quorumRequestTimeout)).(*kmsg.DescribeQuorumResponse)
	if reply == nil || len(reply.Topics) != 1 || len(reply.Topics[0].Partitions) != 1 ||
		reply.Topics[0].Partitions[0].ErrorCode != 0 {
		return nil
	}
	return &reply.Topics[0].Partitions[0]
}

// updateVoterEndpoints has the leader write down this voter's address, if the log has another one.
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

// joinVoterSet asks the leader to make this node a voter. One that has its id and another directory is
// what this node was before its disk was replaced.
func (s *Manager) joinVoterSet(t *task.Task, now *kmsg.DescribeQuorumResponseTopicPartition) {
	self := s.member.SelfAsVoter()
	var change kmsg.Request
	for i := range now.CurrentVoters {
		v := &now.CurrentVoters[i]
		if v.ReplicaID == int32(self.ID) && v.ReplicaDirectoryID == [16]byte(self.DirectoryID) {
			return // it votes, and its log does not say so yet
		}
		if v.ReplicaID == int32(self.ID) {
			remove := kmsg.NewPtrRemoveRaftVoterRequest()
			remove.ClusterID = &s.ClusterID
			remove.VoterID, remove.VoterDirectoryID = v.ReplicaID, v.ReplicaDirectoryID
			change = remove
		}
	}
	if change == nil && shouldAddVoter(len(now.CurrentVoters), otherActiveObservers(now, self.ID)) {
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
