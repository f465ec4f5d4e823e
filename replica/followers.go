package replica

import (
	"slices"
	"time"

	"odradek/core/kafka"
)

// Assignment is what the metadata say of a partition.
type Assignment struct {
	// Leader is who leads at the Epoch, or NoBroker.
	Leader kafka.BrokerID
	Epoch  kafka.LeaderEpoch
	// Replicas, ISR and ELR, the eligible leader replicas, are as of the Version.
	Replicas, ISR, ELR []kafka.BrokerID
	Version            kafka.PartitionEpoch
}

// follower is another replica, as the leader knows it by its fetches.
type follower struct {
	id kafka.BrokerID
	// process is the broker epoch of who fetched last.
	process kafka.BrokerEpoch
	// end is up to where it has the log on disk, NoOffset before its first fetch under this leader
	// epoch; start is where its log begins.
	end, start kafka.Offset
	// sentStart is the last log start offset for which its fetch was completed early.
	sentStart kafka.Offset
	// caughtUp is when it had all that this log had last. fetched is when it asked last, and
	// leaderEnd where this log ended then: who comes that far with the next fetch had all at that
	// time.
	caughtUp, fetched kafka.Instant
	leaderEnd         kafka.Offset
	progress
}

func (f *follower) forget() {
	f.process, f.end, f.start, f.leaderEnd = -1, kafka.NoOffset, kafka.NoOffset, kafka.NoOffset
}

// Assign gives the replica what follows from the metadata: its role, and for a leader who is in
// sync. Members of the isr count as caught up when a leader begins: they have had no chance to say
// so. So does a follower that joins it.
func (r *Replica) Assign(now kafka.Instant, a Assignment) {
	before := r.followers
	r.followers = make([]follower, 0, len(a.Replicas))
	for _, id := range a.Replicas {
		if id == r.self {
			continue
		}
		f := follower{id: id, caughtUp: now}
		f.forget()
		if at := slices.IndexFunc(before, func(f follower) bool { return f.id == id }); at >= 0 {
			f = before[at]
		}
		if a.Epoch > r.epoch || slices.Contains(a.ISR, id) && !slices.Contains(r.isr, id) {
			f.caughtUp = now
		}
		r.followers = append(r.followers, f)
	}
	if a.Version > r.version {
		r.proposal = nil // whatever came of it is in the metadata, or can't be any more
	}
	r.isr, r.elr, r.version = a.ISR, a.ELR, a.Version
	r.SetLeader(a.Leader, a.Epoch)
	if r.role == Leader {
		r.advance()
	}
}

// follower finds another replica, nil if there is none of that id.
func (r *Replica) follower(id kafka.BrokerID) *follower {
	for i := range r.followers {
		if r.followers[i].id == id {
			return &r.followers[i]
		}
	}
	return nil
}

// HasFollower reports whether a broker has a replica of the partition, beside this one.
func (r *Replica) HasFollower(id kafka.BrokerID) bool { return r.follower(id) != nil }

// MayBeInSync reports whether a replica is in sync, or may be by now.
func (r *Replica) MayBeInSync(id kafka.BrokerID) bool {
	return slices.Contains(r.isr, id) || r.proposal != nil && r.proposal.has(id)
}

// WaitsFor reports whether a leader commits only what a replica has: whoever may be elected.
func (r *Replica) WaitsFor(id kafka.BrokerID) bool {
	return r.MayBeInSync(id) || slices.Contains(r.elr, id)
}

// Proposed is the change of the isr of which the leader does not know what became of it, or nil.
func (r *Replica) Proposed() *Proposal { return r.proposal }

// FlushedByAll is the least flushed end of the members of the isr, of those who are about to be,
// and of eligible ones. As long as one has not said, it is the highWatermark.
func (r *Replica) FlushedByAll() kafka.Offset {
	least := r.Log.FlushedEndOffset()
	for i := range r.followers {
		f := &r.followers[i]
		if r.WaitsFor(f.id) {
			least = min(least, f.end)
		}
	}
	return max(least, r.highWatermark)
}

// FetchedBy takes in a fetch of a follower: it has all below the offset on disk.
func (r *Replica) FetchedBy(now kafka.Instant, id kafka.BrokerID, process kafka.BrokerEpoch,
	offset, start kafka.Offset) {
	f, end := r.follower(id), r.Log.LogEndOffset()
	if f == nil || r.role != Leader || offset > end {
		return
	}
	switch {
	case offset >= end:
		f.caughtUp = now
	case f.leaderEnd != kafka.NoOffset && offset >= f.leaderEnd:
		f.caughtUp = max(f.caughtUp, f.fetched)
	}
	f.trackProgress(now, offset, end)
	f.process, f.end, f.start, f.fetched, f.leaderEnd = process, offset, start, now, end
	r.advance()
}

