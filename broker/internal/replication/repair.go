package replication

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/broker/internal/partitions"
	"odradek/broker/internal/storage"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
	"odradek/replica"
)

// A corrupt replica keeps serving and replicating everything outside its corrupt ranges, while a
// task repairs it:
//
//	a read error or the scrub -> locate the range -> a leader hands over to another ISR member
//	  -> overwrite the range with a copy from any peer or stray            (repair_patch.go)
//	  -> if none fits: read the leader's whole log, then re-replicate it   (repair_replicate.go)
//
// Neither step discards an intact record that the leader could not return.

const (
	// The pause between attempts doubles from repairPauseMin to repairPauseMax.
	repairPauseMin, repairPauseMax = 50 * time.Millisecond, 5 * time.Second
	// patchAttempts is how often an overwrite is tried before re-replication is tried too.
	patchAttempts = 5
	// concurrentRepairsMax bounds a shard's concurrent attempts, and so their memory and connections.
	concurrentRepairsMax = 4
	// repairReminder is the interval at which corruption that remains is logged again.
	repairReminder = 10 * time.Minute
	// handOverPauseMax bounds the pause between two hand-overs of one replica. Without a pause,
	// leadership would circulate when all replicas are corrupt.
	handOverPauseMax = time.Hour
	// handOverRejectedPause is the pause after a controller has rejected a hand-over.
	handOverRejectedPause = time.Minute
)

// repairs is the state and the counters of a shard's repairs.
type repairs struct {
	slots
	RepairCounts
}

// RepairCounts are the corruption metrics of a shard: corruptions found, replicas under repair,
// ranges patched, replicas re-replicated, fetch responses rejected, and logs that are kept until
// their replacement is verified.
type RepairCounts struct {
	Found, Pending, Patched, Replaced, Rejected, Unverified int64
}

// health is what a replica knows about corruption, its own and its leader's.
type health struct {
	// repair is nil unless the repair task runs.
	repair *repair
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
	// pause is the time until the next attempt.
	pause time.Duration
	// from and end are the offsets to verify because a read failed. unreadable is the error if that
	// fails too.
	from, end  kafka.Offset
	unreadable error
	// logged are the corrupt ranges that were logged.
	logged []*log.Corruption
	replacement
	// unverified is set once the replica counts as waiting for a verified replacement.
	unverified bool
	// handOverEpoch is the last leader epoch in which the replica tried to hand over.
	handOverEpoch kafka.LeaderEpoch
	handOverAt    kafka.Instant
	handOverPause time.Duration
	// rejectedUntil suspends hand-overs after the controller has rejected one.
	rejectedUntil kafka.Instant
}

// corruption returns why some of this replica's records cannot be read, or nil.
func (h *partition) corruption() error {
	if failed := h.Log.Failed(); errors.Is(failed, log.ErrCorrupt) {
		return failed
	}
	if all := h.Log.Corruptions(); len(all) > 0 {
		return all[0]
	}
	if r := h.health.repair; r != nil {
		return r.unreadable
	}
	return nil
}

// readFailed handles a read error at an unknown offset: the whole log is verified, unless it is
// already known to be corrupt.
func (h *partition) readFailed(err error) {
	if !errors.Is(err, env.ErrIO) && !errors.Is(err, log.ErrCorrupt) {
		return
	}
	if h.corruption() != nil {
		err = nil
	}
	h.verified(0, h.Log.LogEndOffset(), err)
}

// verified handles the result of reading a range of offsets, and starts a repair if one is needed.
func (h *partition) verified(from, end kafka.Offset, err error) {
	failed := errors.Is(err, env.ErrIO) || storage.IsUnlocated(err)
	if h.Retired || !failed && h.corruption() == nil {
		return
	}
	if failed {
		h.manager.World.Log.Warn("cannot read a log", h.LogAttrs("error", err)...)
	}
	if !h.manager.scrubber.VerifiesReads() && !storage.IsUnlocated(err) {
		return
	}
	r := h.health.repair
	if r == nil {
		r = &repair{hosted: h, handOverEpoch: kafka.NoLeaderEpoch}
		h.health.repair = r
		h.manager.World.Loop.Spawn("repair a replica", r.run)
	}
	if failed && r.from < r.end {
		r.from, r.end = min(r.from, from), max(r.end, end)
	} else if failed {
		r.from, r.end = from, end
	}
}

// propose returns the ISR change that this replica requests, or nil.
func (h *partition) propose(s *Manager, now kafka.Instant, lag time.Duration) *replica.Proposal {
	r := h.health.repair
	if r != nil && h.corruption() != nil && now >= r.rejectedUntil &&
		(now >= r.handOverAt || h.Epoch() == r.handOverEpoch || h.Log.Failed() != nil) {
		if p := h.HandOver(); p != nil {
			if h.Epoch() != r.handOverEpoch {
				r.handOverPause = min(max(4*r.handOverPause, repairPauseMax), handOverPauseMax)
				r.pause = repairPauseMin
				r.handOverEpoch, r.handOverAt = h.Epoch(), now.Plus(r.handOverPause)
				s.World.Log.Warn("handing over leadership of a corrupt replica",
					h.LogAttrs("epoch", h.Epoch())...)
			}
			return p
		}
	}
	return h.Propose(now, lag, s.mayJoin)
}

