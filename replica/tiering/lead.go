package tiering

import (
	"cmp"
	"errors"
	"fmt"

	"odradek/controller"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/remote"
	"odradek/core/task"
)

// term is a leader's state for as long as no other broker leads.
type term struct {
	begun bool
	// number is Hosted.LeadershipsLost at the beginning.
	number int
	// manifest is the last one that the leader has read and checked, or committed. It is nil after any
	// failure, because the bucket may then have another.
	manifest *remote.Manifest
	// orphansAt is the time of the next scan for orphans. expired sums the segments that the manifest
	// has dropped and that are not deleted yet.
	orphansAt kafka.Instant
	expired   remote.Entry
	// rewriteTo is the offset that a pending rewrite must reach, or 0.
	rewriteTo kafka.Offset
	// freedTo is the offset up to which freeSpace has found no segment.
	freedTo kafka.Offset
	// mergeFrom is the offset below which segments are not merged, because one is unreadable.
	mergeFrom kafka.Offset
	// repeats is set for __consumer_offsets, and is valid with manifest.
	repeats *repeats
	// deleted is a log start offset of a repartition topic that the manifest has yet to follow.
	deleted mark
	// conflicted is set if the last attempt lost a CAS.
	conflicted bool
}

// isCurrent reports whether the partition is still stored and led in this term.
func (r *term) isCurrent(p *partition) bool {
	m := p.manager
	return r.begun && p.Leads() && p.LeadershipsLost == r.number && m.isStored(p.Hosted) &&
		!m.Stopping && p.Log.Failed() == nil
}

func (p *partition) endTerm() {
	p.term = term{}
	p.LimitCleaner(noLimit)
}

// lead does a leader's work, and reports whether more is due at once.
func (p *partition) lead(t *task.Task) (more bool, err error) {
	r, limits := &p.term, &p.manager.limits
	if !r.begun { // the previous leader may have left orphans
		*r = term{begun: true, number: p.LeadershipsLost, orphansAt: t.Now().Plus(limits.orphanDelay)}
	}
	if p.manager.isTiered(p.Hosted) {
		if err := p.Log.RollIfOld(p.manager.World.Clock.Wall()); err != nil {
			p.Dir.Fail(err)
		}
	}
	if r.manifest == nil {
		err = p.loadManifest(t)
	}
	if err == nil {
		more, err = p.advance(t)
		if errors.Is(err, env.ErrNoSpace) && remote.IsOutage(err) {
			err = cmp.Or(p.freeSpace(t), err)
		}
	}
	// A deposed leader's commit, or a late one of our own, causes one harmless conflict.
	conflict, repeated := errors.Is(err, env.ErrConflict), r.conflicted
	if r.conflicted = conflict; err != nil {
		r.manifest = nil
	}
	if err != nil && !isChange(err) { // compaction must not depend on the store
		r.rewriteTo = 0
		p.LimitCleaner(noLimit)
	}
	if !r.isCurrent(p) {
		return false, errChanged
	} else if conflict && !repeated {
		return true, errChanged
	}
	return more, err
}

// advance expires, uploads and deletes objects.
func (p *partition) advance(t *task.Task) (more bool, _ error) {
	expireErr := p.expire(t)
	if interrupts(expireErr) {
		return false, expireErr
	}
	more, err := p.upload(t)
	if err == nil {
		err = p.storeFirstManifest(t)
	}
	if err != nil {
		return false, err
	}
	err = p.deleteOrphans(t)
	return more && !interrupts(err), cmp.Or(err, expireErr)
}

