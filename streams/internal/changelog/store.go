package changelog

import (
	"errors"
	"fmt"
	"time"

	"odradek/client/gateway"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/store"
	"odradek/streams/internal/topics"
	"odradek/streams/state"
)

// ErrDisk is wrapped around every backend failure.
const ErrDisk gateway.PermanentError = "the state backend failed"

// Store is one partition of a task's store, or a whole global store.
type Store struct {
	*store.Store
	Spec *graph.Store

	logs      []*changelog
	global    *globalBackend // nil unless Spec.Global
	following bool
	fresh     bool // the current restore began with an empty store and has not reached its target
	audited   bool // an audit is in progress
	repeats   int  // restores that were repeated for lost tombstones since the store last caught up
}

// changelog is one partition from which a store is restored.
type changelog struct {
	gateway.TopicPartition
	store      *Store
	topicID    [16]byte
	checkpoint state.Checkpoint
	// committedEnd is the end of the task's last committed write, or 0 if that is unknown.
	committedEnd int64
	// target is the offset that the current restore must reach.
	target int64
	// logStartOffset is the highest one that Follow has seen.
	logStartOffset int64
	shortfall      shortfall
	tombstones     tombstones
	overlap        overlap
}

// Open opens the store that spec describes. For a global store, at.Partition is 0.
func Open(b state.Backend, at state.Location, spec *graph.Store, set *topics.Set) (*Store, error) {
	backend, err := b.Open(at)
	if err != nil {
		return nil, DiskError(err)
	}
	s := &Store{Spec: spec}
	partitions := set.All(spec.Changelog)
	if spec.Global {
		s.global = &globalBackend{Store: backend}
		backend = s.global
	} else {
		partitions = partitions[at.Partition:][:1]
	}
	options := store.Options{TTLMillis: spec.TTLMillis, StartMillis: spec.StartMillis}
	s.Store = store.New(backend, options)
	related := set.Continues(spec.Changelog, backend.Checkpoint().TopicID)
	for _, p := range partitions {
		l := &changelog{
			TopicPartition: p, store: s, topicID: set.IDs[p.Topic], checkpoint: backend.Checkpoint()}
		// If the files have another topic ID, they may not be in globalBackend's format, so do not read
		// per-partition checkpoints from them. Restorer.Follow discards such files.
		if spec.Global && related {
			if l.checkpoint, err = s.global.checkpointOf(p.Partition); err != nil {
				return nil, DiskError(errors.Join(err, s.Clear(), s.Close()))
			}
		}
		if set.Holds(p, l.checkpoint.TopicID, l.checkpoint.Offset) {
			l.checkpoint.TopicID = l.topicID
		}
		l.overlap.pending = l.checkpoint.Offset > 0
		s.logs = append(s.logs, l)
	}
	if spec.Global && related {
		if err := s.global.checkSpelling(spec); err != nil {
			return nil, DiskError(errors.Join(err, s.Clear(), s.Close()))
		}
	}
	return s, nil
}

// DiskError wraps a backend's error with ErrDisk. It returns nil if err is nil.
func DiskError(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%w: %w", ErrDisk, err)
}

// Following reports whether a Restorer is reading the store's changelog.
func (s *Store) Following() bool { return s.following }

// Remaining returns the number of offsets between the store and the target of its restore.
func (s *Store) Remaining() (offsets int64) {
	for _, l := range s.logs {
		offsets += max(l.target-l.checkpoint.Offset, 0)
		if l.shortfall.suspected || s.audited || l.overlap.pending {
			offsets = max(offsets, 1)
		}
	}
	return offsets
}

// Positions returns the offset that the store has reached in each of its partitions.
func (s *Store) Positions() (offsets []int64) {
	for _, l := range s.logs {
		offsets = append(offsets, l.checkpoint.Offset)
	}
	return offsets
}

// Restored reports whether the store is followed and has reached its target.
func (s *Store) Restored() bool { return s.following && s.Remaining() == 0 }

// SendChanges passes the changelog records of the uncommitted writes to send.
func (s *Store) SendChanges(send func(gateway.TopicPartition, gateway.Record)) error {
	s.Expire()
	for r := range s.Changes {
		if r.Key == nil {
			r.Key = []byte{} // a compacted topic rejects null keys
		}
		send(s.logs[0].TopicPartition,
			gateway.Record{Key: r.Key, Value: r.Value, Timestamp: max(r.Time, 0)})
	}
	return DiskError(s.Err())
}

// Apply writes the buffered writes to the backend after their transaction has committed. The
// argument ends holds the transaction's changelog end offsets.
func (s *Store) Apply(ends []gateway.Offset, now time.Time) error {
	l := s.logs[0]
	l.checkpoint = state.Checkpoint{Offset: l.end(ends), TopicID: l.topicID, Time: now.UnixMilli()}
	l.committedEnd = l.checkpoint.Offset
	return DiskError(s.Commit(l.checkpoint))
}

// Empty reports whether the store has no entries.
func (s *Store) Empty() bool {
	empty := true
	s.Range(nil, nil, func(_, _ []byte, _ int64) bool {
		empty = false
		return false
	})
	return empty
}
