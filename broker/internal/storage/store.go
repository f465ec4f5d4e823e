package storage

import (
	"odradek/broker/internal/shard"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
)

// Store is a shard's share of the log directory: its journal and the home of its logs.
type Store struct {
	*shard.Context
	shards shard.Siblings[*Store]

	// Journal and Logs are nil until OpenJournal.
	Journal *journal.Journal
	Logs    *log.Home
	// Recovered is the result of recovery. All shards share it read-only, and each opens its own logs.
	Recovered *log.Recovered

	journalOptions journal.Options
	segmentsOpen   int
	// dropped are the partitions whose recovered log was deleted, by a reassignment or a repair.
	dropped map[kafka.TopicPartition]bool
}

// New returns the Store of a shard.
func New(ctx *shard.Context, options journal.Options, segmentsOpen int) *Store {
	s := &Store{Context: ctx, journalOptions: options, segmentsOpen: segmentsOpen,
		dropped: map[kafka.TopicPartition]bool{}}
	s.shards = shard.Register(ctx, s)
	return s
}

// OpenLog opens a partition's recovered log, or creates a new one.
func (s *Store) OpenLog(t *task.Task, topic string, id kafka.TopicPartition,
	settings log.Config) (*log.Log, error) {
	if s.Recovered != nil && !s.dropped[id] {
		if err := s.Recovered.WhyMissing(id); err != nil {
			return nil, err
		}
		if known, ok := s.Recovered.Find(id); ok {
			return log.Open(t, s.Logs, known, settings)
		}
	}
	return log.Create(t, s.Logs, topic, id, settings)
}

// Discard makes later calls of OpenLog ignore what startup found of a partition.
func (s *Store) Discard(id kafka.TopicPartition) { s.dropped[id] = true }

// RecoveryError returns the reason why startup could not recover a partition's log, or nil.
func (s *Store) RecoveryError(id kafka.TopicPartition) error {
	if s.Recovered == nil || s.dropped[id] {
		return nil
	}
	if known, ok := s.Recovered.Find(id); ok {
		return known.Err
	}
	return s.Recovered.WhyMissing(id)
}
