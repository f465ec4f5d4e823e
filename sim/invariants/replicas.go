package invariants

import (
	"errors"
	"slices"

	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/image"
	"odradek/sim/exempt"
	"odradek/sim/server"
)

// committed tracks a partition's committed offset, epoch start offsets and leaders.
type committed struct {
	// start is the offset below which a leader has deleted records. end is the highest high watermark
	// seen on any leader.
	start, end kafka.Offset
	// offloaded is the highest local start offset seen on any leader.
	offloaded kafka.Offset
	// lastEpoch is the leader epoch in which end last advanced.
	lastEpoch kafka.LeaderEpoch
	epochs    []epochSince
	terms     []term
	// termsFrom is above the epoch of every term that trim has dropped.
	termsFrom kafka.LeaderEpoch
	// replicas are the partition's entries in Checker.replicas.
	replicas []observedReplica
	// exempt is set once the partition may have lost committed records legally.
	exempt bool
}

// term records the leader of a leader epoch. begun is the committed offset at the start of the
// epoch.
type term struct {
	epoch  kafka.LeaderEpoch
	leader kafka.BrokerID
	begun  kafka.Offset
}

// termOf returns the term of an epoch. If the epoch is new, it records the given leader.
func (c *committed) termOf(epoch kafka.LeaderEpoch, leader kafka.BrokerID) term {
	for _, one := range slices.Backward(c.terms) {
		if one.epoch == epoch {
			return one
		}
	}
	if epoch < c.termsFrom {
		return term{epoch: epoch, leader: leader}
	}
	c.terms = append(c.terms, term{epoch, leader, c.end})
	return c.terms[len(c.terms)-1]
}

type epochSince struct {
	epoch kafka.LeaderEpoch
	start kafka.Offset
}

