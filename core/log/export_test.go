package log

import (
	"fmt"
	"slices"

	"odradek/core/kafka"
	"odradek/core/log/internal/digest"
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

// DelayAllWrites makes the home buffer batches as it does under a high load.
func (h *Home) DelayAllWrites() { h.limits.promptWrites = 0 }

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

// SetSpanBytes sets the length of new spans.
func (h *Home) SetSpanBytes(bytes int64) { h.files.SpanBytes = bytes }

// DropDigests imitates a State from a release without digests.
func (l *Log) DropDigests() {
	for _, s := range l.chain.Segments {
		known := s.State()
		known.Spans = digest.Spans{}
		s.RestoreSpans(known)
	}
}

// CheckDigests fails unless all batches have digests, and match them.
func (l *Log) CheckDigests(t *task.Task) error {
	for _, s := range slices.Clone(l.chain.Segments) {
		if !s.Spans.AreKnown() {
			return fmt.Errorf("%s lacks digests", s.Name)
		}
		if err := l.compareDigests(t, s, digest.Range{End: s.Size}); err != nil {
			return err
		}
	}
	return nil
}

// BlockCheckpoints makes all later checkpoints wait forever.
func (l *Log) BlockCheckpoints(t *task.Task) { l.maintenance.Acquire(t, otherMaintenance) }

// SetChunkBytes sets the size of the write buffer's chunks for the next call of LimitBuffer.
func (h *Home) SetChunkBytes(bytes int) { h.limits.chunkBytes = bytes }
