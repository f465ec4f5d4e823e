package replica

import (
	"slices"
	"time"

	"odradek/core/kafka"
)

// Assignment is a partition's leader, replicas, ISR and ELR according to the metadata.
type Assignment struct {
	// Leader is the leader in Epoch, or NoBroker.
	Leader kafka.BrokerID
	Epoch  kafka.LeaderEpoch
	// Replicas, ISR and ELR (eligible leader replicas) are as of the partition epoch in Version.
	Replicas, ISR, ELR []kafka.BrokerID
	Version            kafka.PartitionEpoch
}

// follower is the leader's view of another replica, derived from its Fetch requests.
type follower struct {
	id kafka.BrokerID
	// brokerEpoch is the broker epoch in the follower's last fetch.
	brokerEpoch kafka.BrokerEpoch
	// end is the follower's flushed log end offset, or NoOffset before its first fetch in this leader
	// epoch. start is its log start offset.
	end, start kafka.Offset
	// sentStart is the last leader log start offset that OwesLogStart reported for this follower.
	sentStart kafka.Offset
	// caughtUp is the last time the follower had the leader's whole log. fetched is the time of its
	// last fetch, and leaderEnd the leader's log end offset at that time. If the next fetch reaches
	// leaderEnd, the follower counts as caught up as of fetched.
	caughtUp, fetched kafka.Instant
	leaderEnd         kafka.Offset
	progress
}

func (f *follower) reset() {
	f.brokerEpoch, f.end, f.start, f.leaderEnd = -1, kafka.NoOffset, kafka.NoOffset, kafka.NoOffset
}

// Assign applies the partition's metadata: the role, replicas, ISR and ELR. In a new leader epoch
// all followers count as caught up, because they have not yet had a chance to fetch. A follower
// that has just joined the ISR also counts as caught up.
func (r *Replica) Assign(now kafka.Instant, a Assignment) {
	if a.Version != r.version {
		r.notifyChange()
	}
	before := r.followers
	r.followers = make([]follower, 0, max(len(a.Replicas)-1, 0))
	for _, id := range a.Replicas {
		if id == r.self {
			continue
		}
		f := follower{id: id, caughtUp: now}
		f.reset()
		if at := slices.IndexFunc(before, func(f follower) bool { return f.id == id }); at >= 0 {
			f = before[at]
		}
		if a.Epoch > r.epoch || slices.Contains(a.ISR, id) && !slices.Contains(r.isr, id) {
			f.caughtUp = now
		}
		r.followers = append(r.followers, f)
	}
	if a.Version > r.version {
		r.proposal = nil // the proposal has been applied, or its partition epoch is stale
	}
	r.isr, r.elr, r.version = a.ISR, a.ELR, a.Version
	r.SetLeader(a.Leader, a.Epoch)
	if r.role == Leader {
		r.advance()
	}
}

// follower returns the state of another replica, or nil if id is not one.
func (r *Replica) follower(id kafka.BrokerID) *follower {
	for i := range r.followers {
		if r.followers[i].id == id {
			return &r.followers[i]
		}
	}
	return nil
}

// HasFollower reports whether id is another replica of the partition.
func (r *Replica) HasFollower(id kafka.BrokerID) bool { return r.follower(id) != nil }

// MayBeInSync reports whether a replica is in the maximal ISR: the committed ISR plus the members
// of a pending proposal.
func (r *Replica) MayBeInSync(id kafka.BrokerID) bool {
	return slices.Contains(r.isr, id) || r.proposal != nil && r.proposal.has(id)
}

// WaitsFor reports whether the high watermark waits for a replica. It waits for every replica that
// could be elected: the maximal ISR and the ELR.
func (r *Replica) WaitsFor(id kafka.BrokerID) bool {
	return r.MayBeInSync(id) || slices.Contains(r.elr, id)
}

// Proposed returns the pending ISR change, whose outcome is not yet known, or nil.
func (r *Replica) Proposed() *Proposal { return r.proposal }

// FlushedByAll returns the lowest flushed end offset in the maximal ISR and the ELR. Until all of
// those replicas have fetched, it returns the current high watermark.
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

// FetchedBy records a follower's fetch, which confirms that it has flushed everything below offset.
func (r *Replica) FetchedBy(now kafka.Instant, id kafka.BrokerID, brokerEpoch kafka.BrokerEpoch,
	offset, start kafka.Offset) {
	f, end := r.follower(id), r.Log.LogEndOffset()
	if f == nil || r.role != Leader || offset > end {
		return
	}
	if 0 <= brokerEpoch && brokerEpoch < f.brokerEpoch {
		return // a delayed fetch of an earlier process, whose log may have been longer (KAFKA-15221)
	}
	if brokerEpoch != f.brokerEpoch || offset != f.end || start != f.start {
		r.notifyChange()
	}
	switch {
	case offset >= end:
		f.caughtUp = now
	case f.leaderEnd != kafka.NoOffset && offset >= f.leaderEnd:
		f.caughtUp = max(f.caughtUp, f.fetched)
	}
	f.trackProgress(now, offset, end)
	f.brokerEpoch, f.end, f.start, f.fetched, f.leaderEnd = brokerEpoch, offset, start, now, end
	r.advance()
}