// grow records a leader's high watermark.
func (c *committed) grow(l *log.Log, end kafka.Offset) {
	start := l.LogStartOffset()
	if c.end < start {
		// These records were deleted before any check saw their epoch.
		c.epochs = append(c.epochs, epochSince{kafka.NoLeaderEpoch, c.end})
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
	c.offloaded = max(c.offloaded, l.LocalStartOffset())
}

// epochAt returns the leader epoch of the record at an offset, or NoLeaderEpoch if it was not
// observed.
func (c *committed) epochAt(offset kafka.Offset) kafka.LeaderEpoch {
	for _, one := range slices.Backward(c.epochs) {
		if one.start <= offset {
			return one.epoch
		}
	}
	return kafka.NoLeaderEpoch
}

func (c *Checker) committedOf(id kafka.TopicPartition) *committed {
	known := c.committed[id]
	if known == nil {
		known = &committed{}
		c.committed[id] = known
	}
	return known
}

// checkLeader checks a leader and records its high watermark.
func (c *Checker) checkLeader(r observedReplica) {
	now := r.known.termOf(r.Epoch(), r.node.ID)
	if now.leader != r.node.ID {
		c.violation("I-Epochs", "A leader epoch of a partition has one leader.", r.node,
			"%s-%d: it leads epoch %d, as node %d did", r.Topic, r.id.Partition, r.Epoch(), now.leader)
	}
	if known, _ := r.Log.EndOffsetForEpoch(r.Epoch()); known < 0 && r.Log.Failed() == nil {
		c.violation("I-EpochCache", "A leader knows its epoch's end offset before its first append.",
			r.node,
			"%s-%d: it leads epoch %d, which its log does not know", r.Topic, r.id.Partition, r.Epoch())
	}
	c.checkCommitted(r)
	if r.HighWatermark() > r.known.end {
		r.known.lastEpoch = r.Epoch()
	}
	r.known.grow(r.Log, r.HighWatermark())
	if c.config.Unscripted {
		r.known.trim()
	}
	// This finds a missed update. V-Shard recomputes the offset itself from the metadata.
	if all := r.FlushedByAll(); r.HighWatermark() < all {
		c.violation("IL-WritesAcked", "Records that are durable on all ISR members are committed.",
			r.node,
			"%s-%d is committed up to %d, and all have it up to %d", r.Topic, r.id.Partition,
			r.HighWatermark(), all)
	}
	p := c.newest.Partition(r.id)
	if p == nil || p.LeaderEpoch != r.Epoch() {
		return
	}
	for _, member := range p.Replicas {
		if member != r.node.ID && mayBeElected(p, member) && !r.WaitsFor(member) {
			c.violation("I-QuorumSuperset", "A leader waits for every member of the ISR and the ELR.",
				r.node,
				"%s-%d: ISR %v, ELR %v, but the leader does not wait for %d", r.Topic, r.id.Partition,
				p.ISR, p.ELR, member)
		}
	}
}

// checkJoining checks that a leader adds a replica to the ISR only if the replica has all records
// committed in earlier epochs, even if the leader's high watermark is stale.
//
// After the leader has proposed the new ISR, a delayed fetch can lower the log end offset that it
// stores for the follower, so the follower's own log is checked too. A proposed member with a stale
// broker epoch is skipped, because the controller rejects the proposal.
func (c *Checker) checkJoining(r observedReplica) {
	proposal := r.Proposed()
	if proposal == nil {
		return
	}
	begun := r.known.termOf(r.Epoch(), r.node.ID).begun
	for _, m := range proposal.ISR {
		if b := c.newest.Broker(m.ID); slices.Contains(r.ISR(), m.ID) || b != nil && b.Epoch > m.Process {
			continue
		}
		switch _, end, known := r.FollowerLog(m.ID); {
		case !known:
			c.violation("I-FollowerFetchedThisEpoch", "A replica that joins the ISR has fetched in the "+
				"current leader epoch.",
				r.node, "%s-%d: the leader proposes adding %d to the ISR", r.Topic, r.id.Partition, m.ID)
		case end < begun && c.endsBefore(c.node(m.ID), r.known, begun):
			c.violation("I-AppliedHW", "A replica that joins the ISR has all records committed in earlier "+
				"epochs.",
				r.node, "%s-%d: the leader proposes adding %d to the ISR, whose log ends at %d, below %d",
				r.Topic,
				r.id.Partition, m.ID, end, begun)
		}
	}
}

// endsBefore reports whether a node's durable log ends before an offset. It returns false for a
// stopped node, which cannot be inspected.
func (c *Checker) endsBefore(n *server.Node, p *committed, offset kafka.Offset) bool {
	return len(c.shardsOf(n)) > 0 && !slices.ContainsFunc(p.replicas, func(r observedReplica) bool {
		return r.node == n && r.Log.FlushedEndOffset() >= offset
	})
}

// checkReplica checks that an electable replica has all committed records on disk. Several rules
// overlap here, so one bug may violate them all.
func (c *Checker) checkReplica(r observedReplica) {
	c.checkHistory(r)
	end, flushed := r.Log.LogEndOffset(), r.Log.FlushedEndOffset()
	if flushed >= r.known.end {
		r.past.caughtUp = true
		return
	}
	p := c.electable(r)
	if p == nil {
		return
	}
	breaks := func(rule, expected string) {
		c.violation(rule, expected, r.node, "%s-%d ends at %d, on disk at %d, and is committed up to %d",
			r.Topic, r.id.Partition, end, flushed, r.known.end)
	}
	if end < r.known.end && p.Leader == r.node.ID {
		breaks("I-LeaderCompleteness", "A partition's leader has all committed records.")
	}
	if slices.Contains(p.ISR, r.node.ID) {
		breaks("I-StrongISR", "Every ISR member has all committed records on disk.")
	}
	breaks("I-LeaderCandidateCompleteness",
		"Every ISR or ELR member has all committed records on disk.")
	if !r.past.caughtUp {
		breaks("I-UncleanExclusion", "A replica opened without all committed records stays out of the "+
			"ISR and the ELR until it has them.")
	}
}

// Exemption from I-LeaderCandidateCompleteness: An unconfirmed log need not have the committed
// records, because it is offline.
var unconfirmedLog = exempt.New("unconfirmed-log")

// electable returns a replica's partition in the newest metadata, or nil if the replica cannot be
// elected. It also returns nil for a log that is offline because the replica's own disk is absent.
func (c *Checker) electable(r observedReplica) *image.Partition {
	p := c.newest.Partition(r.id)
	_, unconfirmed := errors.AsType[*log.MissingError](r.Log.Failed())
	if p == nil || r.known.exempt || !mayBeElected(p, r.node.ID) {
		return nil
	}
	if unconfirmedLog.Excuses(c.config.World, unconfirmed) {
		return nil
	}
	return p
}

// checkProgress compares a replica with its state at the last check.
func (c *Checker) checkProgress(r observedReplica) {
	was, now := *r.past, r.HighWatermark()
	if r.past.highWatermark, r.past.isr = now, nil; r.Leads() {
		r.past.isr = r.ISR()
	}
	if c.backgroundFlush && was.highWatermark == 0 {
		// Update the known log start offset from this replica: a leader may have deleted committed
		// records after the last check and then lost power, so that no check saw the deletion.
		r.known.start = max(r.known.start, min(r.Log.LogStartOffset(), r.known.end))
	}
	r.past.resets = r.Log.Resets()
	switch end := r.Log.LogEndOffset(); {
	case was.resets != r.past.resets && c.electable(r) == nil:
		// The replica is re-replicating its log, and cannot be elected meanwhile.
	case was.highWatermark <= max(r.known.start, r.known.offloaded) &&
		min(now, end) <= was.highWatermark:
		// All records below the replica's old high watermark were deleted or offloaded, so it may reset
		// its log and any end offset is legal.
	case end < was.highWatermark:
		c.violation("I-TruncAboveHWOnly", "A replica never truncates below its high watermark.",
			r.node,
			"%s-%d ends at %d, and was committed up to %d", r.Topic, r.id.Partition, end, was.highWatermark)
	case now < was.highWatermark:
		c.violation("I-TrueHWMonotonic", "A replica's high watermark never decreases.", r.node,
			"%s-%d is committed up to %d, and was up to %d", r.Topic, r.id.Partition, now,
			was.highWatermark)
	case now > was.highWatermark && was.isr != nil && r.Leads():
		for _, other := range r.known.replicas {
			if other.Log.FlushedEndOffset() < now &&
				slices.Contains(was.isr, other.node.ID) && slices.Contains(r.ISR(), other.node.ID) &&
				c.newest.Partition(r.id) != nil && mayBeElected(c.newest.Partition(r.id), other.node.ID) {
				c.violation("I-WeakISR", "A leader commits only records that all members of its ISR have.",
					r.node,
					"%s-%d is committed up to %d, and %d has it up to %d", r.Topic, r.id.Partition, now,
					other.node.ID, other.Log.FlushedEndOffset())
			}
		}
	}
}

// checkHistory checks that a replica's committed records match those of the other replicas. It
// compares only the leader epoch of the last committed record: if that epoch matches, so do all
// earlier records.
func (c *Checker) checkHistory(r observedReplica) {
	last := r.HighWatermark() - 1
	if last < r.Log.LogStartOffset() || last >= r.known.end {
		return
	}
	got, want := r.Log.EpochAt(last), r.known.epochAt(last)
	if got != want && got >= 0 && want >= 0 {
		c.violation("I-LogMatching", sameRecords, r.node,
			"%s-%d: the record at %d has leader epoch %d but was committed with epoch %d", r.Topic,
			r.id.Partition, last, got, want)
	}
	// The newest epoch that has committed records begins at the same offset everywhere.
	newest := r.known.epochs[len(r.known.epochs)-1]
	if at := newest.start; newest.epoch >= 0 && at <= last && at > r.Log.LogStartOffset() &&
		r.Log.EpochAt(at) > newest.epoch {
		c.violation("I-EpochCache", sameEpochs, r.node, "%s-%d: it has epoch %d at %d, where %d begins",
			r.Topic, r.id.Partition, r.Log.EpochAt(at), at, newest.epoch)
	}
}

// CheckEpochs compares all of each replica's leader epoch boundaries with the committed ones, which
// is too expensive for the periodic check. Boundaries matter because followers truncate by them: if
// a replica has a wrong boundary or lacks the start of its first epoch, other replicas may keep
// divergent records. checkHistory compares only the last record, so it misses a divergent record
// before an epoch boundary.
func (c *Checker) CheckEpochs() {
	if c == nil {
		return
	}
	c.Check()
	for _, r := range c.replicas {
		if r.known.exempt {
			continue
		}
		for _, one := range r.known.epochs {
			start := r.Log.LogStartOffset()
			if one.epoch <= 0 || start > 0 && one.start <= start || one.start >= r.HighWatermark() {
				continue
			}
			if got, want := r.Log.EpochAt(one.start-1), r.known.epochAt(one.start-1); got != want &&
				got >= 0 && want >= 0 {
				c.violation("I-LogMatching", sameRecords, r.node,
					"%s-%d: the record at %d has leader epoch %d but was committed with epoch %d", r.Topic,
					r.id.Partition, one.start-1, got, want)
			}
			if got := r.Log.EpochAt(one.start); got != one.epoch {
				c.violation("I-EpochCache", sameEpochs, r.node, "%s-%d: it has epoch %d at %d, where %d begins",
					r.Topic, r.id.Partition, got, one.start, one.epoch)
			}
		}
	}
}

const (
	// Rule I-LogMatching: All replicas have the same committed records.
	sameRecords = "All replicas have the same committed records."
	// Rule I-EpochCache: All replicas agree on the start offsets of leader epochs.
	sameEpochs = "All replicas agree on the start offsets of leader epochs."
)

// Committed returns the offset after a partition's last committed record, and the partition's
// leader epoch in the newest metadata. No leader of that or a later epoch may report a lower end
// offset.
func (c *Checker) Committed(id kafka.TopicPartition) (kafka.Offset, kafka.LeaderEpoch) {
	known, p := c.committed[id], c.newest.Partition(id)
	if known == nil || p == nil {
		return 0, 0
	}
	return known.end, p.LeaderEpoch
}

// CommittedEnd returns the offset after a partition's last committed record.
func (c *Checker) CommittedEnd(id kafka.TopicPartition) kafka.Offset {
	return c.committedOf(id).end
}
