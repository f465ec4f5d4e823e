package replication

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/controller"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/replica"
	"odradek/replica/partitions"
	"odradek/replica/storage"
)

// A corrupt replica keeps serving and replicating everything outside its corrupt ranges, while a
// task repairs it:
//
//	a read error or the scrub -> locate the range -> a leader hands over to another ISR member
//	  -> overwrite the range with a copy from any peer or stray            (repair_patch.go)
//	  -> if none fits: read the leader's whole log, then re-replicate it   (repair_replicate.go)
//
// Neither overwriting nor re-replicating discards an intact record that the leader could not
// return.
//
// Limits:
//   - Re-replicating needs a fully intact replica that can become leader. Without one, a batch that
//     compaction has rewritten is repaired only from an equal copy. Otherwise both copies are kept.
//   - A leader whose whole log is offline is not repaired from replicas outside the ISR. That needs
//     an unclean election.
//   - A corrupt batch below the log start offset is not repaired, and its segment's indexes are
//     then not rebuilt. Lookups skip the wrong entries. If its header is garbled, the digest of its
//     span confirms only the span's first and last batch.
//   - A transaction index cannot be rebuilt while its segment has a corrupt batch. Until then,
//     read_committed fetches that need it fail, and the partition is not compacted.
//   - A corrupt base offset is undetectable within a gap left by compaction, if the segment has no
//     digests yet. Without a usable digest, a corrupt base offset or leader epoch is overwritten
//     only from a copy that is complete and equally compacted.

const (
	// The pause between attempts doubles from repairPauseMin to repairPauseMax.
	repairPauseMin, repairPauseMax = 50 * time.Millisecond, 5 * time.Second
	// patchAttempts is the number of failed overwrites after which re-replication is also tried.
	patchAttempts = 5
	// concurrentRepairsMax bounds a shard's concurrent attempts, and so their memory and connections.
	concurrentRepairsMax = 4
	// repairReminder is the interval at which unrepaired corruption is logged again.
	repairReminder = 10 * time.Minute
	// handOverPauseMax bounds the pause between two leadership hand-overs of one replica. Without a
	// pause, leadership would keep moving when all replicas are corrupt.
	handOverPauseMax = time.Hour
	// handOverRejectedPause is the pause after a controller has rejected a hand-over.
	handOverRejectedPause = time.Minute
)

// repairs is the state and the counters of a shard's repairs.
type repairs struct {
	limit task.Semaphore
	RepairCounts
}

// RepairCounts are the corruption metrics of a shard: corruptions found, replicas under repair,
// ranges patched, replicas re-replicated, fetch responses rejected, and logs that are kept until
// their replacement is verified.
type RepairCounts struct {
	Found, Pending, Patched, Replaced, Rejected, Unverified int64
}

// health is a replica's state for handling corruption in its own log or the leader's.
type health struct {
	// repair is nil unless the repair task runs.
	repair *repair
	// shortened is set while the repair task handles deleted segments; see repair_start.go.
	shortened bool
	// discard is the follower's last request to discard records, or nil.
	discard *discard
	// resigning stops a follower from fetching while it leaves the ISR to re-replicate.
	resigning   bool
	pausedEpoch kafka.LeaderEpoch
	pausedUntil kafka.Instant
}

// repair is the state of a replica's repair task.
type repair struct {
	hosted *partition
	// pause is the time until the next attempt. handedOver ends it early, because the controller may
	// soon return the leadership to a preferred leader.
	pause      time.Duration
	handedOver task.Signal
	// from and end delimit the offsets to verify after a failed read. unreadable is the error of that
	// verification, if it fails too.
	from, end  kafka.Offset
	unreadable error
	// logged are the corrupt ranges that were logged.
	logged []*log.Corruption
	replacement
	// unverified is set once this repair is counted in RepairCounts.Unverified.
	unverified bool
	// handOverEpoch is the last leader epoch in which the replica tried to hand over.
	handOverEpoch kafka.LeaderEpoch
	handOverAt    kafka.Instant
	handOverPause time.Duration
	// rejectedUntil suspends hand-overs after the controller has rejected one.
	rejectedUntil kafka.Instant
}

// corruption returns the error that makes some of this replica's records unreadable, or nil.
func (p *partition) corruption() error {
	if failed := p.Log.Failed(); errors.Is(failed, log.ErrCorrupt) {
		return failed
	}
	if p.health.shortened {
		return partitions.ErrShortened
	}
	if all := p.Log.Corruptions(); len(all) > 0 {
		return all[0]
	}
	if r := p.health.repair; r != nil {
		return r.unreadable
	}
	return nil
}

