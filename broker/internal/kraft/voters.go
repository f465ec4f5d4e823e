package kraft

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/broker/internal/membership"
	"odradek/core/assert"
	"odradek/core/batch"
	"odradek/core/kafka"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/shard"
	"odradek/core/task"
)

// A static quorum has its voter set in the configuration, and a dynamic quorum in the metadata log.
// A dynamic quorum starts with one voter and adds observers that have caught up (KIP-853).

// VotersChangeEvent is the trace event for appending a new voter set.
const VotersChangeEvent = "who votes changes"

// initializeVoters appends the voter set of a dynamic quorum in three cases: the log has no voter
// set, this node's endpoints have changed, or the stored set includes voters that the operator has
// declared lost. The caller holds the controller's lock.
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
	for i := range voters { // voters from a static quorum have no directory ID yet
		if v := &voters[i]; v.DirectoryID == (record.UUID{}) {
			v.DirectoryID, v.KRaftMax = record.UUID(q.DirectoryHeard(v.ID)), membership.KRaftVersion
		}
	}
	// kafka-storage puts the initial voters in a snapshot at offset 0, which is not replicated. If
	// that is their only copy, they must be appended to the log.
	replicated := len(q.Sets) > 0 || c.manager.metadataSnapshots.newest.End > 0
	switch {
	case !known || !replicated:
		return c.proposeVoters(t, &record.KRaftVersion{Level: membership.KRaftVersion},
			&record.Voters{Voters: voters})
	case moved >= 0 || c.manager.member.ExcludesVoters(c.loader.image.Quorum().Voters):
		return c.proposeVoters(t, &record.Voters{Voters: voters})
	}
	return nil
}

// AppendVoters implements quorum.Machine. It takes the controller's lock, because nothing else may
// append during a decision.
func (m metadataMachine) AppendVoters(nodes []record.VoterNode) {
	manager := m.manager
	epoch := manager.quorum.Epoch()
	manager.World.Loop.Spawn("change who votes", func(t *task.Task) {
		for manager.controller == nil && manager.metadataLog.leads(epoch) {
			manager.quorum.AwaitMove(t, t.Now().Plus(retryBackoff))
		}
		c := manager.controller
		if c == nil || c.epoch != epoch {
			return
		}
		// Retry the append while the disk is hung or full, because the quorum accepts no other voter
		// change until this one is written. If this node stops leading, the quorum itself fails the
		// request.
		for ; !manager.Stopping && c.lock(t); t.Sleep(retryBackoff) {
			err := c.proposeVoters(t, &record.Voters{Voters: nodes})
			c.unlock()
			if err != nil {
				manager.World.Trace.Event("the voters stay as they are", err.Error(), 0, 0)
			}
			if !shard.IsFullDisk(err) {
				return
			}
		}
	})
}

// proposeVoters appends control records, and applies them to the image for later decisions. The
// last one must be the voter set. The caller holds the controller's lock.
func (c *activeController) proposeVoters(t *task.Task, records ...record.Control) error {
	assert.That(c.deciding.Held(), "a voter set is proposed under the lock")
	l, now := c.log, c.manager.World.Clock.Wall()
	b, delta := batch.NewBuilder().Control(), c.image.Begin()
	for _, control := range records {
		b.Append(now, record.AppendControlKey(nil, control), record.AppendControl(nil, control))
		delta.ApplyControl(control)
	}
	if err := l.append(t, c.epoch, b.Build()); err != nil {
		return err
	}
	next, _, err := delta.Finish(image.Provenance{LastOffset: l.end() - 1, LeaderEpoch: c.epoch,
		Timestamp: now})
	assert.That(err == nil, "control records keep the metadata consistent")
	c.image = next
	voters, ok := records[len(records)-1].(*record.Voters)
	assert.That(ok, "the last record is the voter set")
	c.manager.quorum.VotersAppended(l.end()-kafka.Offset(len(records)), voters.Voters)
	c.manager.World.Trace.Event(VotersChangeEvent, "", int64(len(voters.Voters)), int64(l.end()))
	return nil
}

// votersAutoMax limits automatic growth of the voter set. With more voters, each metadata change
// waits for more disks.
const votersAutoMax = 5

// shouldAddVoter reports whether to add a voter. An even number of voters tolerates no more
// failures than the odd number below it. A voter is therefore added only if that makes the number
// odd, or if another observer is available to be added next.
func shouldAddVoter(voters, otherCandidates int) bool {
	return voters < votersAutoMax && (voters%2 == 0 || otherCandidates > 0)
}

// otherActiveObservers counts the other observers that have fetched recently and are registered,
// which excludes a node that was just removed.
func (m *Manager) otherActiveObservers(state *kmsg.DescribeQuorumResponseTopicPartition) int {
	latest := int64(0)
	// take the latest timestamp, the leader's own, as the current time
	for i := range state.CurrentVoters {
		latest = max(latest, state.CurrentVoters[i].LastFetchTimestamp)
	}
	others := 0
	for i := range state.Observers {
		item := &state.Observers[i]
		id := kafka.BrokerID(item.ReplicaID)
		if id != m.Node.NodeID && (m.Image.Broker(id) != nil || m.Image.Controller(id) != nil) &&
			latest-item.LastFetchTimestamp < observerTimeout.Milliseconds() {
			others++
		}
	}
	return others
}

