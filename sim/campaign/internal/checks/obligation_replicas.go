package checks

import (
	"slices"
	"time"

	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/replica"
	"odradek/sim/internal/disturbance"
)

// decidedPartition is a partition as the active controller has decided it.
type decidedPartition struct {
	*image.Partition
	id    kafka.TopicPartition
	topic string
}

func eachPartition(find func(*survey, decidedPartition)) func(*survey) {
	return func(s *survey) {
		if s.decided == nil {
			return
		}
		for topic := range s.decided.Topics() {
			for i, p := range topic.Partitions() {
				id := kafka.TopicPartition{Topic: topic.ID, Partition: kafka.Partition(i)}
				find(s, decidedPartition{p, id, topic.Name})
			}
		}
	}
}

// isOnline reports whether the controller considers a replica able to lead or to join the ISR.
func (s *survey) isOnline(p *image.Partition, id kafka.BrokerID) bool {
	b := s.decided.Broker(id)
	return b != nil && b.Active() && b.HasOnlineDir(p.Directory(id))
}

func findLeaderless(s *survey, p decidedPartition) {
	isOnline := func(id kafka.BrokerID) bool { return s.isOnline(p.Partition, id) }
	if p.Leader == kafka.NoBroker && slices.ContainsFunc(slices.Concat(p.ISR, p.ELR), isOnline) {
		s.owe(s.leader, 0, s.withController(), "has not elected a leader of %s-%d from the ISR %v or "+
			"the ELR %v in epoch %d", p.topic, p.id.Partition, p.ISR, p.ELR, p.LeaderEpoch)
	}
}

func findPreferredElection(s *survey, p decidedPartition) {
	preferred := s.node(p.Replicas[0])
	if preferred == nil || p.Leader == preferred.ID || !slices.Contains(p.ISR, preferred.ID) ||
		!s.isOnline(p.Partition, preferred.ID) || len(p.AddingReplicas) > 0 || !s.leader.isServing() {
		return
	}
	enabled, _, _ := s.leader.view.Layers().BrokerValue(config.AutoLeaderRebalance)
	if enabled == "true" {
		s.owe(s.leader, 1000*timerOf(min(s.leader.number(config.LeaderImbalanceCheckSeconds), 1e6))+
			timerOf(s.leader.Quorum().Cluster.SessionMs/16),
			s.withController(preferred)+s.unimpaired(preferred)+s.trustedClock(preferred, 0),
			"has not elected the preferred leader of %s-%d in partition epoch %d", p.topic,
			p.id.Partition, p.PartitionEpoch)
	}
}

// findReassignment finds a reassignment that can complete. One that lowers the replication factor
// waits for all remaining replicas.
func findReassignment(s *survey, p decidedPartition) {
	if len(p.AddingReplicas)+len(p.RemovingReplicas) == 0 || p.Leader == kafka.NoBroker {
		return
	}
	shrinks := len(p.AddingReplicas) < len(p.RemovingReplicas)
	for _, id := range p.Replicas {
		stays := !slices.Contains(p.RemovingReplicas, id)
		isAwaited := slices.Contains(p.AddingReplicas, id) || (shrinks && stays)
		if isAwaited && !slices.Contains(p.ISR, id) {
			return
		}
	}
	s.owe(s.leader, 0, s.withController(), "has not completed the reassignment of %s-%d: %+v",
		p.topic, p.id.Partition, *p.Partition)
}

func findIdleLeader(s *survey, p decidedPartition) {
	n := s.node(p.Leader)
	if n == nil || !n.isServing() || p.RecoveryState == record.Recovering {
		return
	}
	if r := s.replicaOn(n.ID, p.id); r == nil || !r.Leads() {
		s.owe(n, 2*timerOf(n.Quorum().Cluster.FetchMs), s.withController(n)+s.intact(n, p.id),
			"does not lead %s-%d in epoch %d", p.topic, p.id.Partition, p.LeaderEpoch)
	}
}

// intact is for an action that needs the files of a replica. Other rules check their repair.
func (s *survey) intact(n *surveyedNode, id kafka.TopicPartition) time.Duration {
	isOffline := s.replicaOn(n.ID, id) == nil &&
		(n.Had(disturbance.DiskCorrupt, 0) || n.Had(disturbance.DiskError, n.Booted()))
	topic := n.view.Image.TopicByID(id.Topic)
	isCorrupt := topic == nil || s.run.Corruption.Affects(id) ||
		s.run.HasRotted(log.DirName(topic.Name, id.Partition))
	return unless(!isOffline && !isCorrupt && !n.HasFailedLogDir())
}

func findFlush(s *survey, r *hostedReplica) {
	if flushed := r.Log.FlushedEndOffset(); flushed < r.Log.LogEndOffset() {
		s.owe(r.node, 0, s.together(r.node), "has not flushed %s beyond offset %d",
			r.Log.Dir(), flushed)
	}
}

// followerOf returns a node's replica if it follows a leader in that leader's epoch, or nil.
func (s *survey) followerOf(leader *hostedReplica, id kafka.BrokerID) *hostedReplica {
	f := s.replicaOn(id, leader.Partition)
	if f == nil || f.Role() != replica.Follower || f.Epoch() != leader.Epoch() {
		return nil
	}
	return f
}

