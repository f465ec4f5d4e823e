package source

import (
	"context"
	"slices"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"odradek/connect/postgres/internal/source/catalog"
	"odradek/connect/postgres/internal/source/replication"
)

// flushDelay is how long a watermark waits for another session's commit to flush the WAL.
const flushDelay = 50 * time.Millisecond

// watermark is a position after every transaction that the last chunk could see.
type watermark struct {
	LSN replication.LSN

	snapshot string    // the visibility that LSN covers
	flushAt  time.Time // zero if no flush is to be requested
}

func (w *watermark) update(ctx context.Context, conn *pgconn.PgConn) error {
	v, err := readVisibility(ctx, conn)
	if err != nil || v.Text == w.snapshot && !v.Standby { // a standby omits running transactions
		return err
	}
	end, err := catalog.ReadWALEnd(ctx, conn)
	if err != nil {
		return err
	}
	if *w = (watermark{LSN: replication.LSN(end), snapshot: v.Text}); !v.Standby {
		w.flushAt = time.Now().Add(flushDelay)
	}
	return nil
}

// Reached reports whether a position of the stream is at or after the watermark. An idle server
// need not flush its last WAL records, so Reached commits an empty transaction if necessary.
func (w *watermark) Reached(
	ctx context.Context, conn *pgconn.PgConn, at replication.LSN,
) (_ bool, err error) {
	if at < w.LSN && !w.flushAt.IsZero() && time.Now().After(w.flushAt) {
		w.flushAt = time.Time{}
		_, err = catalog.Query[struct{}](ctx, conn,
			"SELECT pg_current_xact_id() WHERE pg_current_wal_flush_lsn() < $1", w.LSN)
	}
	return at >= w.LSN, err
}

// isVisible reports whether queries see a transaction that the stream has sent.
func isVisible(ctx context.Context, conn *pgconn.PgConn, xid uint32) (bool, error) {
	v, err := readVisibility(ctx, conn)
	return err == nil && v.ended(xid), err
}

// visibility is the result of pg_current_snapshot.
type visibility struct {
	Text       string
	Xmin, Xmax uint64
	Running    []uint64
	Standby    bool
}

func readVisibility(ctx context.Context, conn *pgconn.PgConn) (visibility, error) {
	rows, err := catalog.Query[visibility](ctx, conn, `
		SELECT s::text AS text, pg_snapshot_xmin(s)::text::int8 AS xmin,
			pg_snapshot_xmax(s)::text::int8 AS xmax, pg_is_in_recovery() AS standby,
			ARRAY(SELECT pg_snapshot_xip(s)::text::int8) AS running FROM pg_current_snapshot() s`)
	if err != nil {
		return visibility{}, err
	}
	return rows[0], nil
}

func (v visibility) ended(xid uint32) bool {
	return int32(xid-uint32(v.Xmax)) < 0 &&
		!slices.ContainsFunc(v.Running, func(running uint64) bool { return uint32(running) == xid })
}
