package invariants

import (
	"slices"

	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/image"
	"odradek/sim/campaign/internal/harness"
)

// committed is how far a partition's records are committed, since which offset each leader epoch
// has written them, and who has led it.
type committed struct {
	// start is below where a leader has deleted them.
	start, end kafka.Offset
	// by is the leader epoch in which the last of them were committed.
	by     kafka.LeaderEpoch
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
func (c *committed) grow(l *log.Log, end kafka.Offset) {
	start := l.LogStartOffset()
	if c.end < start {
		c.epochs = append(c.epochs, epochSince{kafka.NoLeaderEpoch, c.end}) // it went before it was seen
	}
	for at := max(c.end, start); at < end; {
		epoch := l.EpochAt(at)
		if n := len(c.epochs); n == 0 || c.epochs[n-1].epoch != epoch {
			c.epochs = append(c.epochs, epochSince{epoch, at})
		}
		_, next := l.EndOffsetForEpoch(epoch)
		at = max(at+1, next)
	}
	c.start, c.end = max(c.start, start), max(c.end, end)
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

func (v *Checker) committedOf(id kafka.TopicPartition) *committed {
	known := v.committed[id]
	if known == nil {
		known = &committed{}
		v.committed[id] = known
	}
	return known
}

// lookAtLeader takes in how far a partition is committed.
func (v *Checker) lookAtLeader(r observedReplica) {
	now := r.known.termOf(r.Epoch(), r.on.ID)
	if now.leader != r.on.ID {
		v.violation("I-Epochs", "A leader epoch of a partition has one leader.", r.on,
			"%s-%d: it leads epoch %d, as node %d did", r.Topic, r.id.Partition, r.Epoch(), now.leader)
	}
	if known, _ := r.Log.EndOffsetForEpoch(r.Epoch()); known < 0 && r.Log.Failed() == nil {
		v.violation("I-EpochCache", "A leader knows its epoch's end offset before its first append.",
			r.on,
			"%s-%d: it leads epoch %d, which its log does not know", r.Topic, r.id.Partition, r.Epoch())
	}
	v.lookAtCommitted(r)
	if r.HighWatermark() > r.known.end {
		r.known.by = r.Epoch()
	}
	r.known.grow(r.Log, r.HighWatermark())
	if all := r.FlushedByAll(); r.HighWatermark() < all {
		v.violation("IL-WritesAcked", "Records that are durable on all ISR members are committed.", r.on,
			"%s-%d is committed up to %d, and all have it up to %d", r.Topic, r.id.Partition,
			r.HighWatermark(), all)
	}
	p := v.newest.Partition(r.id)
	if p == nil || p.LeaderEpoch != r.Epoch() {
		return
	}
	for _, member := range p.Replicas {
		if member != r.on.ID && mayBeElected(p, member) && !r.WaitsFor(member) {
			v.violation("I-QuorumSuperset", "A leader waits for every member of the ISR and the ELR.", r.on,
				"%s-%d: ISR %v, ELR %v, but the leader does not wait for %d", r.Topic, r.id.Partition,
				p.ISR, p.ELR, member)
		}
	}
}

// lookAtJoining makes sure that a leader takes nobody in who lacks what earlier leaders have
// committed: it may not know yet how far that is. What it knows of the follower may be older than
// what it has decided by, if a fetch has come late. The controller refuses a process that has a
// successor, so that one's log does not count.
func (v *Checker) lookAtJoining(r observedReplica) {
	proposal := r.Proposed()
	if proposal == nil {
		return
	}
	begun := r.known.termOf(r.Epoch(), r.on.ID).begun
	for _, m := range proposal.ISR {
		if b := v.newest.Broker(m.ID); slices.Contains(r.ISR(), m.ID) || b != nil && b.Epoch > m.Process {
			continue
		}
		switch _, end, known := r.FollowerLog(m.ID); {
		case !known:
			v.violation("I-FollowerFetchedThisEpoch", "A replica that joins the ISR has fetched in the "+
				"current leader epoch.",
				r.on, "%s-%d: the leader proposes adding %d to the ISR", r.Topic, r.id.Partition, m.ID)
		case end < begun && v.endsBefore(v.run.Cluster.Node(m.ID), r.id, begun):
			v.violation("I-AppliedHW", "A replica that joins the ISR has all records committed in earlier "+
				"epochs.",
				r.on, "%s-%d: the leader proposes adding %d to the ISR, whose log ends at %d, below %d",
				r.Topic,
				r.id.Partition, m.ID, end, begun)
		}
	}
}

// endsBefore reports whether a node has less of a partition on disk than up to an offset. What one
// has that is down, nobody can see.
func (v *Checker) endsBefore(n *harness.Node, id kafka.TopicPartition, offset kafka.Offset) bool {
	return len(n.Shards()) > 0 && !slices.ContainsFunc(v.replicas, func(r observedReplica) bool {
		return r.on == n && r.id == id && r.Log.FlushedEndOffset() >= offset
	})
}

// lookAtReplica makes sure that whoever may be elected has all that is committed, and on disk.
// Several rules say a part of that, and one fault may break them all.
func (v *Checker) lookAtReplica(r observedReplica) {
	v.lookAtHistory(r)
	end, flushed := r.Log.LogEndOffset(), r.Log.FlushedEndOffset()
	if flushed >= r.known.end {
		r.past.caughtUp = true
		return
	}
	p := v.electable(r)
	if p == nil {
		return
	}
	breaks := func(rule, expected string) {
		v.violation(rule, expected, r.on, "%s-%d ends at %d, on disk at %d, and is committed up to %d",
			r.Topic, r.id.Partition, end, flushed, r.known.end)
	}
	if end < r.known.end && p.Leader == r.on.ID {
		breaks("I-LeaderCompleteness", "A partition's leader has all committed records.")
	}
	if slices.Contains(p.ISR, r.on.ID) {
		breaks("I-StrongISR", "Every ISR member has all committed records on disk.")
	}
	breaks("I-LeaderCandidateCompleteness",
		"Every ISR or ELR member has all committed records on disk.")
	if !r.past.caughtUp {
		breaks("I-UncleanExclusion", "A replica opened without all committed records stays out of the "+
			"ISR and the ELR until it has them.")
	}
}

// electable is a replica's partition by the newest metadata, or nil if these keep it from leading.
func (v *Checker) electable(r observedReplica) *image.Partition {
	p := v.newest.Partition(r.id)
	if p == nil || !mayBeElected(p, r.on.ID) ||
		r.on == v.restored && !slices.Contains(p.ISR, r.on.ID) {
		return nil
	}
	return p
}

// lookAtPast holds a replica against what it was at the last look.
func (v *Checker) lookAtPast(r observedReplica) {
	was, now := *r.past, r.HighWatermark()
	if r.past.highWatermark, r.past.isr = now, nil; r.Leads() {
		r.past.isr = r.ISR()
	}
	if v.run.Shape.Durability.BackgroundFlush && was.highWatermark == 0 {
		// A leader may have deleted committed records between the last look and a power loss.
		r.known.start = max(r.known.start, min(r.Log.LogStartOffset(), r.known.end))
	}
	r.past.resets = r.Log.Resets()
	switch end := r.Log.LogEndOffset(); {
	case was.resets != r.past.resets && v.electable(r) == nil:
		// It re-replicates its log, which no election depends on.
	case was.highWatermark <= r.known.start && min(now, end) <= was.highWatermark:
		// It had nothing that is kept, and may begin anew: on the way it ends anywhere.
	case end < was.highWatermark:
		v.violation("I-TruncAboveHWOnly", "A replica never truncates below its high watermark.",
			r.on,
			"%s-%d ends at %d, and was committed up to %d", r.Topic, r.id.Partition, end, was.highWatermark)
	case now < was.highWatermark:
		v.violation("I-TrueHWMonotonic", "A replica's high watermark never decreases.", r.on,
			"%s-%d is committed up to %d, and was up to %d", r.Topic, r.id.Partition, now,
			was.highWatermark)
	case now > was.highWatermark && was.isr != nil && r.Leads():
		for _, other := range v.replicas {
			if other.known == r.known && other.Log.FlushedEndOffset() < now &&
				slices.Contains(was.isr, other.on.ID) && slices.Contains(r.ISR(), other.on.ID) &&
				v.newest.Partition(r.id) != nil && mayBeElected(v.newest.Partition(r.id), other.on.ID) {
				v.violation("I-WeakISR", "A leader commits only records that all members of its ISR have.",
					r.on,
					"%s-%d is committed up to %d, and %d has it up to %d", r.Topic, r.id.Partition, now,
					other.on.ID, other.Log.FlushedEndOffset())
			}
		}
	}
}

// lookAtHistory makes sure that a replica's committed records are those of the others: where the
// last of them has the same leader epoch, all before it are the same.
func (v *Checker) lookAtHistory(r observedReplica) {
	last := r.HighWatermark() - 1
	if last < r.Log.LogStartOffset() || last >= r.known.end {
		return
	}
	got, want := r.Log.EpochAt(last), r.known.epochAt(last)
	if got != want && got >= 0 && want >= 0 {
		v.violation("I-LogMatching", sameRecords, r.on,
			"%s-%d: the record at %d has leader epoch %d but was committed with epoch %d", r.Topic,
			r.id.Partition, last, got, want)
	}
	// The newest epoch that has committed records begins at the same offset everywhere.
	newest := r.known.epochs[len(r.known.epochs)-1]
	if at := newest.start; newest.epoch >= 0 && at <= last && at > r.Log.LogStartOffset() &&
		r.Log.EpochAt(at) > newest.epoch {
		v.violation("I-EpochCache", sameEpochs, r.on, "%s-%d: it has epoch %d at %d, where %d begins",
			r.Topic, r.id.Partition, r.Log.EpochAt(at), at, newest.epoch)
	}
}

// CheckEpochs holds all leader epochs of all replicas against those that were seen to be
// committed, which is too much for every look. A replica that takes an epoch for longer than it was
// lets others keep what they have written in it too late, and so does one that does not know where
// its first epoch begins. One that has kept a record of its own before the next epoch has the
// others' last record all the same.
func (v *Checker) CheckEpochs() {
	v.Check()
	for _, r := range v.replicas {
		for _, one := range r.known.epochs {
			start := r.Log.LogStartOffset()
			if one.epoch <= 0 || start > 0 && one.start <= start || one.start >= r.HighWatermark() {
				continue
			}
			if got, want := r.Log.EpochAt(one.start-1), r.known.epochAt(one.start-1); got != want &&
				got >= 0 && want >= 0 {
				v.violation("I-LogMatching", sameRecords, r.on,
					"%s-%d: the record at %d has leader epoch %d but was committed with epoch %d", r.Topic,
					r.id.Partition, one.start-1, got, want)
			}
			if got := r.Log.EpochAt(one.start); got != one.epoch {
				v.violation("I-EpochCache", sameEpochs, r.on, "%s-%d: it has epoch %d at %d, where %d begins",
					r.Topic, r.id.Partition, got, one.start, one.epoch)
			}
		}
	}
}

const (
	sameRecords = "All replicas have the same committed records."
	sameEpochs  = "All replicas agree on the start offsets of leader epochs."
)

// Committed is up to where a partition is committed, and the leader epoch since which that is so:
// who leads it under this epoch or a later one can't tell of an earlier end.
func (v *Checker) Committed(id kafka.TopicPartition) (kafka.Offset, kafka.LeaderEpoch) {
	known, p := v.committed[id], v.newest.Partition(id)
	if known == nil || p == nil {
		return 0, 0
	}
	return known.end, p.LeaderEpoch
}

// CommittedEnd returns the offset after a partition's last committed record.
func (v *Checker) CommittedEnd(id kafka.TopicPartition) kafka.Offset {
	return v.committedOf(id).end
}