// replicating is for an action that needs a leader and the replicas for which its writes wait. It
// also returns the offset up to which they have all flushed the log.
func (s *survey) replicating(leader *hostedReplica) (lost time.Duration, flushed kafka.Offset) {
	lost = s.together(leader.node)
	flushed = leader.Log.FlushedEndOffset()
	p := leader.shard.Metadata().Partition(leader.Partition)
	if p == nil || len(s.nodes) == 1 {
		return lost, flushed
	}
	if leader.Proposed() != nil {
		lost += s.withController(leader.node)
	}
	for _, id := range slices.Concat(p.ISR, p.ELR) {
		if id == leader.node.ID {
			continue
		}
		f := s.followerOf(leader, id)
		if f == nil {
			return failed, kafka.NoOffset
		}
		lost += s.together(leader.node, f.node) + s.intact(f.node, f.Partition)
		flushed = min(flushed, f.Log.FlushedEndOffset())
	}
	return lost, flushed
}

// fetchWait returns how long a follower's fetch may wait before it asks for anything new.
func (n *surveyedNode) fetchWait() time.Duration {
	if q := n.Quorum(); q != nil {
		return timerOf(q.Cluster.FetchWaitMs)
	}
	return 0
}

func findCommit(s *survey, r *hostedReplica) {
	if !r.Leads() || r.HighWatermark() >= r.Log.FlushedEndOffset() {
		return
	}
	if lost, flushed := s.replicating(r); r.HighWatermark() < flushed {
		s.owe(r.node, r.node.fetchWait(), lost, "has not committed %s beyond offset %d in epoch %d",
			r.Log.Dir(), r.HighWatermark(), r.Epoch())
	}
}

func findProposal(s *survey, r *hostedReplica) {
	if p := r.Proposed(); p != nil && r.Leads() {
		s.owe(r.node, 2*timerOf(r.node.Quorum().Cluster.FetchMs),
			s.withController(r.node)+s.intact(r.node, r.Partition),
			"awaits the change of the ISR of %s to %v in partition epoch %d",
			r.Log.Dir(), p.ISR, p.Version)
	}
}

// eachFollower visits the followers that are in the same epoch as their leader.
func eachFollower(find func(s *survey, leader, follower *hostedReplica)) func(*survey) {
	return eachReplica(func(s *survey, f *hostedReplica) {
		if f.Role() != replica.Follower {
			return
		}
		leader := s.replicaOn(f.Leader(), f.Partition)
		if leader != nil && leader.Leads() && leader.Epoch() == f.Epoch() &&
			leader.HasFollower(f.node.ID) {
			find(s, leader, f)
		}
	})
}

// fetching is for an action that needs a follower's fetches. Those of a follower outside the ISR
// may be throttled, or need the object store.
func (s *survey) fetching(leader, f *hostedReplica) time.Duration {
	mayWait := s.run.Shape.Healer != nil || leader.Log.HasOffloaded()
	return s.together(leader.node, f.node) + s.intact(f.node, f.Partition) +
		unless(!mayWait || slices.Contains(leader.ISR(), f.node.ID))
}

func findReplication(s *survey, leader, f *hostedReplica) {
	owe := func(what string, offset kafka.Offset) {
		s.owe(f.node, f.node.fetchWait(), s.fetching(leader, f), "keeps the %s of %s at %d in epoch %d",
			what, f.Log.Dir(), offset, f.Epoch())
	}
	switch end := f.Log.LogEndOffset(); {
	case end != leader.Log.LogEndOffset():
		owe("log end offset", end)
	case f.HighWatermark() < leader.HighWatermark():
		owe("high watermark", f.HighWatermark())
	case f.Log.LogStartOffset() < leader.Log.FlushedStartOffset():
		owe("log start offset", f.Log.LogStartOffset())
	}
}

// decidedFor returns a partition if the controller still has a replica as its leader, or nil.
func (s *survey) decidedFor(leader *hostedReplica) *image.Partition {
	if s.decided == nil {
		return nil
	}
	if p := s.decided.Partition(leader.Partition); p != nil && p.LeaderEpoch == leader.Epoch() {
		return p
	}
	return nil
}

// joinBackoffMax is the longest pause of a leader after a rejected ISR expansion.
const joinBackoffMax = time.Second

// findExpansion finds a follower that may join the ISR. A new controller rejects it until it has
// received the follower's next heartbeat, which reports the state of its disks.
func findExpansion(s *survey, leader, f *hostedReplica) {
	p := s.decidedFor(leader)
	if p == nil || slices.Contains(p.ISR, f.node.ID) || !s.isOnline(p, f.node.ID) ||
		f.Log.FlushedEndOffset() < leader.HighWatermark() {
		return
	}
	heartbeat := timerOf(f.node.Quorum().Cluster.HeartbeatMs)
	s.owe(leader.node, heartbeat+f.node.fetchWait()+joinBackoffMax,
		s.withController(leader.node, f.node)+s.fetching(leader, f)+s.unimpaired(f.node),
		"has not added %s to the ISR %v of %s in partition epoch %d", f.node.Name(), p.ISR,
		f.Log.Dir(), p.PartitionEpoch)
}

// backlogLags is the multiple of replica.lag.time.max.ms that a follower gets while it fetches.
const backlogLags = 6

// findShrink finds an ISR member that lacks records, for whatever reason. The leader checks twice
// per lag timeout.
func findShrink(s *survey, leader, f *hostedReplica) {
	p, flushed := s.decidedFor(leader), f.Log.FlushedEndOffset()
	if p == nil || !slices.Contains(p.ISR, f.node.ID) || flushed >= leader.Log.LogEndOffset() {
		return
	}
	lag := timerOf(leader.node.Quorum().Cluster.LagMs)
	timer, link := backlogLags*lag+lag/2, "connected"
	if s.isPartitioned(leader.node, f.node) {
		timer, link = lag+lag/2, "cut off"
	}
	s.owe(leader.node, timer, s.withController(leader.node),
		"keeps %s, which is %s at offset %d, in the ISR of %s in partition epoch %d", f.node.Name(),
		link, flushed, f.Log.Dir(), p.PartitionEpoch)
}