// readFailed handles a read error at an unknown offset. It has the whole log verified, unless the
// log is already known to be corrupt.
func (p *partition) readFailed(err error) {
	p.checkStart(err)
	if !errors.Is(err, env.ErrIO) && !errors.Is(err, log.ErrCorrupt) {
		return
	}
	if p.corruption() != nil {
		err = nil
	}
	p.handleVerifyResult(0, p.Log.LogEndOffset(), err)
}

// handleVerifyResult handles the result of reading a range of offsets, and starts a repair if
// needed.
func (p *partition) handleVerifyResult(from, end kafka.Offset, err error) {
	p.checkStart(err)
	failed := errors.Is(err, env.ErrIO) || storage.IsUnlocated(err)
	if p.Retired || !failed && p.corruption() == nil {
		return
	}
	if failed {
		p.manager.World.Log.Warn("cannot read a log", p.LogAttrs("error", err)...)
	}
	if !p.manager.scrubber.VerifiesReads() && !storage.IsUnlocated(err) {
		return
	}
	r := p.startRepair()
	if failed && r.from < r.end {
		r.from, r.end = min(r.from, from), max(r.end, end)
	} else if failed {
		r.from, r.end = from, end
	}
}

// startRepair returns the replica's repair, and starts its task unless that is running.
func (p *partition) startRepair() *repair {
	if p.health.repair == nil {
		p.health.repair = &repair{hosted: p, handOverEpoch: kafka.NoLeaderEpoch}
		p.manager.World.Loop.Spawn("repair a replica", p.health.repair.run)
	}
	return p.health.repair
}

// propose returns the ISR change that this replica requests, or nil.
func (p *partition) propose(m *Manager, now kafka.Instant, lag time.Duration) *replica.Proposal {
	r := p.health.repair
	if r != nil && p.corruption() != nil && now >= r.rejectedUntil &&
		(now >= r.handOverAt || p.Epoch() == r.handOverEpoch || p.Log.Failed() != nil) {
		if proposal := p.HandOver(); proposal != nil {
			if p.Epoch() != r.handOverEpoch {
				r.handOverPause = min(max(4*r.handOverPause, repairPauseMax), handOverPauseMax)
				r.pause = repairPauseMin
				r.handedOver.Broadcast()
				r.handOverEpoch, r.handOverAt = p.Epoch(), now.Plus(r.handOverPause)
				m.World.Log.Warn("handing over leadership of a corrupt replica",
					p.LogAttrs("epoch", p.Epoch())...)
			}
			return proposal
		}
	}
	return p.Propose(now, lag, func(id kafka.BrokerID, epoch kafka.BrokerEpoch) bool {
		return now >= p.joins.until && m.mayJoin(id, epoch) && !m.isOffline(p.Partition, id)
	})
}

// abandonHandOver discards a hand-over proposal (an ISR without the leader) after an Apache Kafka
// controller has rejected it. Left pending, it would block all other ISR changes. Discarding it is
// safe because it adds no member.
func (p *partition) abandonHandOver(proposal *replica.Proposal) {
	m := p.manager
	if slices.ContainsFunc(proposal.ISR,
		func(member replica.Member) bool { return member.ID == m.Node.NodeID }) {
		return
	}
	p.ProposalRejected(proposal)
	if r := p.health.repair; r != nil {
		r.rejectedUntil = m.World.Loop.Now().Plus(handOverRejectedPause)
		m.World.Log.Warn("the controller does not support handing over a corrupt replica", p.LogAttrs(
			"remedy", "if the repair fails, reassign the partition or restart this broker")...)
	}
	p.scheduleISRCheck()
}

func (r *repair) ended() bool {
	return r.hosted.Retired || r.hosted.manager.Stopping || r.hosted.manager.DiskError != nil
}

func (r *repair) run(t *task.Task) {
	h, m := r.hosted, r.hosted.manager
	m.repairs.Pending++
	r.pause = repairPauseMin
	remindAt := t.Now()
	if m.Node.Cluster != nil {
		remindAt = remindAt.Plus(repairPauseMax)
	}
	for attempt := 0; ; attempt++ {
		err := withPermit(t, &m.repairs.limit, func() error { return r.attempt(t, attempt) })
		if r.ended() || h.corruption() == nil && r.from >= r.end {
			break
		}
		// The remedy depends on the topic's configs, which the image lacks while logs are opened.
		isApplied := m.Image.TopicByID(h.Partition.Topic) != nil
		if h.corruption() != nil && err != nil && isApplied && t.Now() >= remindAt {
			remindAt = t.Now().Plus(repairReminder)
			m.World.Log.Error("cannot repair a corrupt replica", h.LogAttrs(
				"corruption", h.corruption(), "error", err, "remedy", r.remedy())...)
		}
		_ = r.handedOver.Wait(t, t.Now().Plus(r.pause), "the next attempt") // a timeout is normal
		r.pause = min(2*r.pause, repairPauseMax)
	}
	m.repairs.Pending--
	if r.unverified {
		m.repairs.Unverified--
	}
	h.health.repair = nil
}

