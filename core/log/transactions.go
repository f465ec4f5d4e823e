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

// LastStableOffset returns the first offset that a read_committed consumer may not read. That is
// the first offset of the oldest transaction without a marker below the high watermark, or else the
// high watermark. It does not block or allocate. Source: Kafka, UnifiedLog.lastStableOffset.
func (l *Log) LastStableOffset(highWatermark kafka.Offset) kafka.Offset {
	first := l.producers.FirstUnstableOffset(highWatermark)
	if first < 0 {
		return highWatermark
	}
	// Return at least the local start offset: the transaction's first records may have been deleted.
	return min(highWatermark, max(first, l.LocalStartOffset()))
}

// OpenTransactions returns the number of transactions without a marker.
func (l *Log) OpenTransactions() int { return l.producers.OpenTransactions() }

// InTransaction reports whether a producer has an open transaction in the given epoch.
func (l *Log) InTransaction(id kafka.ProducerID, epoch kafka.ProducerEpoch) bool {
	return l.producers.InTransaction(id, epoch)
}

// HasLaterEpoch reports whether a producer's epoch in the log is higher than the given one.
func (l *Log) HasLaterEpoch(id kafka.ProducerID, epoch kafka.ProducerEpoch) bool {
	return l.producers.HasLaterEpoch(id, epoch)
}

// KnowsProducer reports whether the log has state for a producer.
func (l *Log) KnowsProducer(id kafka.ProducerID) bool { return l.producers.Has(id) }

// MayEnd validates a transaction marker before it is appended. It returns INVALID_PRODUCER_EPOCH if
// the producer has a higher epoch, and TRANSACTION_COORDINATOR_FENCED if a newer coordinator has
// written a marker for the producer.
//
// bumped is set if each marker increments the producer epoch (KIP-890). A marker that ends an open
// transaction must then have a higher epoch than the transaction. If no transaction is open, a
// marker with the producer's current epoch is accepted as a retry. Source: Kafka,
// ProducerAppendInfo.appendEndTxnMarker.
func (l *Log) MayEnd(marker batch.Batch, bumped bool) kafka.ErrorCode {
	return l.producers.CheckMarker(marker, bumped)
}

// AbortedTransactions appends to dst the aborted transactions that overlap [from, end), in the
// order of their markers. A read_committed consumer of that range must discard their records. With
// a nil task it returns env.ErrCold instead of blocking. Source: Kafka,
// UnifiedLog.collectAbortedTransactions.
//
// It rebuilds a corrupt index, and returns ErrCorrupt if a corrupt batch prevents that. It returns
// ErrInterrupted if the log was truncated, compacted or deleted while it blocked.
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
		found, done, err := abortedIn(t, s, dst, from, end)
		for errors.Is(err, index.ErrUnverified) {
			if t == nil {
				return dst, env.ErrCold
			}
			if err = l.rebuildTransactionIndex(t, s); err == nil {
				found, done, err = abortedIn(t, s, dst, from, end)
			}
		}
		if err != nil || done {
			return found, err
		}
		dst = found
	}
	return dst, nil
}

// abortedIn appends to dst the transactions that overlap [from, end) and that a segment's
// markers abort. done is set if later segments cannot have any.
func abortedIn(
	t *task.Task, s *segment.Segment, dst []AbortedTransaction, from, end kafka.Offset,
) (found []AbortedTransaction, done bool, err error) {
	if s.Retired {
		return dst, false, ErrInterrupted
	}
	s.Acquire()
	defer s.Release()
	i, err := s.Aborted.FirstFrom(t, from)
	for ; err == nil && i < s.Aborted.Count(); i++ {
		var a AbortedTransaction
		if a, err = s.Aborted.At(t, i); err != nil {
			break
		}
		if a.FirstOffset < end {
			dst = append(dst, a)
		}
		if a.LastStableOffset >= end {
			return dst, true, s.Aborted.CloseIfIdle()
		}
	}
	if err != nil {
		return dst, false, err
	}
	return dst, false, s.Aborted.CloseIfIdle()
}

const (
	// recentAbortsMax is the length of Log.recentlyAborted at which a checkpoint is requested.
	recentAbortsMax = 4096
	// abortedBytes estimates the memory of one element of that list.
	abortedBytes = 48
)

// noteAborted adds an aborted transaction to the index of the segment with its marker.
func (l *Log) noteAborted(s *segment.Segment, a AbortedTransaction) {
	s.Aborted.Add(a)
	l.recentlyAborted = append(l.recentlyAborted, a)
	if len(l.recentlyAborted)%l.home.limits.recentAborts == 0 {
		l.writer.RequestCheckpoint()
	}
}

// restoreAborted adds the transactions that the recovered State has and the .txnindex files lack.
func (l *Log) restoreAborted(known []AbortedTransaction) {
	for _, a := range known {
		if a.LastOffset >= l.chain.Segments[0].Base {
			l.noteAborted(l.chain.Segments[l.chain.Find(a.LastOffset)], a)
		}
	}
}

// trimRecentlyAborted drops the transactions below end from recentlyAborted, once a sync has made
// them durable in the .txnindex files.
func (l *Log) trimRecentlyAborted(end kafka.Offset) {
	if len(l.recentlyAborted) == 0 {
		return
	}
	for i, s := range l.chain.Segments {
		newer := len(producer.AbortedIn(l.recentlyAborted, max(end, s.Base), l.chain.EndOf(i)))
		if s.Aborted.Durable() < s.Aborted.Count()-newer {
			return // keep the list: a full disk has left some entries unwritten
		}
	}
	l.recentlyAborted = producer.DropAborted(l.recentlyAborted, 0, end)
	l.notifyChange()
}
