package log

import (
	"odradek/core/kafka"
	"odradek/core/log/internal/logstate"
	"odradek/core/log/internal/producer"
	"odradek/core/log/internal/segment"
	"odradek/core/task"
)

// Recovery does not append to .txnindex files. It collects the aborted transactions that those
// files lack in State.Aborted, taking them from the last State and from the batches after it. The
// first checkpoint of the opened log writes them to the files.

// transactionTopic is the transaction coordinators' topic. A log directory without it is assumed to
// have no transactions.
const transactionTopic = "__transaction_state"

// hasTransactionIndex reports whether the segment with a base offset should have a .txnindex.
func (l *RecoveredLog) hasTransactionIndex(base kafka.Offset) bool {
	i, found := l.findSegment(base)
	if l.chain == nil {
		return found && l.live.Segments[i].Aborted.Entries > 0
	}
	return found && l.chain.Segments[i].Aborted.Count() > 0
}

// retraceTransactions rebuilds the transaction state from all batches if Odradek 0.1, which did not
// track transactions, wrote the log's State.
func (r *recovery) retraceTransactions(l *RecoveredLog) error {
	if l.state.Version == 0 || l.state.Version >= logstate.FirstTransactionalVersion ||
		!r.transactional {
		return nil
	}
	return r.retrace(l)
}

//sim:unreached only version 0.1 ignored transactions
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

// traceTransactions scans a log's segments. It returns the aborted transactions in the order of
// their markers, and the final producer state.
//
//sim:unreached only retrace calls it
func traceTransactions(
	t *task.Task, dir string, segments []*segment.Segment,
) (found []AbortedTransaction, known producer.Table, err error) {
	known, _, err = producer.LoadSnapshot(t, segments[0].Pool, dir, segments[0].Base)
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

// adoptTransactionIndexes checks the .txnindex files of a log without a State against the scan. It
// keeps those that match exactly, and removes the others, which the first checkpoint rewrites.
func (r *recovery) adoptTransactionIndexes(l *RecoveredLog, list files) error {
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
	// treat all markers as replicated: the high watermark starts at the log end offset
	l.live.Producers.MarkReplicated()
	return nil
}
