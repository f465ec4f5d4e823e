package log

import (
	"odradek/core/kafka"
	"odradek/core/log/internal/index"
	"odradek/core/task"
)

// DeleteRecordsAndWait calls DeleteRecords, and waits until the deletion is durable.
func (l *Log) DeleteRecordsAndWait(t *task.Task, before kafka.Offset) error {
	if err := l.DeleteRecords(before); err != nil {
		return err
	}
	return l.home.Journal.Await(t, l.home.Journal.Appended(), kafka.Never)
}

// BypassFrom sets the size from which batches bypass the journal.
func (h *Home) BypassFrom(bytes int) { h.limits.bypassedBytes = bytes }

// CloseIdleFiles closes the files that the pool would close if it were over its limit.
func (l *Log) CloseIdleFiles() {
	for _, s := range l.chain.Segments {
		s.CloseIfIdle()
	}
}

// SyncFiles makes the segments durable, after which they can be closed.
func (l *Log) SyncFiles(t *task.Task) error { return l.syncFiles(t) }

// DropChecksums discards the checksums of the transaction indexes, to imitate a State from a
// release without them. The indexes must have been synced.
func (l *Log) DropChecksums() {
	for _, s := range l.chain.Segments {
		if s.Aborted.Count() > 0 {
			s.Aborted.Restore(index.TransactionsState{Entries: s.Aborted.Count()})
		}
	}
}
