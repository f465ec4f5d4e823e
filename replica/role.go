package replica

import (
	"odradek/core/assert"
	"odradek/core/kafka"
)

// Role is what a broker is to a partition of which it has a replica. The cluster's metadata
// decide it, by naming the partition's leader:
//
//	                 this broker            another one          nobody
//	Offline          leads                  follows              -
//	Follower         leads                  follows that one     goes offline
//	Leader           goes on, at the        all waits end,       all waits end,
//	                 new epoch              follows              goes offline
//
// A leader that is named again under a new epoch goes on with all that waits: nobody else has
// led in between without its knowing, and its log is the same.
type Role uint8

const (
	// Offline: nobody leads the partition, or nobody has said who does.
	Offline Role = iota
	// Follower: another broker leads. This one copies its log, and lets consumers read what is
	// committed.
	Follower
	// Leader: this broker takes what is produced, and serves who fetches.
	Leader
)

// String is the role in a word, for traces.
func (r Role) String() string { return [...]string{"offline", "follower", "leader"}[r] }

// SetLeader gives the replica the role that follows from who leads the partition at an epoch,
// NoBroker for nobody. Who waits for a leader that is none any more is told before it returns.
func (r *Replica) SetLeader(leader kafka.BrokerID, epoch kafka.LeaderEpoch) {
	assert.That(epoch >= r.epoch, "the leader epoch never decreases")
	assert.That(leader == r.leader || epoch > r.epoch, "an epoch has one leader")
	began := epoch > r.epoch
	r.leader, r.epoch = leader, epoch
	role := Follower
	switch leader {
	case r.self:
		role = Leader
	case kafka.NoBroker:
		role = Offline
	}
	if r.role == Leader && role != Leader {
		r.endLeading(role)
		return
	}
	if role == Leader && began {
		r.Log.BeginEpoch(epoch)
		if r.proposal = nil; r.role != Leader {
			r.began, r.deletedTo = r.Log.LogEndOffset(), r.Log.FlushedStartOffset()
		}
		for i := range r.followers {
			r.followers[i].forget()
		}
	}
	followed := r.role == Follower && role != Follower
	if role == Leader && r.role != Leader {
		r.stopAdvancing = r.Log.OnFlushed(r.advance)
		r.role = Leader
		r.advance()
	}
	if r.role = role; followed {
		r.waiting.watches.end()
	}
}

// Retire ends the role for good: the partition was deleted.
func (r *Replica) Retire() {
	if r.role == Leader {
		r.endLeading(Offline)
	}
	r.role, r.leader = Offline, kafka.NoBroker
	r.waiting.watches.end()
}

// endLeading takes up another role, and then tells everybody who waits: what they do next finds
// the new one. Nothing of the old role is left.
func (r *Replica) endLeading(next Role) {
	r.role = next
	r.stopAdvancing()
	r.stopAdvancing = nil
	r.giveUpWaiting()
}
