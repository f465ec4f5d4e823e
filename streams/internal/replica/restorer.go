package replica

import (
	"errors"
	"log/slog"
	"time"

	"odradek/internal/gateway"
	"odradek/streams/internal/assign"
	"odradek/streams/internal/store"
	"odradek/streams/internal/topics"
	"odradek/streams/state"
)

// checkpointAgeMax is the maximum age of a checkpoint from which a lagging store may catch up. It
// leaves half of the tombstone retention as a margin for the restore and for clock skew.
const checkpointAgeMax = topics.TombstoneRetention / 2

// Locker has the methods of sync.Locker.
type Locker interface {
	Lock()
	Unlock()
}

// Restorer applies changelogs to stores. No two of its stores may share a partition.
type Restorer struct {
	Gateway gateway.Gateway
	Reader  gateway.Reader
	Logger  *slog.Logger
	Lock    Locker // held while a store changes
	// Applied is called after records have been applied, and Cleared before a store is emptied.
	Applied func(*Store, []store.Record)
	Cleared func(*Store)

	logs    map[gateway.TopicPartition]*changelog
	records []store.Record
}

// Follow starts to read a store's changelog. It first discards local state that the changelog
// cannot bring up to date. The restore target is at least the current high watermark, so the
// restore waits for open transactions to end.
func (r *Restorer) Follow(s *Store) error {
	var partitions []gateway.TopicPartition
	for _, l := range s.logs {
		partitions = append(partitions, l.TopicPartition)
	}
	starts, err := r.Gateway.ListOffsets(gateway.LogStartOffset, partitions)
	if err != nil {
		return err
	}
	ends, err := r.Gateway.ListOffsets(gateway.HighWatermark, partitions)
	if err != nil {
		return err
	}
	now := r.Gateway.Now()
	for i, l := range s.logs {
		l.target = max(ends[i], l.committedEnd)
		if reason := l.unusable(starts[i], now); reason != "" {
			if err := r.Discard(s, reason); err != nil {
				return err
			}
		}
	}
	if r.logs == nil {
		r.logs = map[gateway.TopicPartition]*changelog{}
	}
	for i, l := range s.logs {
		if l.checkpoint.Offset == 0 {
			l.checkpoint = state.Checkpoint{Offset: starts[i], TopicID: l.topicID, Time: now.UnixMilli()}
		}
		if !s.following {
			r.logs[l.TopicPartition] = l
			r.Reader.Assign(l.TopicPartition, l.checkpoint.Offset)
		}
	}
	s.following = true
	return nil
}

// unusable returns why the changelog cannot bring the local state up to date, or "".
func (l *changelog) unusable(logStartOffset int64, now time.Time) string {
	c := l.checkpoint
	switch {
	case c.Offset == 0:
	case c.TopicID != l.topicID:
		return "it belongs to another cluster or to a deleted topic"
	case c.Offset < logStartOffset || c.Offset > l.target:
		return "its checkpoint is outside the changelog"
	case c.Offset == l.target || c.Offset == l.committedEnd && c.Offset+1 == l.target:
		// The store lacks at most a transaction marker, so it is usable however old its checkpoint is.
	case now.Sub(time.UnixMilli(c.Time)) > checkpointAgeMax:
		return "compaction may have removed tombstones that it lacks"
	}
	return ""
}

// Unfollow stops reading a store's changelog, if it is followed.
func (r *Restorer) Unfollow(s *Store) {
	for _, l := range s.logs {
		delete(r.logs, l.TopicPartition)
		r.Reader.Unassign(l.TopicPartition)
	}
	s.following = false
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
	}
	return offsets
}

// Poll applies the changelog records that arrive within timeout, and reports whether any arrived.
// It unfollows a store whose position is out of range; the caller must then call Follow again.
func (r *Restorer) Poll(timeout time.Duration) (progress bool, err error) {
	if len(r.logs) == 0 {
		return false, nil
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
	return len(batches) > 0, err
}

func (r *Restorer) apply(l *changelog, batch gateway.Batch) error {
	s := l.store
	r.records = r.records[:0]
	for _, record := range batch.Records {
		if record.Key != nil {
			r.records = append(r.records,
				store.Record{Key: record.Key, Value: record.Value, Time: record.Timestamp})
		}
	}
	defer clear(r.records)
	l.checkpoint.Offset = batch.Next
	if lag, _ := r.Reader.Lag(l.TopicPartition); batch.Next >= l.target && lag <= assign.LagMax {
		l.checkpoint.Time = r.Gateway.Now().UnixMilli()
	}
	if s.global != nil {
		s.global.partition = l.Partition
	}
	r.Lock.Lock()
	err := s.Restore(r.records, l.checkpoint)
	r.Lock.Unlock()
	if err == nil {
		r.Applied(s, r.records)
	}
	return DiskError(err)
}
