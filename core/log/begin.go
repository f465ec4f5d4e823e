package log

import (
	"errors"
	"iter"
	"slices"

	"odradek/core/env"
	"odradek/core/internal/fileio"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log/internal/filename"
	"odradek/core/order"
	"odradek/core/task"
)

// Begin starts the node's next journal run (the journal's entries from one startup to the next),
// whose initial States are those of the recovered logs. It also removes the clean shutdown marker.
// Until Begin is called, Apache Kafka can still start on a directory that was shut down cleanly.
func (r *Recovered) Begin(
	t *task.Task, disk env.Disk, salt uint64, shards int,
) (journal.Run, error) {
	if err := errors.Join(r.saveTails(t, disk), r.removeUnusedTails(disk)); err != nil {
		return journal.Run{}, err
	}
	previous := r.Journal
	previous.Served = !r.FromKafka
	r.inBase = make([]kafka.TopicPartition, 0, len(r.Logs)+len(r.missing))
	run, err := journal.Begin(t, disk, previous, salt, shards, r.states())
	order.Sort(r.inBase, kafka.TopicPartition.Compare)
	if err == nil {
		err = fileio.RemoveIfExists(disk, filename.CleanShutdown)
	}
	if err == nil {
		// The marker and the saved States must be gone before the journal's note is written, or a crash
		// would look like a mix of two copies.
		err = disk.SyncDir(t, "")
	}
	return run, err
}

// states yields a State for each log, including the logs whose directories are missing.
// SyncedSequence is reset to 0, because the previous run's journal entries are obsolete in the new
// run.
func (r *Recovered) states() iter.Seq[journal.Entry] {
	return func(yield func(journal.Entry) bool) {
		var encoder stateEncoder
		for _, l := range slices.Concat(r.Logs, r.missing) {
			if l.Err != nil && !l.known {
				continue // the journal has no State for this log, and recovery from its files failed
			}
			s := *l.state
			s.SyncedSequence, s.Truncated = 0, false
			e := encoder.entry(l.Partition, &s)
			l.stateBytes = e.DataBytes()
			r.inBase = append(r.inBase, l.Partition)
			if !yield(e) {
				return
			}
		}
	}
}

// mayBeInBase reports whether the run may have begun with a State of a partition.
func (h *Home) mayBeInBase(partition kafka.TopicPartition) bool {
	if h.Recovered == nil {
		return true
	}
	_, found := slices.BinarySearchFunc(h.Recovered.inBase, partition, kafka.TopicPartition.Compare)
	return found
}
