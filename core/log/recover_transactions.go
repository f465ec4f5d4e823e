package log

import (
	"errors"
	"fmt"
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
			func(s segmentState) bool { return s.base == base && s.abortedEntries > 0 })
	}
	return slices.ContainsFunc(l.chain.segments,
		func(s *segment) bool { return s.base == base && s.aborted.count() > 0 })
}

// retraceTransactions finds the transactions of a log by reading all of it, where an earlier
// version of this program passed over them, or a .txnindex is missing.
func (r *recovery) retraceTransactions(l *RecoveredLog) error {
	ignored := l.state.version > 0 && l.state.version < firstTransactional && r.transactional
	if !ignored && !l.retrace {
		return nil
	}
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
	if ignored { //sim:unreached only an older version of this program has passed over transactions
		l.live.producers.replace(&known)
	}
	return nil
}

// traceTransactions reads some segments from a log's first one on. It returns the transactions
// that were aborted in there, in the order of their end markers, and the producers at their end.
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

// takeTransactionIndexes decides, for a log that Kafka has written and that was read as a
// whole, what becomes of its .txnindex files: one that agrees with the log stays, since it may
// know where a transaction began whose records were compacted. Others go, and are made again.
func (r *recovery) takeTransactionIndexes(l *RecoveredLog, list files) error {
	for i, s := range l.chain.segments {
		end := l.chain.endOf(i)
		size := list.size(s.aborted.name)
		if size < 0 {
			continue
		}
		s.aborted.stored, s.aborted.synced = int(size/transactionEntrySize), -1
		agrees := size > 0 && size%transactionEntrySize == 0
		if agrees {
			var err error
			agrees, err = s.agreesWith(r.task, l.live.aborted, end)
			if err != nil {
				return err
			}
		}
		if agrees {
			l.live.aborted = dropAborted(l.live.aborted, s.base, end)
		} else if err := s.aborted.clear(); err != nil {
			return err
		}
	}
	l.live.producers.transactions.ended = nil // the highWatermark begins at the log's end
	return nil
}

// agreesWith reports whether a segment's .txnindex has every transaction that the log says was
// aborted with an end marker in [base, end), and nothing but what an end marker has aborted.
func (s *segment) agreesWith(
	t *task.Task, found []AbortedTransaction, end kafka.Offset,
) (bool, error) {
	want, last := countAborted(found, s.base, end), s.base-1
	for i := range s.aborted.count() {
		a, err := s.aborted.at(t, i)
		if errors.Is(err, ErrCorrupt) {
			return false, nil
		}
		if err != nil {
			return false, err
		}
		if a.LastOffset <= last || a.LastOffset >= s.next {
			return false, nil
		}
		last = a.LastOffset
		if known, ok := abortedAt(found, a.LastOffset); ok {
			if known.ProducerID != a.ProducerID || known.FirstOffset < a.FirstOffset {
				return false, nil
			}
			want--
		} else if ok, err := s.aborts(t, a); err != nil || !ok {
			return false, err
		}
	}
	return want == 0, nil
}

// abortedAt finds the transaction whose end marker is at an offset.
func abortedAt(list []AbortedTransaction, last kafka.Offset) (AbortedTransaction, bool) {
	for _, a := range list {
		if a.LastOffset == last {
			return a, true
		}
	}
	return AbortedTransaction{}, false
}

// aborts reports whether the end marker of a transaction is in the segment, and aborts it.
func (s *segment) aborts(t *task.Task, a AbortedTransaction) (bool, error) {
	w := walker{segment: s, task: t, scratch: make([]byte, scratchBytes)}
	position, err := s.positionBefore(&w, a.LastOffset)
	if err != nil {
		return false, err
	}
	r := batchReader{file: s.file, end: s.size, task: t, step: scratchBytes}
	for position < s.size {
		b, err := r.at(position)
		if err != nil {
			return false, scanError(s.name, position, err)
		}
		if b.LastOffset() >= a.LastOffset {
			_, kind, found := batch.ReadEnd(b)
			return found && kind == batch.Abort && b.LastOffset() == a.LastOffset &&
				b.ProducerID() == a.ProducerID, nil
		}
		position += int64(len(b))
	}
	return false, nil
}

// RepairTransactionIndex makes the .txnindex files anew from the log, when one turned out to be
// damaged: see AbortedTransactions. Appends go on meanwhile.
func (l *Log) RepairTransactionIndex(t *task.Task) error {
	l.forbidSwaps(t)
	defer l.allowSwaps()
	l.maintenance.acquire(t)
	defer l.maintenance.release()
	if err := l.Failed(); err != nil || l.chain.status == dirAbsent {
		return err
	}
	end := l.logEndOffset
	found, _, err := traceTransactions(t, l.chain.dir, slices.Clone(l.chain.segments))
	if err == nil {
		err = l.Failed()
	}
	if err != nil {
		return fmt.Errorf("repair the transaction index of %s: %w", l.chain.dir, err)
	}
	found = append(dropAborted(found, end, l.logEndOffset+1),
		dropAborted(l.recentlyAborted, 0, end)...)
	for _, s := range l.chain.segments {
		if err := s.aborted.clear(); err != nil {
			return err
		}
	}
	l.recentlyAborted = nil
	l.restoreAborted(found)
	return nil
}
