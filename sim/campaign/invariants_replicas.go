package campaign

import (
	"slices"

	"odradek/core/kafka"
	"odradek/replica"
)

// committed is how far a partition's records are committed, since which offset each leader epoch
// has written them, and who has led it.
type committed struct {
	end    kafka.Offset
	epochs []epochSince
	terms  []term
}

// term is who has led a partition in an epoch, and how far others had committed it before.
type term struct {
	epoch  kafka.LeaderEpoch
	leader kafka.BrokerID
	begun  kafka.Offset
}

// termOf is the term of a leader epoch, of a node if nobody has been seen to lead it.
func (c *committed) termOf(epoch kafka.LeaderEpoch, leader kafka.BrokerID) term {
	for _, one := range slices.Backward(c.terms) {
		if one.epoch == epoch {
			return one
		}
	}
	c.terms = append(c.terms, term{epoch, leader, c.end})
	return c.terms[len(c.terms)-1]
}

type epochSince struct {
	epoch kafka.LeaderEpoch
	start kafka.Offset
}

// grow takes in how far a leader's log is committed.
func (c *committed) grow(r *replica.Replica) {
	end, start := r.HighWatermark(), r.Log.LogStartOffset()
	if c.end < start {
		c.epochs = append(c.epochs, epochSince{kafka.NoLeaderEpoch, c.end}) // it went before it was seen
	}
	for at := max(c.end, start); at < end; {
		epoch := r.Log.EpochAt(at)
		if n := len(c.epochs); n == 0 || c.epochs[n-1].epoch != epoch {
			c.epochs = append(c.epochs, epochSince{epoch, at})
		}
		_, next := r.Log.EndOffsetForEpoch(epoch)
		at = max(at+1, next)
	}
	c.end = max(c.end, end)
}

// epochAt is the leader epoch that has written a record, or NoLeaderEpoch if that was not seen.
func (c *committed) epochAt(offset kafka.Offset) kafka.LeaderEpoch {
	for _, one := range slices.Backward(c.epochs) {
		if one.start <= offset {
			return one.epoch
		}
	}
	return kafka.NoLeaderEpoch
}

func (v *invariants) committedOf(id kafka.TopicPartition) *committed {
	known := v.committed[id]
	if known == nil {
		known = &committed{}
		v.committed[id] = known
	}
	return known
}

// lookAtLeader takes in how far a partition is committed.
func (v *invariants) lookAtLeader(r replicaSeen) {
	now := r.known.termOf(r.Epoch(), r.on.ID)
	if now.leader != r.on.ID {
		v.breaks("I-Epochs", "A leader epoch of a partition has one leader.", r.on,
			"%s-%d: it leads epoch %d, as node %d did", r.Topic, r.id.Partition, r.Epoch(), now.leader)
	}
	if known, _ := r.Log.EndOffsetForEpoch(r.Epoch()); known < 0 && r.Log.Failed() == nil {
		v.breaks("I-EpochBegun", "A leader can tell where its epoch ends before it has written.", r.on,
			"%s-%d: it leads epoch %d, which its log does not know", r.Topic, r.id.Partition, r.Epoch())
	}
	r.known.grow(r.Replica)
	if all := r.FlushedByAll(); r.HighWatermark() < all {
		v.breaks("IL-WritesAcked", "What all who are in sync have on disk is committed.", r.on,
			"%s-%d is committed up to %d, and all have it up to %d", r.Topic, r.id.Partition,
			r.HighWatermark(), all)
	}
	p := v.newest.Partition(r.id)
	if p == nil || p.LeaderEpoch != r.Epoch() {
		return
	}
	for _, member := range p.ISR {
		if member != r.on.ID && !r.MayBeInSync(member) {
			v.breaks("I-QuorumSuperset", "A leader waits for everybody who is in sync.", r.on,
				"%s-%d: %v are in sync, and it does not wait for %d", r.Topic, r.id.Partition, p.ISR, member)
		}
	}
}

// lookAtJoining makes sure that a leader takes nobody in who lacks what earlier leaders have
// committed: it may not know yet how far that is. What it knows of the follower may be older than
// what it has decided by, if a fetch has come late.
func (v *invariants) lookAtJoining(r replicaSeen) {
	begun := r.known.termOf(r.Epoch(), r.on.ID).begun
	for _, other := range v.run.cluster.nodes {
		_, end, known := r.FollowerLog(other.ID)
		if known && end < begun && r.MayBeInSync(other.ID) && !slices.Contains(r.ISR(), other.ID) &&
			v.endsBefore(other, r.id, begun) {
			v.breaks("I-AppliedHW", "Who is taken in has all that was committed before the leader began.",
				r.on, "%s-%d: it asks for %d to be in sync, which has it up to %d of %d", r.Topic,
				r.id.Partition, other.ID, end, begun)
		}
	}
}

// endsBefore reports whether a node has less of a partition on disk than up to an offset.
func (v *invariants) endsBefore(n *node, id kafka.TopicPartition, offset kafka.Offset) bool {
	return !slices.ContainsFunc(v.replicas, func(r replicaSeen) bool {
		return r.on == n && r.id == id && r.Log.FlushedEndOffset() >= offset
	})
}

// lookAtReplica makes sure that whoever may be elected has all that is committed.
func (v *invariants) lookAtReplica(r replicaSeen) {
	v.lookAtHistory(r)
	end := r.Log.LogEndOffset()
	if end >= r.known.end {
		return
	}
	if p := v.newest.Partition(r.id); p != nil && slices.Contains(p.ISR, r.on.ID) {
		v.breaks("I-LeaderCandidateCompleteness",
			"Every replica that is in sync has all records that are committed.", r.on,
			"%s-%d ends at %d, and is committed up to %d", r.Topic, r.id.Partition, end, r.known.end)
	}
}

// lookAtHistory makes sure that a replica's committed records are those of the others: where the
// last of them has the same leader epoch, all before it are the same.
func (v *invariants) lookAtHistory(r replicaSeen) {
	last := r.HighWatermark() - 1
	if last < r.Log.LogStartOffset() || last >= r.known.end {
		return
	}
	got, want := r.Log.EpochAt(last), r.known.epochAt(last)
	if got != want && got >= 0 && want >= 0 {
		v.breaks("I-LogMatching", "All replicas have the same committed records.", r.on,
			"%s-%d: the record at %d is of leader epoch %d, and was committed as one of %d", r.Topic,
			r.id.Partition, last, got, want)
	}
}

// leaderKnows is up to where a partition is committed, and the leader epoch since which that is so:
// who leads it under this epoch or a later one can't tell of an earlier end.
func (v *invariants) leaderKnows(id kafka.TopicPartition) (kafka.Offset, kafka.LeaderEpoch) {
	known, p := v.committed[id], v.newest.Partition(id)
	if known == nil || p == nil {
		return 0, 0
	}
	return known.end, p.LeaderEpoch
}

// leaderEpoch is a partition's by the newest metadata; 0 where a broker is alone.
func (r *Run) leaderEpoch(id kafka.TopicPartition) kafka.LeaderEpoch {
	if r.invariants == nil {
		return 0
	}
	_, epoch := r.invariants.leaderKnows(id)
	return epoch
}
