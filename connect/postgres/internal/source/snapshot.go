package source

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"odradek/connect/postgres/internal/source/catalog"
	"odradek/connect/postgres/internal/source/event"
	"odradek/connect/postgres/internal/source/replication"
)

// snapshot reads the tables as of lsn: it sees exactly the transactions that committed before lsn.
// It reads one row ahead to detect the last row of each table. TCP flow control suspends the query
// between polls.
type snapshot struct {
	lsn   replication.LSN
	time  time.Time
	scans []scan

	current  int                  // index in scans for the next row
	previous int                  // index in scans for the last row added to a batch, or -1
	result   *pgconn.ResultReader // positioned at the next row
	cells    []replication.Cell
	rows     int64
}

func (s *source) beginSnapshot(ctx context.Context, exported string, lsn replication.LSN) error {
	err := s.exec(ctx, "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; "+
		"SET TRANSACTION SNAPSHOT '"+strings.ReplaceAll(exported, "'", "''")+"'")
	if err != nil {
		return fmt.Errorf("import the slot's snapshot: %w", err)
	}
	scans, err := s.planScans(ctx, true)
	if err != nil {
		return err
	}
	// A table that was rewritten before planScans locked it would appear empty.
	tables, err := catalog.ReadTables(ctx, s.conn, s.publication)
	if err != nil {
		return fmt.Errorf("list the tables: %w", err)
	}
	for _, t := range tables {
		if t.Rewritten && s.captures(t.Name, t.Root) {
			return fmt.Errorf("table %s was rewritten as the snapshot began; restart the task", t.Name)
		}
	}
	s.snapshot = &snapshot{lsn: lsn, time: time.Now(), scans: scans, previous: -1}
	s.logger.Info("snapshot started", "tables", len(scans), "lsn", lsn.String())
	return nil
}

func (s *source) readSnapshot(ctx context.Context) error {
	snap := s.snapshot
	if snap.rows == 0 {
		s.position.snapshot = true
		s.batch.Begin(0, snap.time)
		if err := snap.advance(ctx, s.conn); err != nil {
			return err
		}
	}
	for snap.current < len(snap.scans) {
		if s.batchIsFull() {
			return nil
		}
		scan := snap.current
		s.batchBytes += snap.copyRow()
		if err := snap.advance(ctx, s.conn); err != nil {
			return err
		}
		err := s.batch.Read(snap.scans[scan].table, snap.cells, snap.lsn, snap.marker(scan))
		if err != nil {
			return err
		}
		snap.previous = scan
		snap.rows++
	}
	s.logger.Info("snapshot finished", "rows", snap.rows)
	s.snapshot, s.position.snapshot, s.nextHeartbeat = nil, false, time.Time{}
	// Restore the stream's transaction: the stream may have paused just after a Begin message.
	s.batch.Begin(s.transaction.xid, s.transaction.time)
	return s.exec(ctx, "COMMIT")
}

// advance moves to the next row of any table.
func (s *snapshot) advance(ctx context.Context, conn *pgconn.PgConn) error {
	for ; s.current < len(s.scans); s.current++ {
		if s.result == nil {
			s.result = conn.ExecParams(ctx, s.scans[s.current].query, nil, nil, nil, nil)
		}
		if s.result.NextRow() {
			return nil
		}
		if _, err := s.result.Close(); err != nil {
			return fmt.Errorf("snapshot table %s: %w", s.scans[s.current].table.Name, err)
		}
		s.result = nil
	}
	return nil
}

// copyRow copies the next row to s.cells with one allocation, and returns its estimated size.
func (s *snapshot) copyRow() (size int) {
	values := s.result.Values()
	for _, value := range values {
		size += len(value)
	}
	var text strings.Builder
	text.Grow(size)
	s.cells = s.cells[:0]
	for _, value := range values {
		cell := replication.Cell{Kind: replication.Null}
		if value != nil {
			text.Write(value)
			cell = replication.Cell{Kind: replication.Text, Text: text.String()[text.Len()-len(value):]}
		}
		s.cells = append(s.cells, cell)
	}
	return size + rowBytes + cellBytes*len(values)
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
