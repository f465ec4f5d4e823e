package log

import (
	"errors"
	"slices"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log/internal/index"
	"odradek/core/log/internal/producer"
	"odradek/core/log/internal/segment"
	"odradek/core/task"
)

// AbortedTransaction is a transaction whose records a read_committed consumer discards.
type AbortedTransaction = producer.AbortedTransaction

// LastStableOffset is the first offset that a read_committed consumer may not see, given the
// highWatermark: that, or where the oldest transaction begins whose end marker is not
// below it. It does not wait or allocate. Source: Kafka, UnifiedLog.lastStableOffset.
func (l *Log) LastStableOffset(highWatermark kafka.Offset) kafka.Offset {
	first := l.producers.FirstUnstableOffset(highWatermark)
	if first < 0 {
		return highWatermark
	}
	// The beginning of the transaction may have been deleted.
	return min(highWatermark, max(first, l.logStartOffset))
}

// OpenTransactions is how many transactions have no end marker.
func (l *Log) OpenTransactions() int { return l.producers.OpenTransactions() }

// InTransaction reports whether a producer has an open transaction under an epoch.
func (l *Log) InTransaction(id kafka.ProducerID, epoch kafka.ProducerEpoch) bool {
	return l.producers.InTransaction(id, epoch)
}

// HasLaterEpoch reports whether a producer is known by a later epoch than one.
func (l *Log) HasLaterEpoch(id kafka.ProducerID, epoch kafka.ProducerEpoch) bool {
	return l.producers.HasLaterEpoch(id, epoch)
}

// KnowsProducer reports whether anything is remembered of a producer.
func (l *Log) KnowsProducer(id kafka.ProducerID) bool { return l.producers.Has(id) }

// MayEnd tells whether a coordinator may append an end marker: INVALID_PRODUCER_EPOCH if the
// producer is at a later epoch, TRANSACTION_COORDINATOR_FENCED if a later coordinator has ended a
// transaction before. bumped is set where each transaction has an epoch of its own: the marker's
// is then above that of the transaction, or equal when that was ended by the same marker before.
// Source: Kafka, ProducerAppendInfo.appendEndTxnMarker.
func (l *Log) MayEnd(marker batch.Batch, bumped bool) kafka.ErrorCode {
	return l.producers.CheckMarker(marker, bumped)
}

// AbortedTransactions appends those that have records or their end marker in [from, end) to
// dst: who reads committed records in that range has to drop theirs. They come in the order
// of their end markers. With a nil task it does not wait, and returns env.ErrCold if it would
// have to. Source: Kafka, UnifiedLog.collectAbortedTransactions.
//
// It rebuilds an index that is corrupt. ErrCorrupt: a corrupt batch prevents that. ErrInterrupted:
// the log was truncated, compacted or deleted during a wait.
func (l *Log) AbortedTransactions(
	t *task.Task, dst []AbortedTransaction, from, end kafka.Offset,
) ([]AbortedTransaction, error) {
	if l.failed != nil || from >= end {
		return dst, l.failed
	}
	segments := l.chain.Segments[l.chain.Find(from):]
	if t != nil {
		segments = slices.Clone(segments) // the chain may change while this waits
		l.home.files.BeginWalk()
		defer l.home.files.EndWalk()
	}
	for _, s := range segments {
		if s.Aborted.Count() == 0 {
			continue
		}
		found, done, err := s.AbortedIn(t, dst, from, end)
		for errors.Is(err, index.ErrUnverified) {
			if t == nil {
				return dst, env.ErrCold
			}
			if err = l.rebuildTransactionIndex(t, s); err == nil {
				found, done, err = s.AbortedIn(t, dst, from, end)
			}
		}
		if err != nil || done {
			return found, err
		}
		dst = found
	}
	return dst, nil
}

// noteAborted takes an aborted transaction into the segment that has its end marker.
func (l *Log) noteAborted(s *segment.Segment, a AbortedTransaction) {
	s.Aborted.Add(a)
	l.recentlyAborted = append(l.recentlyAborted, a)
}

// restoreAborted takes over, when the log is opened, what a State says of aborted transactions
// beyond the .txnindex files.
func (l *Log) restoreAborted(known []AbortedTransaction) {
	for _, a := range known {
		if a.LastOffset >= l.chain.Segments[0].Base {
			l.noteAborted(l.chain.Segments[l.chain.Find(a.LastOffset)], a)
		}
	}
}

// forgetAborted drops what the .txnindex files certainly have now: they were synced, and had
// all that was below end before.
func (l *Log) forgetAborted(end kafka.Offset) {
	if len(l.recentlyAborted) == 0 {
		return
	}
	for i, s := range l.chain.Segments {
		newer := producer.CountAborted(l.recentlyAborted, max(end, s.Base), l.chain.EndOf(i))
		if s.Aborted.Durable() < s.Aborted.Count()-newer {
			return // the disk had no room for them
		}
	}
	l.recentlyAborted = producer.DropAborted(l.recentlyAborted, 0, end)
}
