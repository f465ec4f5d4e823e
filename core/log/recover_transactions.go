package log

import (
	"bytes"
	"errors"
	"slices"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// Recovery puts nothing into .txnindex files: what a State, and the batches after it, say
// beyond them is in state.aborted, and goes there with the first checkpoint of the opened log.

// transactionTopic is where Kafka's transaction coordinators write: without that topic nobody
// has ever written a transaction to the log directory.
const transactionTopic = "__transaction_state"

// note takes in a batch that is behind all others, which end at an offset.
func (s *state) note(b batch.Batch, end kafka.Offset) {
	if aborted, ok := s.producers.apply(b); ok {
		s.aborted = append(s.aborted, aborted)
	}
	e := epochs{entries: s.epochs}
	e.extend(end, b.LeaderEpoch(), b.BaseOffset())
	s.epochs = e.entries
}

// openTransactionIndex cuts a segment's .txnindex to the entries that it durably has. It
// reports whether they are there.
func openTransactionIndex(s *segment) (whole bool, err error) {
	x := &s.aborted
	if x.stored == 0 {
		return true, nil // a file that is there is nobody's: removeOthers
	}
	err = x.open()
	if errors.Is(err, env.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	want := int64(x.stored) * transactionEntrySize
	if x.file.Size() > want {
		err = x.file.Truncate(want)
	}
	return x.file.Size() >= want, err
}

// hasTransactionIndex reports whether the segment of that base has a .txnindex.
func (l *RecoveredLog) hasTransactionIndex(base kafka.Offset) bool {
	if l.chain == nil {
		return slices.ContainsFunc(l.live.segments,
			func(s segmentState) bool { return s.base == base && s.aborted.entries > 0 })
	}
	return slices.ContainsFunc(l.chain.segments,
		func(s *segment) bool { return s.base == base && s.aborted.count() > 0 })
}

// retraceTransactions finds the transactions of a log by reading all of it, where an earlier
// version of this program passed over them.
func (r *recovery) retraceTransactions(l *RecoveredLog) error {
	if l.state.version == 0 || l.state.version >= firstTransactional || !r.transactional {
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
	found, known, err := traceTransactions(r.task, c.dir, c.segments)
	if err != nil {
		return err
	}
	for _, s := range c.segments {
		if err := s.aborted.clear(); err != nil {
			return err
		}
	}
	l.live.aborted = found
	l.live.producers.replace(&known)
	return nil
}

// traceTransactions reads some segments from a log's first one on. It returns the transactions
// that were aborted in there, in the order of their end markers, and the producers at their end.
//
//sim:unreached only retrace calls it
func traceTransactions(
	t *task.Task, dir string, segments []*segment,
) (found []AbortedTransaction, known producers, err error) {
	known, err = producersOf(t, segments[0].disk, dir, segments[0].base)
	if err != nil {
		return nil, known, err
	}
	for _, s := range segments {
		err := s.scan(t, 0, func(b scanned) error {
			if aborted, ok := known.apply(b.batch); ok {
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

// producersOf are the producers as a snapshot has them; none where there is none, or one that
// can't be read.
func producersOf(
	t *task.Task, disk env.Disk, dir string, offset kafka.Offset,
) (known producers, err error) {
	bytes, err := readWhole(t, disk, fileName(dir, offset, snapshotSuffix), snapshotBytesMax)
	if errors.Is(err, env.ErrNotExist) {
		return producers{}, nil
	}
	if err != nil {
		return producers{}, err
	}
	if err := known.decodeSnapshot(bytes); err != nil {
		return producers{}, nil
	}
	return known, nil
}

// replace puts what is known of some producers in the place of what was, and leaves others.
//
//sim:unreached only an older version of this program leaves a State that calls for it
func (s *producers) replace(known *producers) {
	for p := known.oldest; p != nil; p = p.next {
		mine := s.get(p.id)
		previous, next := mine.previous, mine.next
		*mine = *p
		mine.previous, mine.next = previous, next
	}
	s.transactions = known.transactions
}

// takeTransactionIndexes checks the .txnindex files of a log that no journal knows, and that was
// read as a whole. One that has exactly the transactions of the log stays. Others are removed, and
// written again at the first checkpoint.
func (r *recovery) takeTransactionIndexes(l *RecoveredLog, list files) error {
	rest := l.live.aborted
	l.live.aborted = nil
	for i, s := range l.chain.segments {
		var want []byte
		n := 0
		for ; n < len(rest) && rest[n].LastOffset < l.chain.endOf(i); n++ {
			want = append(want, rest[n].encode()...)
		}
		x, found := &s.aborted, rest[:n]
		rest = rest[n:]
		var stored []byte
		var err error
		if n > 0 && list.size(x.name) == int64(len(want)) {
			stored, err = readWhole(r.task, r.disk, x.name, int64(len(want)))
		}
		if err == nil && n > 0 && bytes.Equal(stored, want) {
			x.restore(transactionsState{n, checksumOf(want), true})
			x.synced = -1
			continue
		}
		if err == nil && list.size(x.name) >= 0 {
			err = x.clear()
		}
		if err != nil {
			return err
		}
		l.live.aborted = append(l.live.aborted, found...)
	}
	l.live.producers.transactions.ended = nil // the highWatermark begins at the log's end
	return nil
}
