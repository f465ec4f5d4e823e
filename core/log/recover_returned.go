package log

import (
	"fmt"

	"odradek/core/batch"
	"odradek/core/internal/fileio"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log/internal/logstate"
)

// Recovery cannot replay the entries of a log whose directory is missing, and the next run discards
// them. The log's State therefore keeps the offsets that they have reached. If the directory
// returns, it is scanned, and is used only if it has all those records. See also recover_tail.go.

// skipEntry moves the offsets in the State of a missing log past a later entry.
func (r *RecoveredLog) skipEntry(e *journal.Entry) {
	if e.Sequence <= r.stateSequence || r.Partition.Topic == kafka.MetadataTopicID() {
		return
	}
	s := r.state
	switch {
	case e.Kind == journal.LogStart:
		s.LogStartOffset = max(s.LogStartOffset, e.Base)
		s.OffloadedEnd = max(s.OffloadedEnd, offloadedEndOf(e))
	case len(e.Data) >= batch.HeaderSize: // a batch, or only its header
		b := batch.Batch(e.Data)
		s.End = logstate.Location{Base: e.Base, Position: int64(e.Position) + b.SizeInHeader(),
			Offset: b.NextOffset()}
	}
}

// hasSkippedEntries reports whether the log's State needs entries of a journal that is gone.
func (r *RecoveredLog) hasSkippedEntries() bool {
	s := r.state
	return r.inherited && FlushPolicy(s.Policy) == Durable && s.End.Offset != s.Durable.Offset &&
		r.Partition.Topic != kafka.MetadataTopicID()
}

// scanReturned recovers a log for which hasSkippedEntries holds.
func (r *recovery) scanReturned(l *RecoveredLog) error {
	if err := r.restoreTail(l); err != nil {
		return err
	}
	saved := *l.state
	*l.live = logstate.State{Incarnation: saved.Incarnation}
	err := r.scanFiles(l, Left{recoveryPoint: saved.End.Offset,
		logStartOffset: saved.LocalStartOffset(), firstDirty: kafka.NoOffset})
	if err == nil && l.state.End.Offset >= saved.End.Offset {
		return nil
	}
	*l.state, *l.live = saved, saved
	if fileio.IsDiskError(err) {
		return err
	}
	return fmt.Errorf("%w: %s was missing when the journal was replayed, and lacks records below "+
		"offset %d; restore them or, to recover from the files alone, stop the node and remove "+
		"odradek.log-states", ErrCorrupt, l.Dir, saved.End.Offset)
}