// hasOnlyUnchecked reports whether the follower has records and all of them are below the leader's
// log start offset. The leader has deleted its own records at those offsets, so it cannot check the
// follower's for divergence. They may never have been committed.
func (f *follower) hasOnlyUnchecked(leaderStart kafka.Offset) bool {
	return f.start >= 0 && f.start < f.end && f.end <= leaderStart
}

// Member is a proposed ISR member. It includes the broker epoch because a restarted broker may have
// a shorter log.
type Member struct {
	ID      kafka.BrokerID
	Process kafka.BrokerEpoch
}

// Proposal is an ISR change that the leader sends to the controller in an AlterPartition request.
type Proposal struct {
	ISR     []Member
	Epoch   kafka.LeaderEpoch
	Version kafka.PartitionEpoch
	// sent is true once the proposal has been returned for sending. ProposalInDoubt clears it for a
	// retry.
	sent bool
}

func (p *Proposal) has(id kafka.BrokerID) bool {
	return slices.ContainsFunc(p.ISR, func(m Member) bool { return m.ID == id })
}

// Propose returns an ISR change to send to the controller, or nil. It adds followers that have all
// committed records, and removes followers that have lagged for too long. mayJoin reports whether a
// broker with the given broker epoch is registered and active. Only one proposal is pending at a
// time, until ProposalRejected or a metadata update resolves it.
func (r *Replica) Propose(now kafka.Instant, lag time.Duration,
	mayJoin func(kafka.BrokerID, kafka.BrokerEpoch) bool) *Proposal {
	if r.role != Leader {
		return nil
	}
	if r.proposal != nil {
		if r.proposal.sent {
			return nil
		}
		r.proposal.sent = true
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
		case !is && f.end != kafka.NoOffset && f.end >= max(r.highWatermark, r.leaderStart) &&
			f.start >= r.deletedTo && !f.hasOnlyUnchecked(r.Log.LogStartOffset()):
			stays = mayJoin(f.id, f.brokerEpoch)
		}
		if changed = changed || stays != is; stays {
			members = append(members, Member{f.id, f.brokerEpoch})
		}
	}
	if !changed {
		return nil
	}
	r.proposal = &Proposal{ISR: members, Epoch: r.epoch, Version: r.version, sent: true}
	return r.proposal
}

// HandOver returns a proposal that removes a leader with a corrupt log from the ISR. It returns nil
// if the ISR has no other member, or while another proposal is pending. The pending proposal must
// not be replaced: the controller may have accepted it and added a follower to the ISR, and the
// high watermark must keep waiting for that follower.
func (r *Replica) HandOver() *Proposal {
	if r.role != Leader || r.proposal != nil {
		return nil
	}
	var members []Member
	for i := range r.followers {
		if f := &r.followers[i]; slices.Contains(r.isr, f.id) {
			members = append(members, Member{f.id, f.brokerEpoch})
		}
	}
	if len(members) == 0 {
		return nil
	}
	r.proposal = &Proposal{ISR: members, Epoch: r.epoch, Version: r.version, sent: true}
	return r.proposal
}

// ProposalRejected discards a proposal that the controller has definitively rejected.
func (r *Replica) ProposalRejected(p *Proposal) {
	if r.proposal == p {
		r.proposal = nil
		if r.role == Leader {
			r.advance()
		}
	}
}

// ProposalInDoubt marks a proposal whose outcome is unknown, so that Propose returns it for a
// retry.
func (r *Replica) ProposalInDoubt(p *Proposal) { p.sent = false }

// ResetHighWatermark resets the high watermark to the local start offset. Call it on a new Replica
// of a replicated partition, whose log may end with uncommitted records.
func (r *Replica) ResetHighWatermark() {
	r.highWatermark = r.Log.LocalStartOffset()
	r.notifyChange()
}

// Followed advances a follower's high watermark to the leader's, capped at its own flushed end
// offset.
func (r *Replica) Followed(highWatermark kafka.Offset) {
	if r.role != Follower {
		return
	}
	before := r.highWatermark
	r.highWatermark = max(before, min(highWatermark, r.Log.FlushedEndOffset()))
	if r.highWatermark > before {
		r.notifyChange()
		r.waiting.watches.notify()
	}
}

// FollowerLog returns a follower's log start offset and flushed end offset as of its last fetch.
func (r *Replica) FollowerLog(id kafka.BrokerID) (start, end kafka.Offset, known bool) {
	for i := range r.followers {
		if f := &r.followers[i]; f.id == id && f.end != kafka.NoOffset {
			return f.start, f.end, true
		}
	}
	return 0, 0, false
}

// LogTruncated moves the high watermark back within the log's range after a follower has truncated
// either end of its log to match the leader. Raising it to the log start offset is safe, because
// the leader deletes only committed records.
func (r *Replica) LogTruncated() {
	before := r.highWatermark
	r.highWatermark = min(max(before, r.Log.LocalStartOffset()), r.Log.LogEndOffset())
	r.notifyChange()
	if r.highWatermark > before {
		r.waiting.watches.notify()
	}
}

// IsSettled reports whether a new leader has committed all the records that it had when it was
// elected. Until then, consumers may have seen a higher high watermark from the previous leader.
func (r *Replica) IsSettled() bool { return r.highWatermark >= r.leaderStart }
