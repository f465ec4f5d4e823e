package shardtest

import (
	"errors"
	"testing"

	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/metadata/image"
	"odradek/core/metadata/record"
	"odradek/core/shard"
	"odradek/core/task"
	"odradek/replica/storage"
)

// Shard is the only shard of a node with default settings, an in-memory disk and no network.
type Shard struct {
	*shard.Context
	// Halted is the reason for which the node halted, and Notice the last notice for the operator.
	Halted, Notice error

	t testing.TB
}

// New returns a shard that has no metadata.
func New(t testing.TB) *Shard {
	t.Helper()
	s, fake := &Shard{t: t}, &world{Loop: task.NewLoop(1)}
	w := &env.World{Loop: fake.Loop, Clock: fake, Random: fake, Shards: fake, Trace: fake,
		Disk: disktest.New(), OnWorker: func(_ *task.Task, work func()) { work() },
		Halt: func(reason error) { s.Halted = reason }}
	static, _, err := config.Load(config.Sources{})
	if err == nil {
		s.Context, err = shard.NewContext(w, static, func(notice error) { s.Notice = notice })
	}
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// Apply adds records to the shard's image and returns the changes.
func (s *Shard) Apply(records ...record.Record) image.Changes {
	s.t.Helper()
	delta := s.Image.Begin()
	for _, r := range records {
		if err := delta.Apply(r); err != nil {
			s.t.Fatal(err)
		}
	}
	next, changes, err := delta.Finish(image.Provenance{})
	if err != nil {
		s.t.Fatal(err)
	}
	s.Image = next
	return changes
}

// Run runs fn in a task. The test fails if fn returns an error or never finishes.
func (s *Shard) Run(fn func(*task.Task) error) {
	s.t.Helper()
	loop, err := s.World.Loop, errors.New("the task did not finish")
	loop.Spawn("test", func(t *task.Task) { err = fn(t) })
	for loop.Turn(loop.Now() + 1000) {
	}
	if err != nil {
		s.t.Fatal(err)
	}
}

// OpenStore initializes the empty log directory and opens its journal.
func (s *Shard) OpenStore() *storage.Store {
	s.t.Helper()
	store := storage.New(s.Context, journal.Options{FileBytes: 1 << 20}, 0)
	s.Run(func(t *task.Task) error {
		if err := store.Recover(t); err != nil {
			return err
		}
		runs, err := store.BeginRuns(t)
		if err == nil {
			err = store.OpenJournals(t, runs)
		}
		return err
	})
	return store
}

// world is the clock, random source, mailbox and trace of a Shard.
type world struct {
	*task.Loop
	env.Shards
	draws uint64
}

// Wall implements env.Clock.
func (w *world) Wall() kafka.Timestamp { return 1_700_000_000_000 }

// Fork implements env.Random.
func (w *world) Fork(string) env.Random { return w }

// Self implements env.Shards.
func (w *world) Self() int { return 0 }

// Count implements env.Shards.
func (w *world) Count() int { return 1 }

// Event implements env.Trace.
//
//tidy:allow bare-int64 env.Trace defines the signature
func (w *world) Event(string, string, int64, int64) {}

// Sometimes implements env.Trace.
func (w *world) Sometimes(string, bool) {}

// Uint64 implements env.Random.
func (w *world) Uint64() uint64 {
	w.draws++
	return w.draws * 0x9e3779b97f4a7c15
}
