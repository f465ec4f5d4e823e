package replication

import (
	"errors"
	"time"

	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/shard"
	"odradek/core/task"
)

// A follower whose next records are only in remote storage gets OFFSET_MOVED_TO_TIERED_STORAGE. It
// discards its log, and restarts it after some remote segment, with the leader epochs and the
// producer state from there. Source: KIP-405, KIP-1023.

// bootstrapPause is the pause after a failure to read the remote state.
const bootstrapPause = time.Second

// bootstrap is a follower's state while it reads from the store, which the fetcher never waits for.
type bootstrap struct {
	loading bool
	// prefix is the result, which is valid in one leader epoch, or nil.
	prefix *log.RemotePrefix
	epoch  kafka.LeaderEpoch
}

// continueAfterRemote restarts the log after the remote records, once they are known.
func (f *fetched) continueAfterRemote(t *task.Task) error {
	h, b := f.hosted, &f.hosted.bootstrap
	if !h.Remote.Enabled {
		h.pauseFetching()
		return errUnverified // this broker or the leader has yet to apply a config change
	}
	if err := f.mayDiscard(0); err != nil {
		return err
	}
	prefix := b.prefix
	if b.prefix = nil; prefix == nil || b.epoch != h.Epoch() || prefix.End <= h.Log.LogEndOffset() {
		b.loading, b.epoch = true, h.Epoch()
		h.manager.World.Loop.Spawn("read the remote state of a log", h.loadPrefix)
		return errUnverified
	}
	h.manager.World.Log.Info("continuing the log after the records in remote storage",
		h.LogAttrs("offset", prefix.End)...)
	h.manager.World.Trace.Sometimes("a follower with records continues after the remote ones",
		h.Log.LogEndOffset() > h.Log.LocalStartOffset())
	h.leaderStart, h.health.discard = 0, nil
	h.ResetHighWatermark()
	f.requested.invalidate()
	return h.runTruncation(t, func(t *task.Task) error {
		err := h.Log.ContinueAt(t, *prefix)
		if h.LogTruncated(); shard.IsFullDisk(err) {
			return errLeaderBusy // retry when space is free
		}
		return err
	})
}

var errOtherHistory = errors.New("the leader's log differs from the records in remote storage")

// loadPrefix sets the result of a bootstrap, or pauses before the next attempt.
func (p *partition) loadPrefix(t *task.Task) {
	m := p.manager
	var prefix log.RemotePrefix
	err := withPermit(t, &m.bootstraps, func() error {
		if p.Retired || m.Stopping || p.Epoch() != p.bootstrap.epoch {
			return errEnded
		}
		return m.withLeader(p.Partition, func(leader repairSource) (err error) {
			prefix, err = p.findPrefix(t, leader)
			return err
		})
	})
	if errors.Is(err, errOtherHistory) {
		m.World.Log.Error("cannot replicate a tiered partition", p.LogAttrs("error", err,
			"remedy", "see the leader's log")...)
	}
	if err == nil {
		p.bootstrap.prefix = &prefix
	} else {
		t.Sleep(bootstrapPause)
	}
	p.bootstrap.loading = false
}

// findPrefix finds remote records that the leader's local log continues. If the bucket's latest
// records are of another history, it takes only those that the leader no longer has.
func (p *partition) findPrefix(t *task.Task, leader repairSource) (log.RemotePrefix, error) {
	m := p.manager
	from, err := leader.logStart(t)
	if err != nil {
		return log.RemotePrefix{}, err
	}
	for latest := m.Node.Remote.FollowerStartsAtLastTiered; ; latest = false {
		prefix, err := m.tiering.Prefix(t, p.Hosted, from, latest)
		if err == nil {
			err = leader.continues(t, &prefix)
		}
		if !latest || !errors.Is(err, errOtherHistory) {
			return prefix, err
		}
	}
}

// continues returns errOtherHistory unless the leader's log has the last record of a prefix.
func (s repairSource) continues(t *task.Task, prefix *log.RemotePrefix) error {
	last := kafka.NoLeaderEpoch
	for _, e := range prefix.Epochs {
		if e.Start < prefix.End {
			last = e.Epoch
		}
	}
	if last == kafka.NoLeaderEpoch {
		return nil
	}
	epoch, end, err := s.epochEnd(t, last)
	if err == nil && (epoch != last || end < prefix.End) {
		return errOtherHistory
	}
	return err
}