// observerTimeout is how long an observer counts as active after a fetch.
const observerTimeout = 5 * time.Second

// startVoterLoop starts voterLoop once, when the quorum is dynamic.
func (m *Manager) startVoterLoop() {
	if !m.voterLoopStarted && m.quorum.Dynamic() {
		m.voterLoopStarted = true
		m.World.Loop.Spawn("keep its place in the quorum", m.voterLoop)
	}
}

// voterLoop adds this node to the voter set when appropriate, and reports changed endpoints to the
// leader. A leader updates its own endpoints in initializeVoters.
func (m *Manager) voterLoop(t *task.Task) {
	for ; !m.Stopping; t.Sleep(kafka.Milliseconds(m.Node.Cluster.FetchMs)) {
		switch {
		case m.quorum.Leader() == kafka.NoBroker || m.quorum.Leads():
		case m.quorum.Votes():
			m.updateVoterEndpoints(t)
		case m.Node.Cluster.AutoJoin || m.member.IsRejoining() && m.Node.Cluster.Roles.Controller:
			if state := m.requestQuorumState(t); state != nil {
				m.joinVoterSet(t, state)
			}
		}
	}
}

// requestQuorumState sends DescribeQuorum to the leader. It returns nil on failure.
func (m *Manager) requestQuorumState(t *task.Task) *kmsg.DescribeQuorumResponseTopicPartition {
	reply, _ := m.callController(t, forwardingChannel, membership.DescribeQuorumRequest(),
		t.Now().Plus(quorumRequestTimeout)).(*kmsg.DescribeQuorumResponse)
	if reply == nil || len(reply.Topics) != 1 || len(reply.Topics[0].Partitions) != 1 ||
		reply.Topics[0].Partitions[0].ErrorCode != 0 {
		return nil
	}
	return &reply.Topics[0].Partitions[0]
}

// updateVoterEndpoints sends UpdateRaftVoter if the log has outdated endpoints for this voter.
func (m *Manager) updateVoterEndpoints(t *task.Task) {
	self := m.member.SelfAsVoter()
	if !slices.ContainsFunc(m.quorum.Voters(), func(v record.VoterNode) bool {
		return v.Voter == self.Voter && !slices.Equal(v.Endpoints, self.Endpoints)
	}) {
		return
	}
	q := kmsg.NewPtrUpdateRaftVoterRequest()
	q.ClusterID, q.CurrentLeaderEpoch = &m.ClusterID, int32(m.quorum.Epoch())
	q.VoterID, q.VoterDirectoryID = int32(self.ID), self.DirectoryID
	q.KRaftVersionFeature.MaxSupportedVersion = membership.KRaftVersion
	for _, at := range self.Endpoints {
		l := kmsg.NewUpdateRaftVoterRequestListener()
		l.Name, l.Host, l.Port = at.Name, at.Host, at.Port
		q.Listeners = append(q.Listeners, l)
	}
	m.callController(t, forwardingChannel, q, t.Now().Plus(quorumRequestTimeout))
}

// joinVoterSet requests that the leader add this node as a voter. It first removes a voter with the
// same node ID and another directory ID, which is left from a replaced disk.
func (m *Manager) joinVoterSet(t *task.Task, state *kmsg.DescribeQuorumResponseTopicPartition) {
	self := m.member.SelfAsVoter()
	var change kmsg.Request
	for i := range state.CurrentVoters {
		v := &state.CurrentVoters[i]
		if v.ReplicaID == int32(self.ID) && v.ReplicaDirectoryID == [16]byte(self.DirectoryID) {
			return // this node is already a voter; its own log does not show that yet
		}
		if v.ReplicaID == int32(self.ID) {
			remove := kmsg.NewPtrRemoveRaftVoterRequest()
			remove.ClusterID = &m.ClusterID
			remove.VoterID, remove.VoterDirectoryID = v.ReplicaID, v.ReplicaDirectoryID
			change = remove
		}
	}
	if change == nil && shouldAddVoter(len(state.CurrentVoters), m.otherActiveObservers(state)) {
		add := kmsg.NewPtrAddRaftVoterRequest()
		add.Version, add.ClusterID = 1, &m.ClusterID
		add.VoterID, add.VoterDirectoryID = int32(self.ID), self.DirectoryID
		for _, at := range self.Endpoints {
			l := kmsg.NewAddRaftVoterRequestListener()
			l.Name, l.Host, l.Port = at.Name, at.Host, at.Port
			add.Listeners = append(add.Listeners, l)
		}
		change = add
	}
	if change != nil {
		m.callController(t, forwardingChannel, change, t.Now().Plus(quorumRequestTimeout))
	}
}
