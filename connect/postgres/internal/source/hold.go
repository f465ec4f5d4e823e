package source

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"odradek/connect/postgres/internal/connection"
	"odradek/connect/postgres/internal/source/replication"
)

// heldField is the offset's field with the earliest LSN of a held table.
const heldField = "held_lsn"

// place returns the position after the current change.
func (t *transaction) place() hold {
	return hold{LSN: uint64(t.commit), Changes: t.changes}
}

// previous returns the position before the current change.
func (t *transaction) previous() hold {
	return hold{LSN: uint64(t.commit), Changes: t.changes - 1}
}

// admits reports whether a table's change between two positions is to be sent. unsent reports that
// it is after the position of the other tables.
func (s *source) admits(t *table, unsent bool, before, after hold) bool {
	if t.stopped {
		if t.Held == nil && unsent {
			s.hold(t, before)
		}
		return false
	} else if t.Held == nil {
		return unsent
	}
	if !t.Held.Before(after) {
		return false
	}
	t.Held, s.touched[t.Name] = new(after), true
	return true
}

// hold stops a table at a position.
func (s *source) hold(t *table, place hold) {
	if t.Held == nil {
		s.held = append(s.held, t)
	}
	t.Held, t.stopped, t.run, s.touched[t.Name] = &place, true, nil, true
}

// reject handles a change for which no record can be built. It is skipped only if a snapshot will
// take its place.
func (s *source) reject(t *table, oid uint32, cause error) {
	switch t.run = nil; {
	case t.Unsent && t.OID == oid:
	case uint64(s.transaction.commit) < t.SkipBefore:
		s.task.ReportLoss(t.part(), fmt.Errorf("skipped a change for a snapshot: %w", cause))
	default:
		s.hold(t, s.transaction.previous())
		s.report(t.part(), fmt.Errorf("%w; the slot retains WAL until the connector restarts with other "+
			"settings, or %s replaces such changes with the current rows", cause, s.snapshotCommand(t)))
	}
}

func (s *source) release(t *table) {
	t.Held, s.touched[t.Name] = nil, true
	s.held = slices.DeleteFunc(s.held, func(other *table) bool { return other == t })
	s.report(t.part(), nil)
}

// releaseCaughtUp must be called between transactions, when the stream has reached lsn.
func (s *source) releaseCaughtUp(lsn replication.LSN) {
	if len(s.held) == 0 || lsn < s.position.lsn || s.position.changes > 0 {
		return
	}
	for _, t := range slices.Clone(s.held) {
		if !t.stopped {
			s.logger.Info("held changes have caught up", "part", t.part())
			s.release(t)
		}
	}
}

// dropVoidHolds releases the tables whose changes the slot no longer has, because an operator or an
// earlier version has moved the offset.
func (s *source) dropVoidHolds(confirmed uint64) {
	for _, t := range slices.Clone(s.held) {
		if t.Held.LSN < confirmed || t.Held.LSN > uint64(s.position.lsn) {
			if t.Lapsed = true; t == s.logical {
				s.task.ReportLoss(t.part(), errors.New("the offset was moved while they were held back"))
			}
			s.release(t)
		}
	}
}

// earliest returns the first LSN that any table needs, with or without the stopped ones.
func (s *source) earliest(withStopped bool) replication.LSN {
	lsn := s.position.lsn
	for _, t := range s.held {
		if withStopped || !t.stopped {
			lsn = min(lsn, replication.LSN(t.Held.LSN))
		}
	}
	return lsn
}

// skipRejected restarts the stream for those of the tables that reject has stopped.
func (s *source) skipRejected(ctx context.Context, tables []*table) error {
	restart := false
	for _, t := range tables {
		if t.stopped && !slices.Contains(s.task.Suspended, t.part()) {
			t.stopped, t.SkipBefore, restart = false, s.latest.LSN, true
			s.report(t.part(), nil)
		}
	}
	if !restart {
		return nil
	}
	s.closeStream()
	if _, err := s.awaitSlot(ctx); err != nil {
		return err
	}
	sender, err := s.connect(ctx, true)
	if err != nil {
		return err
	}
	defer connection.Close(sender)
	return s.startStream(ctx, sender)
}
