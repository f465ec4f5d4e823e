package changelog

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"odradek/client/gateway"
	"odradek/streams/internal/store"
	"odradek/streams/internal/topics"
	"odradek/streams/state"
)

// Locker has the methods of sync.Locker.
type Locker interface {
	Lock()
	Unlock()
}

// Restorer applies changelogs to stores. No two of its stores may share a partition, and a global
// store must be its only one.
type Restorer struct {
	Gateway gateway.Gateway
	Reader  gateway.Reader
	Logger  *slog.Logger
	Lock    Locker // held while a store changes
	// Applied is called after records have been applied, and Cleared before a store is emptied.
	Applied func(*Store, []store.Record)
	Cleared func(*Store)
	// Application is the application ID, for error messages.
	Application string
	// Topics returns the current topics, and Active whether a store's task is active here.
	Topics func() *topics.Set
	Active func(*Store) bool
	// CheckGlobal is called before a partition of a global store is read from its log start offset.
	CheckGlobal func(p gateway.TopicPartition, logStartOffset int64) error

	suspects []*changelog // the followed changelogs that may end before their committed end
	logs     map[gateway.TopicPartition]*changelog
	records  []store.Record
	audit    *audit // nil unless one is in progress
}

// Follow starts to read a store's changelog. It first discards local state that the changelog
// cannot bring up to date. The restore target is at least the current high watermark, so the
// restore waits for open transactions to end. Follow fails with ErrRecordsMissing if the changelog
// lacks records that a task's store needs, and with the error of CheckGlobal.
func (r *Restorer) Follow(s *Store) error {
	starts, ends, err := r.boundaries(s)
	if err != nil {
		s.logs[0].shortfall.checks = 0 // a former leader may be the only reachable broker
		return err
	}
	now, reason := r.Gateway.Now(), ""
	for i, l := range s.logs {
		l.target = max(ends[i], l.committedEnd)
		if err := r.checkEnd(l, ends[i], now); err != nil {
			return err
		}
		if err := r.checkStart(l, starts[i]); err != nil {
			return err
		}
		reason = cmp.Or(reason, l.unusable(starts[i]))
	}
	for i, l := range s.logs {
		if s.Spec.Global && starts[i] > 0 && (reason != "" || l.checkpoint.Offset == 0) {
			if err := r.CheckGlobal(l.TopicPartition, starts[i]); err != nil {
				return err
			}
		}
	}
	if reason != "" {
		if err := r.Discard(s, reason); err != nil {
			return err
		}
	}
	if s.following {
		return nil
	}
	if r.logs == nil {
		r.logs = map[gateway.TopicPartition]*changelog{}
	}
	s.following, s.fresh = true, true
	for i, l := range s.logs {
		if l.checkpoint.Offset == 0 {
			l.checkpoint = state.Checkpoint{Offset: starts[i], TopicID: l.topicID, Time: now.UnixMilli()}
		} else {
			s.fresh = false
		}
		l.tombstones = tombstones{previous: l.tombstones.previous}
		r.logs[l.TopicPartition] = l
		r.Reader.Assign(l.TopicPartition, l.resumeAt(starts[i], ends[i]))
	}
	return nil
}

// boundaries returns the log start offsets and high watermarks of a store's changelogs.
func (r *Restorer) boundaries(s *Store) (starts, ends []int64, err error) {
	var partitions []gateway.TopicPartition
	for _, l := range s.logs {
		if r.Topics().IDs[l.Topic] != l.topicID {
			return nil, nil, fmt.Errorf("restore store %q from %s: %w",
				s.Spec.Name, l.Topic, gateway.ErrUnknownTopic)
		}
		partitions = append(partitions, l.TopicPartition)
	}
	if starts, err = r.Gateway.ListOffsets(gateway.LogStartOffset, partitions); err != nil {
		return nil, nil, err
	}
	ends, err = r.Gateway.ListOffsets(gateway.HighWatermark, partitions)
	return starts, ends, err
}

