package source

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"odradek/connect/postgres/internal/connection"
	"odradek/connect/postgres/internal/source/catalog"
	"odradek/connect/postgres/internal/source/event"
	"odradek/connect/postgres/internal/source/replication"
)

// snapshot is a blocking snapshot. It sees exactly the transactions that committed before lsn.
// It reads one row ahead to detect the last row of each table. TCP flow control suspends the query
// between polls. It locks only the table that it is reading: thousands of locks would fill the
// server's lock table, and make the statements of other sessions fail.
type snapshot struct {
	lsn   replication.LSN
	time  time.Time
	scans []*scan

	conn      *pgconn.PgConn
	stop      func() // ends yieldLocks
	yielded   atomic.Bool
	abandoned bool

	current  int                  // index in scans for the next row
	previous int                  // index in scans for the last row added to a batch, or -1
	result   *pgconn.ResultReader // positioned at the next row
	cells    []replication.Cell
	rows     int64
}

// beginSnapshot imports a slot's snapshot for the tables that await a blocking one.
func (s *source) beginSnapshot(ctx context.Context, exported string, lsn replication.LSN) error {
	conn, err := s.connect(ctx, false)
	if err != nil {
		return err
	}
	snap := &snapshot{conn: conn, lsn: lsn, time: time.Now(), previous: -1}
	snap.stop = s.background(func(ctx context.Context) {
		s.yieldLocks(ctx, conn.PID(), &snap.yielded)
	})
	s.snapshot = snap
	err = conn.Exec(ctx, "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SET TRANSACTION SNAPSHOT '"+
		strings.ReplaceAll(exported, "'", "''")+"'; "+limitLockWaits+"; SAVEPOINT unlocked").Close()
	if err != nil {
		return fmt.Errorf("import the slot's snapshot: %w", err)
	}
	for _, t := range s.sortedTables() {
		if t.awaitsBlocking() {
			t.blocking, t.Jobs[0].Rows = s.newScan(t, t.Jobs[0]), 0
			snap.scans = append(snap.scans, t.blocking)
		}
	}
	s.logger.Info("snapshot started", "tables", len(snap.scans), "lsn", lsn.String())
	return nil
}

func (s *source) readSnapshot(ctx context.Context) error {
	snap := s.snapshot
	s.batch.Begin(0, snap.time)
	if snap.result == nil {
		if err := s.nextRow(ctx); err != nil {
			return err
		}
	}
	for snap.current < len(snap.scans) {
		if s.batchIsFull() {
			return nil
		}
		index, scan, size, start := snap.current, snap.scans[snap.current], 0, len(s.batch.Records)
		snap.cells, size = replication.AppendCells(snap.cells[:0], snap.result.Values())
		s.batchBytes += size + rowBytes + cellBytes*len(snap.cells)
		scan.sent++
		if err := s.nextRow(ctx); err != nil {
			return err
		}
		if err := s.batch.Read(scan.events, snap.cells, snap.lsn, snap.marker(index)); err != nil {
			if err := s.skipScan(ctx, index, err); err != nil {
				return err
			}
		}
		if scan.sent == 1 {
			s.announce(scan.table, scan.job, start)
		}
		s.attribute(scan.table, scan.OID, start)
		snap.previous = index
		snap.rows++
	}
	if !snap.abandoned {
		s.logger.Info("snapshot finished", "rows", snap.rows)
	}
	s.endSnapshot()
	s.position.snapshot, s.urgent = false, true
	// Restore the stream's transaction: the stream may have paused just after a Begin message.
	s.batch.Begin(s.transaction.xid, s.transaction.time)
	return nil
}

// nextRow moves to the next row of any table, and finishes the jobs of the tables that it leaves.
func (s *source) nextRow(ctx context.Context) error {
	for snap := s.snapshot; snap.current < len(snap.scans); snap.current++ {
		scan := snap.scans[snap.current]
		if scan.table.Held != nil { // since the snapshot began; its rows must follow the held changes
			continue
		}
		var err error
		if snap.result == nil {
			err = s.startScan(ctx, scan)
		}
		if err == nil {
			if scan.table.blocking != nil && snap.result.NextRow() {
				return nil
			}
			_, err = snap.result.Close()
		}
		unlockErr := snap.conn.Exec(ctx, "ROLLBACK TO unlocked").Close()
		switch snap.result = nil; {
		case err != nil && snap.yielded.Load() && s.snapshotMode != "initial_only":
			s.abandonSnapshot()
			return nil
		case err != nil && (unlockErr != nil || s.conn.IsClosed()):
			return s.scanError(scan.table, err)
		case err != nil:
			if err := s.failScan(scan, err); err != nil {
				return err
			}
		case scan.table.blocking != nil:
			scan.job.Rows = scan.sent
			s.finishJob(scan.table, scan.job)
		}
	}
	return nil
}

// startScan locks a table and starts its query. It returns errTableChanged if the table is no
// longer as the snapshot sees it: a rewritten one would appear empty.
func (s *source) startScan(ctx context.Context, c *scan) error {
	snap, t := s.snapshot, c.table
	if t.current == nil || !slices.Contains(t.Jobs, c.job) {
		return errTableChanged
	}
	planned, err := s.planScan(ctx, snap.conn, t, c.job)
	if err != nil {
		return err
	}
	if altered, err := catalog.Altered(ctx, snap.conn, t.OID); altered || err != nil {
		return cmp.Or(err, errTableChanged)
	}
	*c = *planned
	snap.result = snap.conn.ExecParams(ctx, c.Query, nil, nil, nil, nil)
	return nil
}

// skipScan gives up a table with a row that cannot be decoded.
func (s *source) skipScan(ctx context.Context, index int, cause error) error {
	scan := s.snapshot.scans[index]
	scan.job.Blocking = false
	s.enqueue(scan.table, *scan.job) // it has been finished if that was the last row
	if err := s.failScan(scan, cause); err != nil || s.snapshot.current != index {
		return err
	}
	return s.nextRow(ctx)
}

// failScan leaves a table to a later incremental snapshot.
func (s *source) failScan(scan *scan, cause error) error {
	t := scan.table
	scan.job.Blocking = false
	if t.blocking, s.touched[t.Name] = nil, true; scan.sent == 0 {
		return s.failJob(t, cause, afterFailure)
	}
	return s.failJob(t, s.partialReadError(t, cause), afterPartialRead)
}

// abandonSnapshot leaves the unfinished tables to incremental snapshots, after yieldLocks.
func (s *source) abandonSnapshot() {
	snap := s.snapshot
	s.logger.Warn("the snapshot released its locks for another session, and continues incrementally",
		"repeated", snap.scans[snap.current].table.Name.String())
	for _, scan := range snap.scans[snap.current:] {
		scan.job.Blocking, s.touched[scan.table.Name] = false, true
	}
	snap.current, snap.abandoned = len(snap.scans), true
}

func (s *source) endSnapshot() {
	if snap := s.snapshot; snap != nil {
		for _, scan := range snap.scans {
			scan.table.blocking = nil
		}
		snap.stop()
		connection.Close(snap.conn)
		s.snapshot = nil
	}
}

// marker returns the event.Marker of the row just read from the given scan. s must already have
// advanced to the next row.
func (s *snapshot) marker(scan int) event.Marker {
	switch {
	case s.current == len(s.scans):
		return event.Last
	case s.current != scan:
		return event.LastInTable
	case s.previous == scan:
		return event.Middle
	case scan == 0:
		return event.First
	}
	return event.FirstInTable
}
