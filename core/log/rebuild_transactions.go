package log

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"odradek/core/kafka"
	"odradek/core/task"
)

// RepairTransactionIndex checks every .txnindex file, and rebuilds those that are corrupt from the
// log. Appends continue meanwhile. AbortedTransactions does the same for the files that it needs.
func (l *Log) RepairTransactionIndex(t *task.Task) error {
	for _, s := range slices.Clone(l.chain.segments) {
		if err := l.verifyTransactionIndex(t, s); err != nil && !errors.Is(err, ErrInterrupted) {
			return err
		}
	}
	return l.Failed()
}

// verifyTransactionIndex reads a segment's whole .txnindex, and rebuilds it if necessary.
func (l *Log) verifyTransactionIndex(t *task.Task, s *segment) error {
	if !l.holds(l.cursorAt(s)) {
		return ErrInterrupted
	}
	s.acquire()
	defer s.release()
	if err := s.aborted.reload(t); !errors.Is(err, errUnverified) {
		return err
	}
	return l.rebuildTransactionIndex(t, s)
}

// rebuildTransactionIndex replaces an unverified index by the transactions that the segment's
// markers have aborted. It reads that segment and, if its producer snapshot is unusable, the ones
// before it. Concurrent calls share the work.
func (l *Log) rebuildTransactionIndex(t *task.Task, s *segment) error {
	l.integrity.rebuilding.acquire(t)
	defer l.integrity.rebuilding.release()
	x, at := &s.aborted, l.cursorAt(s)
	if x.trust != unverified {
		return nil
	}
	var appended []AbortedTransaction
	x.appended = &appended
	defer func() { x.appended = nil }()
	end := s.next
	found, err := l.traceAborted(t, s)
	if err == nil {
		err = l.acquireQuiet(t, at)
	}
	if err != nil {
		return fmt.Errorf("rebuild %s: %w", x.name, err)
	}
	defer l.maintenance.release()
	found, x.appended = append(dropAborted(found, end, s.next), appended...), nil
	corrupt := x.suspect // otherwise it only had no checksum
	if err := x.clear(); err != nil {
		return l.rebuildFailed(x.name, err)
	}
	s.rewrites++
	// States name the transactions until a checkpoint has synced the new file.
	for _, a := range found {
		x.add(a)
	}
	l.recentlyAborted = slices.Concat(dropAborted(l.recentlyAborted, s.base, math.MaxInt64),
		found, dropAborted(l.recentlyAborted, 0, s.next))
	l.writer.RequestCheckpoint()
	if corrupt {
		l.home.noteRebuilt(x.name)
	}
	return nil
}

// traceAborted returns the transactions that a segment's markers have aborted, in their order.
func (l *Log) traceAborted(t *task.Task, s *segment) (found []AbortedTransaction, err error) {
	// A transaction that only seems to be open has no records left, so it hides none.
	known, err := l.producersAtStart(t, s, func(kafka.Offset, *producers) bool { return true })
	if err != nil {
		return nil, err
	}
	err = l.scanVerified(t, s, func(b scanned) {
		if aborted, ok := known.apply(b.batch); ok {
			found = append(found, aborted)
		}
	})
	return found, err
}

// producersAtStart returns the producers at the base offset of a segment: those of the newest
// intact snapshot that is usable, updated with the batches after it.
func (l *Log) producersAtStart(
	t *task.Task, s *segment, usable func(kafka.Offset, *producers) bool,
) (known producers, err error) {
	segments := slices.Clone(l.chain.segments[:l.chain.find(s.base)+1])
	first := len(segments) - 1
	for ; first >= 0; first-- {
		base, intact := segments[first].base, false
		if known, intact, err = l.readSnapshot(t, base); err != nil {
			return producers{}, err
		}
		if intact && usable(base, &known) {
			break
		}
		known.clear()
	}
	for _, earlier := range segments[max(first, 0) : len(segments)-1] {
		err := l.scanVerified(t, earlier, func(b scanned) { _, _ = known.apply(b.batch) })
		if err != nil {
			return producers{}, err
		}
	}
	return known, nil
}
