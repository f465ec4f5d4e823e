package replication

import (
	"errors"
	"fmt"

	"odradek/broker/internal/storage"
	"odradek/broker/quorum"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// discard is a follower's request to discard its records from an offset on. The partition is not
// fetched until a task has made that safe (replacement.go). The next response then repeats it.
type discard struct {
	replacement
	// It applies while the replica has this leader epoch and this log end offset.
	epoch kafka.LeaderEpoch
	local extent
	safe  bool
}

// errUnverified: the partition is paused until its records may be discarded.
var errUnverified = errors.New("the replacement of the log is not verified")

// mayDiscard returns nil if the follower may discard its records from an offset on. Otherwise it
// starts the verification.
func (f *fetched) mayDiscard(from kafka.Offset) error {
	h := f.hosted
	from = max(from, h.Log.LogStartOffset())
	if d := h.currentDiscard(); from >= h.Log.LogEndOffset() || d != nil && d.safe && d.first <= from {
		return nil
	}
	d := &discard{replacement: replacement{first: from}, epoch: h.Epoch(),
		local: h.openExtent(h.committedEnd(from))}
	h.health.discard = d
	h.manager.World.Loop.Spawn("verify the leader's log", func(t *task.Task) { h.secure(t, d) })
	return errUnverified
}

// mayTruncate is mayDiscard for a log that diverges at an offset.
func (f *fetched) mayTruncate(to kafka.Offset) error {
	switch h := f.hosted; {
	case f.cannotTruncate(to):
		return f.mayDiscard(0)
	case to < h.committedEnd(to) && !h.acceptsLoss():
		return f.mayDiscard(to)
	}
	return nil
}

// committedEnd returns the end of the records that may be committed, before a truncation to an
// offset. The checkpointed high watermark says nothing about a disk that was away, and may be
// missing. After a fork of the quorum, the leader may lack committed records beyond it.
func (h *partition) committedEnd(to kafka.Offset) kafka.Offset {
	start := h.Log.LogStartOffset()
	forked := h.Epoch()-h.Log.LastLeaderEpoch() >= quorum.GenerationGap
	if !h.matched && (forked || h.Dir.Returned || max(to, h.HighWatermark()) <= start) {
		return h.Log.LogEndOffset()
	}
	return h.HighWatermark()
}

// currentDiscard returns the request that still applies, or nil.
func (h *partition) currentDiscard() *discard {
	d := h.health.discard
	if d == nil || d.epoch != h.Epoch() || d.local.end != h.Log.LogEndOffset() {
		return nil
	}
	return d
}

// secure verifies the leader's records, and copies aside those that the leader lacks.
func (h *partition) secure(t *task.Task, d *discard) {
	s := h.manager
	ended := func() bool {
		return h.Retired || s.Stopping || h.Log.Failed() != nil || h.currentDiscard() != d
	}
	d.safe = s.awaitReplacement(t, h.LogAttrs(), "see the leader's log; this replica is not "+
		"replicated until the leader is repaired or its corrupt records are deleted", ended,
		func(t *task.Task) error {
			covered := false
			err := s.withLeader(h.Partition, func(leader repairSource) (err error) {
				covered, err = d.verify(t, leader, d.local, d.local.end, ended)
				return err
			})
			if err != nil || covered || ended() || h.acceptsLoss() {
				return err
			}
			return h.copyAside(t, d.first)
		})
	if !d.safe && h.health.discard == d {
		h.health.discard = nil
	}
}

// acceptsLoss reports whether the topic prefers availability to its committed records.
func (h *partition) acceptsLoss() bool {
	return h.manager.View(h.manager.Image).TopicConfig(h.Topic).UncleanLeaderElection
}

func (h *partition) copyAside(t *task.Task, from kafka.Offset) error {
	dir, end := h.Dir, h.Log.LogEndOffset()
	if _, err := h.Log.Verify(t, end-1, 1); err != nil { // it writes buffered appends to the file
		return err
	}
	name, err := dir.CopyAside(t, h.Log, h.Topic, h.Partition, from)
	if errors.Is(err, env.ErrIO) {
		dir.Fail(err)
	}
	if err != nil {
		return fmt.Errorf("set the records aside that the leader lacks: %w", err)
	}
	h.manager.World.Trace.Sometimes("a follower sets committed records aside", true)
	h.manager.World.Log.Warn("set possibly committed records aside, which the leader lacks",
		h.LogAttrs("offset", from, "end_offset", end, "directory", dir.PathOf(name),
			"remedy", storage.StrayRemedy)...)
	return nil
}