var errNoPeer = errors.New("no other replica is available")

// attempt tries once to repair all known corruption.
func (r *repair) attempt(t *task.Task, number int) error {
	h, m := r.hosted, r.hosted.manager
	if h.health.shortened && !r.ended() {
		return r.restoreStart(t, number)
	}
	r.locate(t)
	for _, c := range h.Log.Corruptions() {
		if !slices.Contains(r.logged, c) { // a consumer's read has compared no digests
			h.verifyAround(t, c)
		}
	}
	r.logNew()
	if r.ended() || h.corruption() == nil {
		return nil
	}
	if m.Node.Cluster != nil {
		h.scheduleISRCheck()
	}
	var err error
	for _, c := range h.Log.Corruptions() {
		if failed := r.patch(t, c); failed != nil {
			err = failed
		} else { // the repaired headers let the digests expose foreign batches around them
			h.verifyAround(t, c)
		}
	}
	if m.Node.Cluster == nil {
		return cmp.Or(err, errNoPeer)
	}
	if h.Log.Failed() != nil || errors.Is(err, log.ErrDifferentCopy) ||
		number >= patchAttempts && (err != nil || r.unreadable != nil) {
		failed := r.replicateAgain(t)
		if err != nil && failed != nil {
			return fmt.Errorf("%w; re-replicate: %w", err, failed)
		}
		return cmp.Or(err, failed)
	}
	return err
}

// verifyAround compares the spans at both ends of a range with their digests.
func (p *partition) verifyAround(t *task.Task, c *log.Corruption) {
	for _, offset := range []kafka.Offset{c.Offset, c.End - 1} {
		if !p.Retired && p.Log.Failed() == nil {
			_, _ = p.Log.Verify(t, offset, 1) // the next read or scrub reports an error
		}
	}
}

// locate verifies the offsets at which a read has failed. An error that does not repeat needs no
// repair.
func (r *repair) locate(t *task.Task) {
	l := r.hosted.Log
	for ; r.from < r.end && !r.ended() && l.Failed() == nil; t.Sleep(time.Millisecond) {
		from := r.from
		next, err := l.Verify(t, from, repairStepBytes)
		switch {
		case errors.Is(err, env.ErrIO) || errors.Is(err, log.ErrCorrupt):
			if r.unreadable == nil {
				r.hosted.manager.repairs.Found++
			}
			r.unreadable = err
			return
		case err != nil:
			return
		case r.from != from: // another read has failed at an earlier offset
		case next > from:
			r.from = next
		default:
			r.from = r.end
		}
	}
	r.from, r.unreadable = r.end, nil
}

// logNew logs and counts the corrupt ranges that were found since the last call.
func (r *repair) logNew() {
	h, all := r.hosted, r.hosted.Log.Corruptions()
	for _, c := range all {
		if !slices.Contains(r.logged, c) {
			h.manager.repairs.Found++
			h.manager.World.Log.Warn("found a corrupt batch", h.LogAttrs("file", c.File,
				"position", c.Position, "offset", c.Offset, "end_offset", c.End, "error", c.Cause)...)
		}
	}
	r.logged = all
}

func (r *repair) remedy() string {
	h, text := r.hosted, "stop the node and restore the directory from a backup"
	if h.manager.store.IsLost(h.Partition) {
		return "keep this directory, which may be the only copy, and follow the advice in the error"
	}
	if len(h.Log.Corruptions()) > 0 {
		text = fmt.Sprintf("copy a backup of the directory to %s.backup-stray", h.Dir.PathOf(h.Log.Dir()))
	}
	if h.Log.Failed() != nil &&
		controller.UploadsOf(h.manager.Context, h.manager.Image).Includes(h.Topic) {
		text += fmt.Sprintf("; or recover the uploaded records with `odradek remote restore %s`", h.Topic)
	} else if h.Log.Failed() != nil && !h.hasOtherInISR() {
		text += "; or continue without its records: " + h.manager.store.RecoverCommand()
	}
	if h.ReplicaCount > 1 {
		text = "start a broker that has an intact replica, or " + text
	}
	if all := h.Log.Corruptions(); len(all) > 0 && !h.CompactOnly {
		text += fmt.Sprintf("; or discard all records up to the corruption: `odradek delete-records "+
			"%s --partition %d --before %d`", h.Topic, h.Partition.Partition, all[0].End)
	} else if len(all) > 0 {
		text += fmt.Sprintf("; consumers can continue at offset %d", all[0].End)
	}
	return text
}

