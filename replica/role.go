package replica

import (
	"odradek/core/assert"
	"odradek/core/kafka"
)

// Role is a replica's role in its partition. It follows from the leader named in the metadata:
//
//	current role     new leader:
//	                 this broker            another broker       none
//	Offline          Leader                 Follower             Offline
//	Follower         Leader                 Follower             Offline
//	Leader           Leader, new epoch      Follower;            Offline;
//	                                        waits fail           waits fail
//
// A leader that is re-elected in a new epoch keeps its pending waits: no other broker was leader in
// between, so its log is unchanged.
type Role uint8

const (
	// Offline means that the partition has no leader, or that the leader is not yet known.
	Offline Role = iota
	// Follower replicates the leader's log and can serve committed records to consumers.
	Follower
	// Leader accepts Produce requests and serves consumers and followers.
	Leader
)

// String returns the role's name, for traces.
func (r Role) String() string { return [...]string{"offline", "follower", "leader"}[r] }

// SetLeader sets the leader (NoBroker for none) and the leader epoch, and changes the role to
// match. If this broker loses leadership, pending waits fail before SetLeader returns.
func (r *Replica) SetLeader(leader kafka.BrokerID, epoch kafka.LeaderEpoch) {
	assert.That(epoch >= r.epoch, "the leader epoch never decreases")
	assert.That(leader == r.leader || epoch > r.epoch, "an epoch has one leader")
	newEpoch := epoch > r.epoch
	if newEpoch {
		r.notifyChange()
	}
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
	if role == Leader && newEpoch {
		r.Log.BeginEpoch(epoch)
		if r.proposal = nil; r.role != Leader {
			r.leaderStart, r.deletedTo = r.Log.LogEndOffset(), r.Log.FlushedStartOffset()
		}
		for i := range r.followers {
			r.followers[i].reset()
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

// Retire takes the replica offline permanently after its partition is deleted.
func (r *Replica) Retire() { r.Suspend() }

// Suspend takes the replica offline until SetLeader is called with a higher epoch.
func (r *Replica) Suspend() {
	r.notifyChange()
	if r.role == Leader {
		r.endLeading(Offline)
	}
	r.role, r.leader = Offline, kafka.NoBroker
	r.waiting.watches.end()
}

// endLeading switches to the next role and then fails all pending waits, so that their callbacks
// observe the new role.
func (r *Replica) endLeading(next Role) {
	r.role = next
	r.stopAdvancing()
	r.stopAdvancing = nil
	r.abandonWaiters()
}