// Member is a replica that is to be in sync, and its process: another one may have an older log.
type Member struct {
	ID      kafka.BrokerID
	Process kafka.BrokerEpoch
}

// Proposal is whom a leader wants to be in sync, for the controller to decide.
type Proposal struct {
	ISR     []Member
	Epoch   kafka.LeaderEpoch
	Version kafka.PartitionEpoch
	// asked is set while the controller is asked or has answered.
	asked bool
}

func (p *Proposal) has(id kafka.BrokerID) bool {
	return slices.ContainsFunc(p.ISR, func(m Member) bool { return m.ID == id })
}

// Propose returns a change of the isr that the controller is to be asked for, nil if there is none:
// a follower that has all that is committed is added, one that did not catch up for too long is
// dropped. mayJoin says whether a process is there, and serves. There is one proposal at a time,
// until Refused or the metadata say what became of it.
func (r *Replica) Propose(now kafka.Instant, lag time.Duration,
	mayJoin func(kafka.BrokerID, kafka.BrokerEpoch) bool) *Proposal {
	if r.role != Leader {
		return nil
	}
	if r.proposal != nil {
		if r.proposal.asked {
			return nil
		}
		r.proposal.asked = true
		return r.proposal
	}
	end, changed := r.Log.LogEndOffset(), false
	members := []Member{{r.self, -1}}
	for i := range r.followers {
		f := &r.followers[i]
		is := slices.Contains(r.isr, f.id)
		stays := is
		switch {
		case is && f.end != end && f.lags(now, lag):
			stays = false
		case !is && f.end != kafka.NoOffset && f.end >= max(r.highWatermark, r.began) &&
			f.start >= r.deletedTo:
			stays = mayJoin(f.id, f.process)
		}
		if changed = changed || stays != is; stays {
			members = append(members, Member{f.id, f.process})
		}
	}
	if !changed {
		return nil
	}
	r.proposal = &Proposal{ISR: members, Epoch: r.epoch, Version: r.version, asked: true}
	return r.proposal
}

// HandOver returns the proposal by which a leader with a corrupt log leaves the ISR to its other
// members. It is nil if there are none, or while another proposal is unresolved: that one may have
// added a follower, for which the leader must keep waiting.
func (r *Replica) HandOver() *Proposal {
	if r.role != Leader || r.proposal != nil {
		return nil
	}
	var members []Member
	for i := range r.followers {
		if f := &r.followers[i]; slices.Contains(r.isr, f.id) {
			members = append(members, Member{f.id, f.process})
		}
	}
	if len(members) == 0 {
		return nil
	}
	r.proposal = &Proposal{ISR: members, Epoch: r.epoch, Version: r.version, asked: true}
	return r.proposal
}

// Refused: the controller has said that a proposal is not carried out, and will not be.
func (r *Replica) Refused(p *Proposal) {
	if r.proposal == p {
		r.proposal = nil
		if r.role == Leader {
			r.advance()
		}
	}
}

// Unanswered: nobody knows whether a proposal was carried out. It is made again.
func (r *Replica) Unanswered(p *Proposal) { p.asked = false }

// ForgetHighWatermark has the replica know nothing of what is committed: its log may end with what
// no other replica has. It is for a new Replica whose partition others have, too.
func (r *Replica) ForgetHighWatermark() { r.highWatermark = r.Log.LogStartOffset() }

// Followed takes in how far the leader has committed, as a follower.
func (r *Replica) Followed(highWatermark kafka.Offset) {
	if r.role != Follower {
		return
	}
	before := r.highWatermark
	r.highWatermark = max(before, min(highWatermark, r.Log.FlushedEndOffset()))
	if r.highWatermark > before {
		r.waiting.watches.tell()
	}
}

// FollowerLog is what a leader knows of a follower's log: where it begins, and ends on disk.
func (r *Replica) FollowerLog(id kafka.BrokerID) (start, end kafka.Offset, known bool) {
	for i := range r.followers {
		if f := &r.followers[i]; f.id == id && f.end != kafka.NoOffset {
			return f.start, f.end, true
		}
	}
	return 0, 0, false
}

// LogCut: the log was cut to what the leader has, at its end or its beginning. What was deleted
// there was committed.
func (r *Replica) LogCut() {
	r.highWatermark = min(max(r.highWatermark, r.Log.LogStartOffset()), r.Log.LogEndOffset())
}

// IsSettled reports whether a new leader has committed all that it has begun with: before, it can't
// tell where the records end that consumers may know of.
func (r *Replica) IsSettled() bool { return r.highWatermark >= r.began }