// hasOtherInISR reports whether the ISR has another broker, even one that is down or offline.
func (p *partition) hasOtherInISR() bool {
	isOther := func(id kafka.BrokerID) bool { return id != p.manager.Node.NodeID }
	metadata := p.Metadata()
	return metadata != nil && slices.ContainsFunc(metadata.ISR, isOther)
}

// RepairCounts returns the corruption metrics.
func (m *Manager) RepairCounts() RepairCounts { return m.repairs.RepairCounts }

// ReportReadError starts a repair if err, from a read of p at an unknown offset, shows corruption.
func (m *Manager) ReportReadError(p *partitions.Hosted, err error) { m.stateOf(p).readFailed(err) }

// ReportVerified records the result of verifying a range of p, and starts a repair if needed.
func (m *Manager) ReportVerified(p *partitions.Hosted, from, end kafka.Offset, err error) {
	m.stateOf(p).handleVerifyResult(from, end, err)
}

// ReadChecked reads for a consumer; see log.Log.ReadChecked. It starts a repair if needed.
func (m *Manager) ReadChecked(t *task.Task, h *partitions.Hosted, offset, upTo kafka.Offset,
	bytesMax int, atLeastOne bool, buffer func(length int64) []byte) (log.Range, []byte, error) {
	for m.mayVerify(h) {
		records, checked, err := h.Log.ReadChecked(t, offset, upTo, bytesMax, atLeastOne, buffer)
		if !errors.Is(err, log.ErrInterrupted) {
			m.ReportVerified(h, offset, offset+1, nil) // the caller reports an error
			return records, checked, err
		}
		t.Sleep(time.Millisecond)
	}
	records, err := h.Log.ReadCold(t, offset, upTo, bytesMax, atLeastOne)
	return records, nil, err
}

// ReadVerified reads for a sequential reader that stores what it reads, such as a follower. It is
// like log.Log.ReadCold, but calls log.Log.Verify first, and stops before batches that are corrupt
// or may be those of another log.
func (m *Manager) ReadVerified(t *task.Task, h *partitions.Hosted, offset, upTo kafka.Offset,
	bytesMax int, atLeastOne bool) (log.Range, error) {
	if err := m.verifyRead(t, h, offset, bytesMax); err != nil {
		return log.Range{}, err
	}
	for _, c := range h.Log.Corruptions() {
		if offset < c.SuspectFrom {
			upTo = min(upTo, c.SuspectFrom)
		} else if offset < c.End {
			return log.Range{}, c
		}
	}
	return h.Log.ReadCold(t, offset, upTo, bytesMax, atLeastOne)
}

// ReadForRepair is like ReadVerified, but stops only before corrupt batches, because the peer has
// its own digests. Two replicas with corruption in the same span can thus repair each other.
func (m *Manager) ReadForRepair(t *task.Task, h *partitions.Hosted, offset, upTo kafka.Offset,
	bytesMax int, atLeastOne bool) (log.Range, error) {
	if err := m.verifyRead(t, h, offset, bytesMax); err != nil {
		return log.Range{}, err
	}
	return h.Log.ReadCold(t, offset, upTo, bytesMax, atLeastOne)
}

// verifyRead verifies the records of a read, and starts a repair if needed.
func (m *Manager) verifyRead(t *task.Task, h *partitions.Hosted, offset kafka.Offset,
	bytesMax int) error {
	for m.mayVerify(h) {
		end, err := h.Log.Verify(t, offset, bytesMax)
		if !errors.Is(err, log.ErrInterrupted) {
			m.ReportVerified(h, offset, offset+1, err)
			h.Log.NoteVerifiedRead(offset, end, t.Now()) // end is offset after an error
			return err
		}
		t.Sleep(time.Millisecond)
	}
	return nil
}

func (m *Manager) mayVerify(h *partitions.Hosted) bool {
	return m.scrubber.VerifiesReads() && h.Log.Failed() == nil && !h.Truncating
}
