package replication

import (
	"errors"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/replica/storage"
)

// truncate truncates the log to the end offset of the diverging epoch. It uses the lower of the
// leader's and the local end offset of that epoch. Source: KIP-101, KIP-279.
func (f *fetched) truncate(t *task.Task) error {
	h := f.hosted
	leaderEpoch := kafka.LeaderEpoch(f.response.DivergingEpoch.Epoch)
	to := min(kafka.Offset(f.response.DivergingEpoch.EndOffset), h.Log.LogEndOffset())
	if _, end := h.Log.EndOffsetForEpoch(leaderEpoch); end != kafka.NoOffset {
		to = min(to, end)
	}
	if err := f.mayTruncate(to); err != nil {
		return err
	}
	report := h.manager.World.Log.Info // any change of leader can leave uncommitted records behind
	if to < h.committedEnd(to) {
		report = h.manager.World.Log.Warn
	}
	report("truncating records that the leader does not have", "topic", h.Topic,
		"partition", h.Partition.Partition, "leader", h.Leader(),
		"from", h.Log.LogEndOffset(), "to", to,
		"note", "none was acknowledged with acks=all, unless the leader election was unclean")
	if to < h.Log.LocalStartOffset() && (h.Remote.Enabled || h.Log.HasOffloaded()) {
		return f.resetLog(t, 0, 0) // starting at to would drop the remote records from the log
	}
	if to < h.Log.LogStartOffset() {
		return f.resetLog(t, to, to) // the logs diverge below the local log start offset
	}
	if f.cannotTruncate(to) {
		return f.replicateAgain(t, "it diverges from the leader's log within compacted offsets")
	}
	return h.runTruncation(t, func(t *task.Task) error { return h.truncateTo(t, to) })
}

// runTruncation calls truncate while role changes are blocked. If the directory is unresponsive,
// truncate continues in the background, and runTruncation returns storage.ErrBlocked.
func (p *partition) runTruncation(t *task.Task, truncate func(t *task.Task) error) error {
	var err error
	end := p.BeginTruncation()
	if !p.manager.store.Attempt(t, storage.Step{Name: "truncate a log", Dirs: []*storage.Dir{p.Dir},
		Work: func(t *task.Task) {
			defer end()
			err = truncate(t)
		},
		Late: func(*task.Task) {
			if err != nil && !errors.Is(err, errLeaderBusy) {
				p.manager.applyFailed(p, err)
			}
		}}) {
		return storage.ErrBlocked
	}
	return err
}

func (p *partition) truncateTo(t *task.Task, to kafka.Offset) error {
	// Verify the log at the truncation point first: a corrupt base offset there would make Truncate
	// remove too many records.
	_, err := p.Log.Verify(t, to, 1)
	p.handleVerifyResult(to, to+1, err)
	if err := p.Log.Truncate(t, to); err != nil {
		return err
	}
	p.LogTruncated()
	p.health.discard = nil
	if p.Variant.Get().MatchOnce {
		p.uncheckedBelow = p.Epoch() + 1
	}
	p.manager.World.Trace.Event(TruncationEvent, p.Topic, int64(p.Partition.Partition), int64(to))
	return nil
}
