package changelog

import (
	"slices"

	"odradek/client/gateway"
)

// A store keeps a deleted key forever if compaction removes the tombstone before the store reads
// it. A broker keeps a tombstone for delete.retention.ms after the first compaction that covers it,
// which also removes the key's earlier records. A checkpoint's time precedes that compaction for
// every tombstone that the store still needs: it is when the store was last empty or up to date.
//
// So a store is in doubt only if it skips compacted offsets while its checkpoint is too old. It is
// then restored from the start. If that restore is slow enough to be in doubt too, it is repeated.
// Two restores that read the same records are both complete, because a tombstone that one of them
// lost would have taken an earlier record with it.
const (
	// unverified is the time in the stored checkpoint of a store that is in doubt.
	unverified = -1
	// repeatsMax bounds the consecutive restores of a standby or global store, whose topic may never
	// stop changing. An active task needs no bound, because nothing writes to its changelog.
	repeatsMax = 4
	// digestFactor is the 64-bit FNV prime.
	digestFactor = 1099511628211
)

// tombstones tracks whether a store has read all tombstones that it needs from one changelog.
type tombstones struct {
	// doubtEnd is 0, or the end of the skipped offsets that may have held such a tombstone.
	doubtEnd int64
	// goal advances the checkpoint's time.
	goal gateway.Goal
	// digest covers the records that a fresh restore has read, and overlap those below previous.end.
	digest, overlap uint64
	previous        finishedRestore
}

// finishedRestore identifies the records that a fresh restore read.
type finishedRestore struct {
	end    int64
	digest uint64
}

// doubt reports and records whether a batch may have skipped a tombstone that the store needs. It
// leaves half of the retention as a margin for clock skew and for the duration of a compaction.
func (r *Restorer) doubt(l *changelog, batch gateway.Batch) bool {
	if batch.GapEnd == 0 {
		return false
	}
	age := r.Gateway.Now().UnixMilli() - l.checkpoint.Time
	if max(age, -age) < r.Topics().Configs.TombstoneMillis(l.Topic)/2 {
		return false
	}
	l.tombstones.doubtEnd = batch.GapEnd
	return true
}

// advance moves the checkpoint past a batch.
func (l *changelog) advance(batch gateway.Batch) {
	t := &l.tombstones
	if l.store.fresh {
		for _, record := range batch.Records {
			t.digest = t.digest*digestFactor + uint64(record.Offset) + 1
			if record.Offset < t.previous.end {
				t.overlap = t.digest
			}
		}
	}
	l.checkpoint.Offset = batch.Next
	t.goal.Offer(batch.LastStableOffset, batch.RequestedAt, batch.Next)
	if millis, reached := t.goal.Reach(batch.Next); reached {
		l.checkpoint.Time = millis
	}
}

// verify is called after each batch. When a fresh restore reaches its target, verify resolves its
// doubts or has it repeated.
func (r *Restorer) verify(s *Store) error {
	if s.fresh && s.Remaining() == 0 {
		s.fresh = false
		for _, l := range s.logs {
			t := &l.tombstones
			if t.doubtEnd > 0 && t.doubtEnd <= t.previous.end && t.overlap == t.previous.digest {
				if err := r.resolveDoubt(l); err != nil {
					return err
				}
			}
			t.previous = finishedRestore{l.checkpoint.Offset, t.digest}
		}
		inDoubt := func(l *changelog) bool { return l.tombstones.doubtEnd > 0 }
		if slices.ContainsFunc(s.logs, inDoubt) && r.repeat(s) {
			return nil
		}
	}
	if s.repeats > 0 && !s.fresh && !s.audited && r.Lag(s) == 0 {
		s.repeats = 0
	}
	return nil
}

func (r *Restorer) resolveDoubt(l *changelog) error {
	l.tombstones.doubtEnd = 0
	return r.write(l, nil)
}

// repeat unfollows a store that is in doubt, so that Follow discards it. After repeatsMax attempts
// it returns false instead. A global store is then audited. A standby, which nothing reads, stays
// in doubt until the Follow that precedes the start of its task.
func (r *Restorer) repeat(s *Store) bool {
	switch s.repeats++; {
	case s.repeats <= repeatsMax || r.Active(s):
		r.Unfollow(s)
		return true
	case s.Spec.Global:
		r.requestAudit(s)
	case s.repeats == repeatsMax+1:
		r.Logger.Warn("compaction removes tombstones faster than a standby can be restored, so it "+
			"is restored again before its task starts; raise the topic's delete.retention.ms",
			"store", s.Spec.Name, "topic", s.logs[0].Topic)
	}
	return false
}
