package log

import (
	"slices"

	"odradek/core/kafka"
	"odradek/core/log/internal/logstate"
	"odradek/core/log/internal/producer"
	"odradek/core/log/internal/segment"
	"odradek/core/task"
)

// Recovery puts nothing into .txnindex files: what a State, and the batches after it, say
// beyond them is in state.aborted, and goes there with the first checkpoint of the opened log.

// transactionTopic is where Kafka's transaction coordinators write: without that topic nobody
// has ever written a transaction to the log directory.
const transactionTopic = "__transaction_state"

// hasTransactionIndex reports whether the segment of that base has a .txnindex.
func (l *RecoveredLog) hasTransactionIndex(base kafka.Offset) bool {
	if l.chain == nil {
		return slices.ContainsFunc(l.live.Segments,
			func(s segment.State) bool { return s.Base == base && s.Aborted.Entries > 0 })
	}
	return slices.ContainsFunc(l.chain.Segments,
		func(s *segment.Segment) bool { return s.Base == base && s.Aborted.Count() > 0 })
}

// retraceTransactions finds the transactions of a log by reading all of it, where an earlier
// version of this program passed over them.
func (r *recovery) retraceTransactions(l *RecoveredLog) error {
	if l.state.Version == 0 || l.state.Version >= logstate.FirstTransactionalVersion ||
		!r.transactional {
		return nil
	}
	return r.retrace(l)
}

//sim:unreached only an older version of this program has passed over transactions
func (r *recovery) retrace(l *RecoveredLog) error {
	c, err := r.open(l)
	if err != nil {
		return err
	}
	found, known, err := traceTransactions(r.task, c.Dir, c.Segments)
	if err != nil {
		return err
	}
	for _, s := range c.Segments {
		if err := s.Aborted.Clear(); err != nil {
			return err
		}
	}
	l.live.Aborted = found
	l.live.Producers.Replace(&known)
	return nil
}

// traceTransactions reads some segments from a log's first one on. It returns the transactions
// that were aborted in there, in the order of their end markers, and the producers at their end.
//
//sim:unreached only retrace calls it
func traceTransactions(
	t *task.Task, dir string, segments []*segment.Segment,
) (found []AbortedTransaction, known producer.Table, err error) {
	known, err = producer.LoadSnapshot(t, segments[0].Pool, dir, segments[0].Base)
	if err != nil {
		return nil, known, err
	}
	for _, s := range segments {
		err := s.Scan(t, 0, func(b segment.Scanned) error {
			if aborted, ok := known.Apply(b.Batch); ok {
				found = append(found, aborted)
			}
			return nil
		})
		if err != nil {
			return nil, known, err
		}
	}
	return found, known, nil
}

// takeTransactionIndexes checks the .txnindex files of a log that no journal knows, and that was
// read as a whole. One that has exactly the transactions of the log stays. Others are removed, and
// written again at the first checkpoint.
func (r *recovery) takeTransactionIndexes(l *RecoveredLog, list files) error {
	rest := l.live.Aborted
	l.live.Aborted = nil
	for i, s := range l.chain.Segments {
		n := 0
		for n < len(rest) && rest[n].LastOffset < l.chain.EndOf(i) {
			n++
		}
		x, found := &s.Aborted, rest[:n]
		rest = rest[n:]
		adopted, err := x.Adopt(r.task, found, list.size(x.Name))
		if adopted {
			continue
		}
		if err == nil && list.size(x.Name) >= 0 {
			err = x.Clear()
		}
		if err != nil {
			return err
		}
		l.live.Aborted = append(l.live.Aborted, found...)
	}
	l.live.Producers.MarkReplicated() // the highWatermark begins at the log's end
	return nil
}