// unusable returns why the changelog cannot bring the local state up to date, or "".
func (l *changelog) unusable(logStartOffset int64) string {
	switch c := l.checkpoint; {
	case c.Offset == 0:
	case c.TopicID != l.topicID:
		return "it belongs to another cluster or to a deleted topic, or is ahead of a restored one"
	case l.store.global != nil && l.store.global.respelled:
		return "an earlier library version or key codec may have stored keys in another spelling"
	case c.Offset < logStartOffset || c.Offset > l.target && !l.shortfall.suspected:
		return "its checkpoint is outside the changelog"
	case l.overlap.failed:
		return "it differs from the changelog, perhaps because the cluster was restored from a backup"
	case c.Time == unverified || l.tombstones.doubtEnd > 0:
		return "compaction may have removed tombstones that it lacks; if this recurs, raise the " +
			"delete.retention.ms of " + l.Topic
	}
	return ""
}

// Unfollow stops reading a store's changelog, if it is followed.
func (r *Restorer) Unfollow(s *Store) {
	for _, l := range s.logs {
		delete(r.logs, l.TopicPartition)
		r.Reader.Unassign(l.TopicPartition)
	}
	if s.following = false; s.audited {
		r.endAudit()
	}
}

// Discard unfollows a store and deletes its contents.
func (r *Restorer) Discard(s *Store, reason string) error {
	r.Logger.Warn("discarding local state, which will be restored from its changelog",
		"store", s.Spec.Name, "partition", s.logs[0].Partition, "reason", reason)
	r.Unfollow(s)
	for _, l := range s.logs {
		l.checkpoint = state.Checkpoint{}
	}
	r.Cleared(s)
	r.Lock.Lock()
	defer r.Lock.Unlock()
	return DiskError(s.Clear())
}

// Lag returns how many offsets a followed store is behind its changelog.
func (r *Restorer) Lag(s *Store) (offsets int64) {
	for _, l := range s.logs {
		lag, _ := r.Reader.Lag(l.TopicPartition)
		offsets += max(lag, l.target-l.checkpoint.Offset)
		if l.overlap.pending {
			offsets = max(offsets, 1)
		}
	}
	return offsets
}

// Poll applies the changelog records that arrive within timeout, and reports whether any arrived.
// It unfollows a store that needs Follow's checks again, such as one whose position is out of
// range; the caller must then call Follow.
func (r *Restorer) Poll(timeout time.Duration) (progress bool, err error) {
	if len(r.logs) == 0 {
		return false, nil
	}
	if r.audit != nil {
		if err := r.pollAudit(timeout); err != nil {
			return false, err
		}
		timeout = 0
	}
	batches, err := r.Reader.Poll(timeout)
	for _, batch := range batches {
		switch l := r.logs[batch.TopicPartition]; {
		case l == nil:
		case errors.Is(batch.Err, gateway.ErrOffsetOutOfRange):
			r.Unfollow(l.store)
		case batch.Err != nil:
			return false, batch.Err
		default:
			if err := r.apply(l, batch); err != nil {
				return false, err
			}
		}
	}
	r.reviewSuspects()
	return len(batches) > 0, err
}

func (r *Restorer) apply(l *changelog, batch gateway.Batch) error {
	s := l.store
	if l.overlap.pending {
		if passed, err := r.compare(l, &batch); !passed {
			return err
		}
	}
	if r.doubt(l, batch) && !s.fresh && r.repeat(s) {
		return nil
	}
	r.records = r.records[:0]
	for _, record := range batch.Records {
		record = s.Spec.InlineIDs(record)
		if err := s.Spec.CheckRecord(record); err != nil {
			return err
		}
		if record.Key != nil {
			key := s.Spec.StoredKey(record.Key)
			r.records = append(r.records,
				store.Record{Key: key, Value: record.Value, Time: record.Timestamp})
			if s.audited && r.audit.started {
				r.audit.written[string(key)] = true
			}
		}
	}
	defer clear(r.records)
	l.advance(batch)
	if batch.LastStableOffset >= l.committedEnd {
		l.shortfall = shortfall{}
	}
	if err := r.write(l, r.records); err != nil {
		return err
	}
	r.Applied(s, r.records)
	return r.verify(s)
}

// write applies records and the changelog's checkpoint to its store.
func (r *Restorer) write(l *changelog, records []store.Record) error {
	s, checkpoint := l.store, l.checkpoint
	if l.tombstones.doubtEnd > 0 {
		checkpoint.Time = unverified
	}
	if s.global != nil {
		s.global.partition = l.Partition
	}
	r.Lock.Lock()
	defer r.Lock.Unlock()
	return DiskError(s.Restore(records, checkpoint))
}
