package storage

import (
	"errors"

	"odradek/broker/stats"
	"odradek/core/journal"
	"odradek/core/log"
	"odradek/core/task"
)

// MarkCleanShutdown records a clean shutdown and removes the journals.
func (s *Store) MarkCleanShutdown(t *task.Task, logs []log.Left) error {
	err := log.PutAway(t, s.World.Disk, s.Journal.Run(), s.BrokerEpoch(), logs)
	if err == nil {
		s.World.Trace.Event("stopped cleanly", "", int64(len(logs)), 0)
	}
	return err
}

// AddMetrics adds the journal metrics to a snapshot.
func (s *Store) AddMetrics(into *stats.Snapshot) {
	j := s.Journal.Stats()
	into.Add(j.Commits, "odradek_journal_commits_total")
	into.Add(j.Bytes, "odradek_journal_written_bytes_total")
	into.Add(j.Writing.Milliseconds(), "odradek_journal_commit_time_ms_total")
	into.Add(j.StagedBytes, "odradek_journal_staged_bytes")

}

// AbortStartup restores the state of a clean shutdown when the metadata is unreadable. Nothing has
// been written yet, so the Kafka version that wrote the metadata can still use the directory.
func (s *Store) AbortStartup(t *task.Task, found *log.Recovered) error {
	errs := make([]error, s.World.Shards.Count())
	s.shards.OnAll(t, "close journal", func(t *task.Task, other *Store) {
		errs[other.Index()] = other.Journal.Close(t)
	})
	if err := errors.Join(errs...); err != nil {
		return err
	}
	return log.PutAway(t, s.World.Disk, s.Journal.Run(), found.BrokerEpoch, found.Left())
}

// RequireJournals notes that the journals of all shards are needed from now on.
func (s *Store) RequireJournals(t *task.Task, run journal.Run, serves bool) error {
	return journal.Need(t, s.World.Disk, journal.Note{Run: run, Shards: s.World.Shards.Count(),
		Begun: true, Serves: serves})
}

// OpenJournal opens this shard's journal and appends an empty entry. The journal is durable once
// that entry is committed.
func (s *Store) OpenJournal(t *task.Task, found *log.Recovered, run journal.Run) (journal.Sequence,
	error) {
	s.Recovered = found
	options := s.journalOptions
	options.Run = run
	j, err := journal.Open(t, s.World.Disk, s.World.Loop, s.Index(), options)
	if err != nil {
		return 0, err
	}
	s.Journal = j
	j.OnFailure(s.DiskFailed)
	// Even an idle shard writes an entry, so that the next startup need not scan all journal files and
	// can detect a lost journal.
	first := j.Append(journal.Entry{Kind: journal.Nothing})
	s.Logs = log.NewHome(s.World, j)
	s.Logs.LimitFiles(s.segmentsOpen)
	return first, nil
}
