package log

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"odradek/core/kafka"
	"odradek/core/log/internal/index"
	"odradek/core/log/internal/producer"
	"odradek/core/log/internal/segment"
	"odradek/core/task"
)

// verifyTransactionIndex reads a segment's whole .txnindex, and rebuilds it if necessary.
func (l *Log) verifyTransactionIndex(t *task.Task, s *segment.Segment) error {
	if !l.isValid(l.cursorAt(s)) {
		return ErrInterrupted
	}
	s.Acquire()
	defer s.Release()
	if err := s.Aborted.Reload(t); !errors.Is(err, index.ErrUnverified) {
		return err
	}
	return l.rebuildTransactionIndex(t, s)
}

// rebuildTransactionIndex rewrites a segment's .txnindex, unless it is verified, with the
// transactions that the segment's markers abort. It scans the segment and, if the producer snapshot
// at the segment's start is unusable, the earlier segments too. Concurrent calls share the work.
func (l *Log) rebuildTransactionIndex(t *task.Task, s *segment.Segment) error {
	l.integrity.rebuilding.Acquire(t, "another rebuild of the transaction indexes")
	defer l.integrity.rebuilding.Release()
	x, at := &s.Aborted, l.cursorAt(s)
	if x.IsVerified() {
		return nil
	}
	var appended []AbortedTransaction
	x.Appended = &appended
	defer func() { x.Appended = nil }()
	end, sum := s.Next, x.Sum()
	found, err := l.traceAborted(t, s, true)
	if err == nil && x.Suspect && index.SumOf(producer.DropAborted(slices.Clone(found), end,
		math.MaxInt64)) != sum {
		// Either compaction has removed transactions, or an adopted snapshot is wrong, as after a lost or
		// misdirected write. Only the batches can tell.
		found, err = l.traceAborted(t, s, false)
	}
	if err == nil {
		err = l.acquireQuiet(t, at)
	}
	if err != nil {
		return fmt.Errorf("rebuild %s: %w", x.Name, err)
	}
	defer l.maintenance.Release()
	found, x.Appended = append(producer.DropAborted(found, end, s.Next), appended...), nil
	corrupt := x.Suspect // an index that is not suspect is rebuilt only because it had no checksum
	if err := x.Clear(); err != nil {
		return l.rebuildFailed(x.Name, err)
	}
	s.Rewrites++
	// Also add the transactions to recentlyAborted, so that every State includes them until a
	// checkpoint has synced the new file.
	for _, a := range found {
		x.Add(a)
	}
	l.recentlyAborted = slices.Concat(producer.DropAborted(l.recentlyAborted, s.Base, math.MaxInt64),
		found, producer.DropAborted(l.recentlyAborted, 0, s.Next))
	l.notifyChange()
	l.writer.RequestCheckpoint()
	if corrupt {
		l.home.noteRebuilt(x.Name)
	}
	return nil
}

// traceAborted returns the transactions that a segment's markers have aborted, in their order.
func (l *Log) traceAborted(
	t *task.Task, s *segment.Segment, useSnapshots bool,
) (found []AbortedTransaction, err error) {
	// Accept any intact snapshot. An old one may list a transaction as open although compaction has
	// since removed the transaction's marker. That is harmless: such a transaction has no records
	// left, so no aborted record is missed.
	known, err := l.producersAtStart(t, s,
		func(kafka.Offset, *producer.Table) bool { return useSnapshots })
	if err != nil {
		return nil, err
	}
	err = l.scanVerified(t, s, func(b segment.Scanned) {
		if aborted, ok := known.Apply(b.Batch); ok {
			found = append(found, aborted)
		}
	})
	return found, err
}

// producersAtStart returns the producer state at the base offset of a segment. It loads the newest
// intact snapshot that the function usable accepts, and applies the batches between that snapshot
// and the segment.
func (l *Log) producersAtStart(
	t *task.Task, s *segment.Segment, usable func(kafka.Offset, *producer.Table) bool,
) (known producer.Table, err error) {
	segments := slices.Clone(l.chain.Segments[:l.chain.Find(s.Base)+1])
	first, known, err := l.loadSnapshot(t, segments, usable)
	if err != nil {
		return producer.Table{}, err
	}
	for _, earlier := range segments[first : len(segments)-1] {
		err := l.scanVerified(t, earlier, func(b segment.Scanned) { _, _ = known.Apply(b.Batch) })
		if err != nil {
			return producer.Table{}, err
		}
	}
	return known, nil
}
