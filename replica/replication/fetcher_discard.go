package replication

import (
	"errors"
	"fmt"

	"odradek/controller"
	"odradek/controller/quorum"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/replica/storage"
)

// discard is a follower's pending decision to discard its records from an offset onwards. Fetching
// pauses until a task has verified the leader's log (replacement.go) and set safe. The follower
// then fetches again, reaches the same decision, and this time discards the records.
type discard struct {
	replacement
	// The discard is valid only while the replica has this leader epoch and log end offset.
	epoch kafka.LeaderEpoch
	local extent
	safe  bool
}

// errUnverified means that the partition is paused until its records may be discarded.
var errUnverified = errors.New("the replacement of the log is not verified")

// mayDiscard returns nil if the follower may discard its records from an offset on. Otherwise it
// starts the verification.
func (f *fetched) mayDiscard(from kafka.Offset) error {
	h := f.hosted
	from = max(from, h.Log.LocalStartOffset())
	if d := h.currentDiscard(); from >= h.Log.LogEndOffset() || d != nil && d.safe && d.first <= from {
		return nil
	}
	d := &discard{replacement: replacement{first: from}, epoch: h.Epoch(),
		local: h.openExtent(h.committedEnd(from))}
	h.health.discard = d
	h.manager.World.Loop.Spawn("verify the leader's log",
		func(t *task.Task) { h.prepareDiscard(t, d) })
	return errUnverified
}

// mayTruncate returns nil if the follower may truncate its log to an offset. If that would discard
// committed records, it defers to mayDiscard.
func (f *fetched) mayTruncate(to kafka.Offset) error {
	switch h := f.hosted; {
	case f.cannotTruncate(to):
		return f.mayDiscard(0)
	case to < h.committedEnd(to) && !h.acceptsLoss():
		return f.mayDiscard(to)
	}
	return nil
}

// committedEnd returns the end of the records that may be committed, for a log that is about to be
// truncated to an offset. This is normally the high watermark. It is the log end offset if the high
// watermark cannot be trusted. That is the case if no leader has checked the log for divergence
// yet, and in addition the high watermark checkpoint is missing, the disk was temporarily absent,
// or the metadata quorum has forked (--lost-voters).
func (p *partition) committedEnd(to kafka.Offset) kafka.Offset {
	start := p.Log.LocalStartOffset()
	forked := p.Epoch()-p.Log.LastLeaderEpoch() >= quorum.GenerationGap
	if !p.matched && (forked || p.Dir.Returned || max(to, p.HighWatermark()) <= start) {
		return p.Log.LogEndOffset()
	}
	return p.HighWatermark()
}

// currentDiscard returns the pending discard if it is still valid, or nil.
func (p *partition) currentDiscard() *discard {
	d := p.health.discard
	if d == nil || d.epoch != p.Epoch() || d.local.end != p.Log.LogEndOffset() {
		return nil
	}
	return d
}

// prepareDiscard verifies the leader's records, and saves a copy of the local records that the
// leader lacks.
func (p *partition) prepareDiscard(t *task.Task, d *discard) {
	m := p.manager
	ended := func() bool {
		return p.Retired || m.Stopping || p.Log.Failed() != nil || p.currentDiscard() != d
	}
	d.safe = m.awaitReplacement(t, &m.verifications, p.LogAttrs(), "see the leader's log; this "+
		"replica is not replicated until the leader is repaired or its corrupt records are deleted",
		ended, func(t *task.Task) error {
			covered := false
			err := m.withLeader(p.Partition, func(leader repairSource) (err error) {
				covered, err = d.verify(t, leader, d.local, d.local.end, ended)
				return err
			})
			if err != nil || covered || ended() || p.acceptsLoss() {
				return err
			}
			return p.copyAside(t, d.first)
		})
	if !d.safe && p.health.discard == d {
		p.health.discard = nil
	}
}

// acceptsLoss reports whether the topic prefers availability to its committed records.
func (p *partition) acceptsLoss() bool {
	return controller.ViewOf(p.manager.Context).TopicConfig(p.Topic).UncleanLeaderElection
}

func (p *partition) copyAside(t *task.Task, from kafka.Offset) error {
	dir, end := p.Dir, p.Log.LogEndOffset()
	if _, err := p.Log.Verify(t, end-1, 1); err != nil {
		return err
	}
	name, err := dir.CopyLogAside(t, p.Log, p.Topic, p.Partition, from)
	if errors.Is(err, env.ErrIO) {
		dir.Fail(err)
	}
	if err != nil {
		return fmt.Errorf("set the records aside that the leader lacks: %w", err)
	}
	p.manager.World.Trace.Sometimes("a follower sets committed records aside", true)
	p.manager.World.Log.Warn("set possibly committed records aside, which the leader lacks",
		p.LogAttrs("offset", from, "end_offset", end, "directory", dir.PathOf(name),
			"remedy", storage.StrayRemedy)...)
	return nil
}
