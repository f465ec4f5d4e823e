package log

import (
	"iter"
	"slices"

	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/log/internal/fileio"
	"odradek/core/log/internal/filename"
	"odradek/core/task"
)

// Begin starts the node's next journal run (the journal's entries from one startup to the next),
// whose initial States are those of the recovered logs. It also removes the clean shutdown marker.
// Until Begin is called, Apache Kafka can still start on a directory that was shut down cleanly.
func (r *Recovered) Begin(
	t *task.Task, disk env.Disk, salt uint64, shards int,
) (journal.Run, error) {
	previous := r.Journal
	previous.Served = !r.FromKafka
	run, err := journal.Begin(t, disk, previous, salt, shards, r.states())
	if err == nil {
		err = fileio.RemoveIfExists(disk, filename.CleanShutdown)
	}
	return run, err
}

// states yields a State for each log, including the logs whose directories are missing.
// SyncedSequence is reset to 0, because the previous run's journal entries are obsolete in the new
// run.
func (r *Recovered) states() iter.Seq[journal.Entry] {
	return func(yield func(journal.Entry) bool) {
		for _, l := range slices.Concat(r.Logs, r.missing) {
			if l.Err != nil && !l.known {
				continue // the journal has no State for this log, and recovery from its files failed
			}
			s := *l.state
			s.SyncedSequence, s.Truncated = 0, false
			e := journal.Entry{Kind: journal.State, Log: l.Partition, Data: s.Encode(nil)}
			l.stateBytes = len(e.Data)
			if !yield(e) {
				return
			}
		}
	}
}