// loadManifest reads the manifest, and checks that the log continues it.
func (p *partition) loadManifest(t *task.Task) error {
	m, err := p.readManifest(t)
	switch {
	case err != nil:
		return err
	case !p.term.isCurrent(p):
		return errChanged
	case m.ID() != p.Partition:
		return errRestoredElsewhere(m.Topic)
	case p.Log.HasOffloaded() && m.End < p.Log.LocalStartOffset():
		return p.uncovered(m)
	}
	err = p.compareAll(t, m)
	diverged := errors.Is(err, errDiverged)
	if diverged {
		p.exposure.saved = 0
	}
	if diverged && p.logWins() && p.descendsFrom(m) {
		p.term.manifest, p.term.rewriteTo = m, max(p.Log.LogEndOffset(), 1)
		return nil
	} else if err != nil {
		return err
	}
	if p.followStart(m); len(m.Entries) == 0 && m.Start > p.Log.LogStartOffset() {
		// Without records, nothing shows that the deletion was in this log's history.
		m = m.Next(m.Writer)
		m.Restart(p.Log.LogStartOffset())
	}
	p.term.manifest = m
	p.term.repeats = p.newRepeats()
	p.exposure.saved = m.End
	return nil
}

// logWins reports whether the log replaces a backup that differs from it. Otherwise the backup is
// kept for an operator, because it may be the only copy of committed records.
func (p *partition) logWins() bool {
	m := p.manager
	if m.isTiered(p.Hosted) {
		return false
	}
	view := controller.ViewOf(m.Context)
	return p.stateKind().IsBrokers() || view.TopicConfig(p.Topic).UncleanLeaderElection
}

// storeFirstManifest gives an empty partition a manifest; see remote.Topic.Manifests.
func (p *partition) storeFirstManifest(t *task.Task) error {
	if p.term.manifest.IsStored() || p.Log.LogEndOffset() > 0 || p.Remote.CopyDisabled {
		return nil
	}
	next, err := p.nextManifest(t)
	if errors.Is(err, errUnregistered) || errors.Is(err, errNotOwner) {
		return nil // no record is at risk, and the controller reports the cause
	} else if err != nil {
		return err
	}
	next.Mirror = p.isMirror()
	return p.commit(t, next)
}

func (p *partition) uncovered(m *remote.Manifest) error {
	if !m.IsStored() {
		return fmt.Errorf("%w: %s is missing, and the local log starts at offset %d", errUncovered,
			remote.ManifestKey(p.Partition), p.Log.LocalStartOffset())
	}
	return fmt.Errorf("%w: it has the offsets %d to %d, and the local log starts at %d", errUncovered,
		m.Start, m.End-1, p.Log.LocalStartOffset())
}

// nextManifest returns a copy of the leader's manifest to change and commit.
func (p *partition) nextManifest(t *task.Task) (*remote.Manifest, error) {
	if !p.term.isCurrent(p) {
		return nil, errChanged
	}
	w, err := p.writer(t, p.term.manifest, p.Epoch())
	if err != nil {
		return nil, err
	}
	return p.term.manifest.Next(w), nil
}

// commit replaces the leader's manifest.
func (p *partition) commit(t *task.Task, next *remote.Manifest) error {
	if !p.term.isCurrent(p) {
		return errChanged
	}
	if err := p.manager.bucket.Commit(t, next); err != nil {
		return err
	}
	p.manager.World.Trace.Event(CommitEvent, p.Topic, int64(p.Partition.Partition), int64(next.End))
	p.term.manifest, p.seen = next, next
	p.exposure.saved = next.End
	p.scanForOrphansIn(p.manager.limits.orphanInterval)
	return nil
}

// Trace events, with the topic, the partition and an offset. Simulations use them to time faults.
const (
	// UploadEvent is traced when a leader starts to store a segment, with its base offset.
	UploadEvent = "remote segment is uploaded"
	// CommitEvent is traced when a leader has committed a manifest, with its end offset.
	CommitEvent = "remote manifest is committed"
	// OffloadEvent is traced when a replica deletes local segments, with its local start offset.
	OffloadEvent = "local segments are offloaded"
	// AdoptEvent is traced when a leader replaces its log, with the manifest's end offset.
	AdoptEvent = "remote manifest is adopted"
)
