package storage

import (
	"time"

	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/metadata/record"
	"odradek/core/task"
)

// A shard sends the changes of its replicas to shard 0, which owns the catalogue. One batch is in
// flight at a time, so the changes stay in order and share commits.
//
// While the metadata disk is stalled or full, first appends and moves therefore wait on all disks.
// A follower's first append then also delays the other partitions of its fetcher.

// edit is a change of a replica's catalogue entry.
type edit struct {
	id kafka.TopicPartition
	// apply runs on shard 0.
	apply func(*catalogEntry)
	// committed, if set, runs on the replica's shard.
	committed func()
	// counts is set if the edit counts as a first write, even if the replica's history stays.
	counts bool
}

// recordCreation records a new, empty log. It causes no write of its own.
func (d *Dir) recordCreation(id kafka.TopicPartition) {
	entry := catalogEntry{Dir: d.ID}
	d.store.record(edit{id: id, apply: func(e *catalogEntry) { *e = entry }})
}

// recordFirstRecords implements log.Home.OnFirstRecords. The catalogue is committed while the
// journal commits the records.
//
// The first acknowledgement waits for that commit even under the Background flush policy. Later
// appends never use the catalogue.
func (d *Dir) recordFirstRecords(l *log.Log, id kafka.TopicPartition) {
	if id.Topic == kafka.MetadataTopicID() {
		return
	}
	dir := d.ID
	d.store.record(edit{id: id, committed: l.HoldFlush(), apply: func(e *catalogEntry) {
		e.Dir = dir
		e.History = hadRecords
	}})
}

// RecordMove waits until the catalogue allows a replica to switch to this directory. Call
// RecordSwitch after each attempt.
func (d *Dir) RecordMove(t *task.Task, id kafka.TopicPartition) {
	var done task.Future[struct{}]
	target := d.ID
	d.store.record(edit{id: id,
		apply:     func(e *catalogEntry) { e.Target = target },
		committed: func() { done.Resolve(struct{}{}, nil) }})
	_, _ = done.Await(t, kafka.Never, "the replica catalogue") // cannot fail without a deadline
}

// RecordSwitch records that a log is in this directory after an attempt to switch. The other
// directory may still have a copy, so the log flushes nothing until the catalogue rules that out.
func (d *Dir) RecordSwitch(l *log.Log, id kafka.TopicPartition) {
	dir := d.ID
	d.store.record(edit{id: id, counts: true, committed: l.HoldFlush(), apply: func(e *catalogEntry) {
		e.Dir = dir
		e.Target = record.UUID{}
	}})
}

// recordRemoval records that the node no longer answers for a replica's records.
func (s *Store) recordRemoval(id kafka.TopicPartition) {
	if s.IsBroker() && s.Owns(id) {
		s.record(edit{id: id, apply: func(e *catalogEntry) { *e = catalogEntry{} }})
	}
}

// shutdownRecordTimeout limits how long a stalled or full disk delays a controlled shutdown.
const shutdownRecordTimeout = 500 * time.Millisecond

// RecordShutdown raises FirstWrites above the count in every earlier snapshot of the disk.
func (s *Store) RecordShutdown(t *task.Task) {
	var done task.Future[struct{}]
	s.record(edit{counts: true,
		apply:     func(*catalogEntry) {},
		committed: func() { done.Resolve(struct{}{}, nil) }})
	// After a timeout, the heartbeats report the previous count until the new one is durable.
	_, _ = done.Await(t, t.Now().Plus(shutdownRecordTimeout), "the replica catalogue")
}

func (s *Store) record(e edit) {
	s.edits = append(s.edits, e)
	if len(s.edits) == 1 {
		s.World.Loop.SpawnIn(task.Priority, "update the replica catalogue", s.sendEdits)
	}
}

// sendEdits drains s.edits. It leaves them there if the node halts or has closed its logs.
func (s *Store) sendEdits(t *task.Task) {
	for len(s.edits) > 0 {
		batch := s.edits
		committed := false
		s.shards.On(t, 0, "commit the replica catalogue", func(t *task.Task, first *Store) {
			committed = first.commitEdits(t, batch)
		})
		if !committed {
			return
		}
		for _, e := range batch {
			if e.committed != nil {
				e.committed()
			}
			t.Pace(1)
		}
		s.edits = s.edits[len(batch):]
	}
	s.edits = nil
}

func (s *Store) commitEdits(t *task.Task, batch []edit) bool {
	hasFirstWrite := false
	for _, e := range batch {
		entry := s.catalog.Entry(e.id)
		before := entry.History
		e.apply(&entry)
		if entry.History > before || e.counts {
			hasFirstWrite = true
		}
		s.catalog.Set(e.id, entry)
		t.Pace(1)
	}
	var firstWrites uint64
	if hasFirstWrite && s.Node.Cluster != nil {
		firstWrites = s.catalog.FirstWrites() + 1
		s.catalog.RaiseFirstWrites(firstWrites)
	}
	if s.catalogClosed {
		return false
	}
	err := s.commitCatalog(t, &s.catalogClosed)
	if err != nil {
		s.Metadata.Fail(err)
		return false
	}
	s.firstWrites = max(s.firstWrites, firstWrites)
	return true
}

// FirstWrites returns the catalogue's durable count of first writes, or 0 if this process has had
// none. It runs on shard 0.
func (s *Store) FirstWrites() uint64 { return s.firstWrites }