// abandonHandOver discards a proposal without the leader, which Apache Kafka rejects. While it is
// pending, the ISR cannot change. It adds no member, so discarding it is always safe.
func (h *partition) abandonHandOver(p *replica.Proposal) {
	s := h.manager
	if slices.ContainsFunc(p.ISR, func(m replica.Member) bool { return m.ID == s.Node.NodeID }) {
		return
	}
	h.Refused(p)
	if r := h.health.repair; r != nil {
		r.rejectedUntil = s.World.Loop.Now().Plus(handOverRejectedPause)
		s.World.Log.Warn("the controller does not support handing over a corrupt replica", h.LogAttrs(
			"remedy", "if the repair fails, reassign the partition or restart this broker")...)
	}
	h.scheduleISRCheck()
}

func (r *repair) ended() bool {
	return r.hosted.Retired || r.hosted.manager.Stopping || r.hosted.manager.DiskError != nil
}

func (r *repair) run(t *task.Task) {
	h, s := r.hosted, r.hosted.manager
	s.repairs.Pending++
	r.pause = repairPauseMin
	remindAt := t.Now()
	if s.Node.Cluster != nil {
		remindAt = remindAt.Plus(repairPauseMax)
	}
	for attempt := 0; ; attempt++ {
		err := s.repairs.run(t, func() error { return r.attempt(t, attempt) })
		if r.ended() || h.corruption() == nil && r.from >= r.end {
			break
		}
		if h.corruption() != nil && err != nil && t.Now() >= remindAt {
			remindAt = t.Now().Plus(repairReminder)
			s.World.Log.Error("cannot repair a corrupt replica", h.LogAttrs(
				"corruption", h.corruption(), "error", err, "remedy", r.remedy())...)
		}
		t.Sleep(r.pause)
		r.pause = min(2*r.pause, repairPauseMax)
	}
	s.repairs.Pending--
	if r.unverified {
		s.repairs.Unverified--
	}
	h.health.repair = nil
}

var errNoPeer = errors.New("no other replica is available")

// attempt tries once to repair everything that is known to be wrong.
func (r *repair) attempt(t *task.Task, number int) error {
	h, s := r.hosted, r.hosted.manager
	r.locate(t)
	r.logNew()
	if r.ended() || h.corruption() == nil {
		return nil
	}
	if s.Node.Cluster != nil {
		h.scheduleISRCheck()
	}
	var err error
	for _, c := range h.Log.Corruptions() {
		if failed := r.patch(t, c); failed != nil {
			err = failed
		}
	}
	if s.Node.Cluster == nil {
		return errNoPeer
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
	if h.ReplicaCount > 1 {
		text = "start a broker that has an intact replica, or " + text
	}
	if all := h.Log.Corruptions(); len(all) > 0 && !h.CompactOnly {
		text += fmt.Sprintf("; or discard all records up to the corruption: odradek delete-records "+
			"%s --partition %d --before %d", h.Topic, h.Partition.Partition, all[0].End)
	} else if len(all) > 0 {
		text += fmt.Sprintf("; consumers can continue at offset %d", all[0].End)
	}
	return text
}

// RepairCounts returns the corruption metrics.
func (s *Manager) RepairCounts() RepairCounts { return s.repairs.RepairCounts }

// ReportReadError starts a repair if err, from a read of p at an unknown offset, shows corruption.
func (s *Manager) ReportReadError(p *partitions.Hosted, err error) { s.of(p).readFailed(err) }

// ReportVerified records the result of verifying a range of p, and starts a repair if needed.
func (s *Manager) ReportVerified(p *partitions.Hosted, from, end kafka.Offset, err error) {
	s.of(p).verified(from, end, err)
}

// ReadVerified is ReadCold after verification: the range ends before the first corrupt batch.
func (s *Manager) ReadVerified(t *task.Task, h *partitions.Hosted, offset, upTo kafka.Offset,
	bytesMax int, atLeastOne bool) (log.Range, error) {
	for s.scrubber.VerifiesReads() && h.Log.Failed() == nil && !h.Truncating {
		end, err := h.Log.Verify(t, offset, bytesMax)
		if errors.Is(err, log.ErrInterrupted) {
			t.Sleep(time.Millisecond)
			continue
		}
		if s.ReportVerified(h, offset, offset+1, err); err != nil {
			return log.Range{}, err
		}
		h.Log.NoteVerifiedRead(offset, end, t.Now())
		break
	}
	return h.Log.ReadCold(t, offset, upTo, bytesMax, atLeastOne)
}
