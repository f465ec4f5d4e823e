package broker

import (
	"fmt"
	"slices"
	"time"

	"odradek/broker/quorum"
	"odradek/core/assert"
	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/core/metadata/record"
	"odradek/core/task"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Who votes in the quorum stands in the settings of all nodes, or in the metadata log. There it
// begins with one voter; others join it and are added when they have the log (KIP-853).

// kraftVersion is the level of kraftVersionFeature of a cluster whose log says who votes.
const (
	kraftVersionFeature = "kraft.version"
	kraftVersion        = 1
)

// VotersChange is an event that simulations wait for: the active controller has appended who is to
// vote in the quorum.
const VotersChange = "who votes changes"

// selfAsVoter is this node as a voter.
func (s *Shard) selfAsVoter() record.VoterNode {
	l := s.node.Cluster.Controllers
	at := record.Endpoint{Name: l.Name, Host: l.AdvertisedHost, Port: l.AdvertisedPort}
	for _, v := range s.node.Cluster.Voters {
		if v.ID == s.node.NodeID {
			at.Host, at.Port = v.Host, v.Port
		}
	}
	return record.VoterNode{Voter: record.Voter{ID: s.node.NodeID,
		DirectoryID: record.UUID(s.identity.directoryID)}, KRaftMax: kraftVersion,
		Endpoints: []record.Endpoint{at}}
}

// votersBefore are who votes as far as this node knows when it starts: by the snapshot and what is
// in the log behind it, or else by its settings, or by what other nodes say.
func (s *Shard) votersBefore(t *task.Task, l *log.Log, from kafka.Offset) (
	first []record.VoterNode, sets []quorum.VoterSet, err error) {
	err = eachBatch(t, l, from, func(b batch.Batch) error {
		voters, err := quorum.VotersIn(b)
		if voters != nil {
			sets = append(sets, quorum.VoterSet{From: b.BaseOffset(), Nodes: voters})
		}
		return err
	})
	if err != nil {
		return nil, nil, fmt.Errorf("%w: %w", ErrMetadataLog, err)
	}
	if first = s.metadataLoader.image.Quorum().Voters; len(first) > 0 {
		return first, sets, nil
	}
	first = s.listedVoters()
	// The record that first says who votes may be cut off yet, and then somebody has to be asked.
	if len(first) == 0 && len(sets) > 0 {
		first = sets[0].Nodes
	}
	if len(first) > 0 {
		return first, sets, nil
	}
	alone, err := s.wasAlone(t, l, from)
	if err == nil && !alone && s.joins == nil && s.identity.member.forkEpoch == 0 {
		if s.joins, err = s.findCluster(t, s.bootstrapServers()); s.joins != nil {
			err = s.checkClusterID(s.joins.id)
		}
	}
	if err != nil {
		return nil, nil, err
	}
	if s.joins != nil {
		return s.joins.voters, nil, nil
	}
	return []record.VoterNode{s.selfAsVoter()}, nil, nil
}

// wasAlone reports whether this node has been its cluster until now: its metadata name nobody who
// votes, and it has registered last as a node that is alone does. It needs no other node to go on.
// One that has joined voters whom only their settings name has no voters in its log either.
func (s *Shard) wasAlone(t *task.Task, l *log.Log, from kafka.Offset) (alone bool, err error) {
	if !s.node.Cluster.Roles.Controller || s.identity.member.origin == originJoined {
		return false, nil
	}
	if b := s.metadataLoader.image.Broker(s.node.NodeID); b != nil {
		alone = !knowsKRaftVersion(b.Features)
	}
	err = eachBatch(t, l, from, func(b batch.Batch) error {
		records := b.Records(batch.Limits{})
		for !b.IsControl() && records.Next() {
			entry, err := record.Parse(records.Record().Value)
			if err != nil {
				return err
			}
			if r, is := entry.(*record.RegisterBrokerRecord); is && r.BrokerID == s.node.NodeID {
				alone = !knowsKRaftVersion(r.Features)
			}
		}
		return records.Err()
	})
	return alone, err
}

// knowsKRaftVersion reports whether a broker has registered with that feature, as all do but one
// that is alone.
func knowsKRaftVersion(features []record.Feature) bool {
	return slices.ContainsFunc(features,
		func(f record.Feature) bool { return f.Name == kraftVersionFeature && f.Max >= kraftVersion })
}

// foundQuorum writes down who votes when the log does not say so, and ought to; and where this node
// is, if that has changed. It has its turn as the active controller.
func (c *activeController) foundQuorum(t *task.Task) error {
	q := c.shard.quorum
	if !q.Dynamic() {
		return nil
	}
	self := c.shard.selfAsVoter()
	voters, known := slices.Clone(q.Voters()), c.loader.image.Quorum().KRaftVersion > 0
	moved := slices.IndexFunc(voters, func(v record.VoterNode) bool {
		return v.Voter == self.Voter && !slices.Equal(v.Endpoints, self.Endpoints)
	})
	if moved >= 0 {
		voters[moved] = self
	}
	for i := range voters { // survivors of a static quorum
		if v := &voters[i]; v.DirectoryID == (record.UUID{}) {
			v.DirectoryID, v.KRaftMax = record.UUID(q.DirectoryHeard(v.ID)), kraftVersion
		}
	}
	// The snapshot at offset 0, in which kafka-storage puts the initial voters, is not replicated.
	replicated := len(q.Sets) > 0 || c.shard.metadataSnapshots.newest.end > 0
	switch {
	case !known || !replicated:
		return c.log.proposeVoters(t, &record.KRaftVersion{Level: kraftVersion},
			&record.Voters{Voters: voters})
	case moved >= 0 || c.shard.givesUpVoters(c.loader.image.Quorum().Voters):
		return c.log.proposeVoters(t, &record.Voters{Voters: voters})
	}
	return nil
}

// AppendVoters implements quorum.Machine. It waits for the active controller's turn, as nobody else
// may write to the log in the middle of a decision.
func (m metadataMachine) AppendVoters(nodes []record.VoterNode) {
	s := m.shard
	epoch := s.quorum.Epoch()
	s.world.Loop.Spawn("change who votes", func(t *task.Task) {
		for s.controller == nil && s.quorum.Leads() && s.quorum.Epoch() == epoch {
			s.quorum.AwaitMove(t, t.Now().Plus(registrationPause))
		}
		c := s.controller
		if c == nil || !c.begin(t) {
			return // whoever asked is told by the quorum
		}
		defer c.end()
		if err := c.log.proposeVoters(t, &record.Voters{Voters: nodes}); err != nil {
			s.world.Trace.Event("the voters stay as they are", err.Error(), 0, 0)
		}
	})
}

// proposeVoters appends control records, of which the last says who votes.
func (m *metadataLog) proposeVoters(t *task.Task, records ...record.Control) error {
	b := batch.NewBuilder().Control()
	for _, control := range records {
		b.Append(m.shard.world.Clock.Wall(), record.AppendControlKey(nil, control),
			record.AppendControl(nil, control))
	}
	built := b.Build()
	if err := m.append(t, built); err != nil {
		return err
	}
	voters, is := records[len(records)-1].(*record.Voters)
	assert.That(is, "the last record says who votes")
	m.shard.quorum.VotersAppended(m.end()-kafka.Offset(len(records)), voters.Voters)
	m.shard.world.Trace.Event(VotersChange, "", int64(len(voters.Voters)), int64(m.end()))
	return nil
}

// addressOf is where a node of the cluster listens for others.
func (s *Shard) addressOf(id kafka.BrokerID) (env.Address, bool) {
	if at, ok := s.quorum.Address(id); ok {
		return at, true
	}
	if b := s.metadataLoader.image.Broker(id); b != nil {
		at, ok := b.Endpoint(s.node.Cluster.Brokers)
		if !ok && len(b.Endpoints) > 0 { // a node that is only a controller knows no such name
			at, ok = b.Endpoints[0], true
		}
		if ok {
			return env.Address(config.JoinHostPort(at.Host, at.Port)), true
		}
	}
	return "", false
}

// votersAutoMax is up to how many voters join by themselves: with more of them each change of the
// metadata waits for more disks.
const votersAutoMax = 5

// strengthens reports whether one more voter is good for the quorum: an even number of them stands
// no more failures than one less, so either it is the next odd one, or others are about to follow.
func strengthens(voters, otherCandidates int) bool {
	return voters < votersAutoMax && (voters%2 == 0 || otherCandidates > 0)
}

// othersThatFollow is how many nodes without a vote have asked for the log lately, beside one.
func othersThatFollow(now *kmsg.DescribeQuorumResponseTopicPartition, self kafka.BrokerID) int {
	latest := int64(0)
	for i := range now.CurrentVoters { // the leader tells its present time as its own
		latest = max(latest, now.CurrentVoters[i].LastFetchTimestamp)
	}
	others := 0
	for i := range now.Observers {
		one := &now.Observers[i]
		if one.ReplicaID != int32(self) && latest-one.LastFetchTimestamp < lately.Milliseconds() {
			others++
		}
	}
	return others
}

// lately is how long ago a node may have asked that follows the quorum.
const lately = 5 * time.Second

// careForVote begins keepPlaceInQuorum once the log says who votes.
func (s *Shard) careForVote() {
	if !s.caresForVote && s.quorum.Dynamic() {
		s.caresForVote = true
		s.world.Loop.Spawn("keep its place in the quorum", s.keepPlaceInQuorum)
	}
}

// keepPlaceInQuorum has this node become a voter when that strengthens the quorum, and tells the
// leader when it listens elsewhere than before. A leader does so itself, see foundQuorum.
func (s *Shard) keepPlaceInQuorum(t *task.Task) {
	for ; !s.stopping; t.Sleep(kafka.Milliseconds(s.node.Cluster.FetchMs)) {
		switch {
		case s.quorum.Leader() == kafka.NoBroker || s.quorum.Leads():
		case s.quorum.Votes():
			s.tellWhereItListens(t)
		case s.node.Cluster.AutoJoin || s.identity.member.rejoin != "" && s.node.Cluster.Roles.Controller:
			if now := s.askForVoters(t); now != nil {
				s.offerVote(t, now)
			}
		}
	}
}

// askForVoters asks the leader of the quorum how it stands; nil if there is no answer.
func (s *Shard) askForVoters(t *task.Task) *kmsg.DescribeQuorumResponseTopicPartition {
	answer, _ := s.askActive(t, purposeClients, describeQuorumRequest(),
		t.Now().Plus(describePatience)).(*kmsg.DescribeQuorumResponse)
	if answer == nil || len(answer.Topics) != 1 || len(answer.Topics[0].Partitions) != 1 ||
		answer.Topics[0].Partitions[0].ErrorCode != 0 {
		return nil
	}
	return &answer.Topics[0].Partitions[0]
}

func describeQuorumRequest() *kmsg.DescribeQuorumRequest {
	q := kmsg.NewPtrDescribeQuorumRequest()
	q.Version = 2
	log := kmsg.NewDescribeQuorumRequestTopic()
	log.Topic = kafka.MetadataTopic
	log.Partitions = append(log.Partitions, kmsg.NewDescribeQuorumRequestTopicPartition())
	q.Topics = append(q.Topics, log)
	return q
}

// tellWhereItListens has the leader write down this voter's address, if the log has another one.
func (s *Shard) tellWhereItListens(t *task.Task) {
	self := s.selfAsVoter()
	if !slices.ContainsFunc(s.quorum.Voters(), func(v record.VoterNode) bool {
		return v.Voter == self.Voter && !slices.Equal(v.Endpoints, self.Endpoints)
	}) {
		return
	}
	q := kmsg.NewPtrUpdateRaftVoterRequest()
	q.ClusterID, q.CurrentLeaderEpoch = &s.identity.clusterID, int32(s.quorum.Epoch())
	q.VoterID, q.VoterDirectoryID = int32(self.ID), self.DirectoryID
	q.KRaftVersionFeature.MaxSupportedVersion = kraftVersion
	for _, at := range self.Endpoints {
		l := kmsg.NewUpdateRaftVoterRequestListener()
		l.Name, l.Host, l.Port = at.Name, at.Host, at.Port
		q.Listeners = append(q.Listeners, l)
	}
	s.askActive(t, purposeClients, q, t.Now().Plus(describePatience))
}

// offerVote asks the leader to make this node a voter. One that has its id and another directory is
// what this node was before its disk was replaced.
func (s *Shard) offerVote(t *task.Task, now *kmsg.DescribeQuorumResponseTopicPartition) {
	self := s.selfAsVoter()
	var change kmsg.Request
	for i := range now.CurrentVoters {
		v := &now.CurrentVoters[i]
		if v.ReplicaID == int32(self.ID) && v.ReplicaDirectoryID == [16]byte(self.DirectoryID) {
			return // it votes, and its log does not say so yet
		}
		if v.ReplicaID == int32(self.ID) {
			remove := kmsg.NewPtrRemoveRaftVoterRequest()
			remove.ClusterID = &s.identity.clusterID
			remove.VoterID, remove.VoterDirectoryID = v.ReplicaID, v.ReplicaDirectoryID
			change = remove
		}
	}
	if change == nil && strengthens(len(now.CurrentVoters), othersThatFollow(now, self.ID)) {
		add := kmsg.NewPtrAddRaftVoterRequest()
		add.Version, add.ClusterID = 1, &s.identity.clusterID
		add.VoterID, add.VoterDirectoryID = int32(self.ID), self.DirectoryID
		for _, at := range self.Endpoints {
			l := kmsg.NewAddRaftVoterRequestListener()
			l.Name, l.Host, l.Port = at.Name, at.Host, at.Port
			add.Listeners = append(add.Listeners, l)
		}
		change = add
	}
	if change != nil {
		s.askActive(t, purposeClients, change, t.Now().Plus(describePatience))
	}
}
