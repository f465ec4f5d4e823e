package incremental

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"odradek/connect/postgres/internal/source/catalog"
	"odradek/connect/postgres/internal/source/replication"
)

const (
	// chunkBytesMax bounds a chunk, apart from its last row. rowBytes is the estimated overhead.
	chunkBytesMax, rowBytes = 4 << 20, 1024
	// rereadsPerChunk is small, because those rows have large values.
	rereadsPerChunk = 32
	// writersMax bounds the transactions that a run remembers while it reads no chunks.
	writersMax = 10_000
)

// Run executes a job in one task.
type Run struct {
	*Job
	// Chunk has been read but not sent. It may be nil.
	Chunk *Chunk
	// ChunkRows is incremental.snapshot.chunk.size.
	ChunkRows int

	began   bool
	writers []uint32 // transactions that must be visible before the next chunk is read
	horizon uint64   // on a standby, so must all transactions before this one
	rowsMax int      // less than ChunkRows while rows are large
	// passed is a database snapshot all of whose transactions the stream has passed.
	passed string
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

// Ready reports whether the next chunk may be read. A run first waits for the table's open writers:
// their changes may predate the table's publication, or an earlier task may have sent them.
func (r *Run) Ready(ctx context.Context, conn *pgconn.PgConn, t *catalog.Table) (bool, error) {
	if !r.began {
		oids := []string{fmt.Sprint(t.OID)}
		for _, leaf := range t.Leaves {
			oids = append(oids, fmt.Sprint(leaf.OID))
		}
		rows, err := catalog.Query[struct{ XID uint32 }](ctx, conn, `
			WITH locks AS MATERIALIZED (SELECT * FROM pg_locks WHERE granted)
			SELECT transactionid::text::int8 AS xid FROM locks
			WHERE locktype = 'transactionid' AND virtualtransaction IN (
				SELECT virtualtransaction FROM locks JOIN pg_database d ON d.oid = database
				WHERE relation = ANY ($1) AND mode = 'RowExclusiveLock' AND datname = current_database())`,
			"{"+strings.Join(oids, ",")+"}")
		if err != nil {
			return false, err
		}
		for _, row := range rows {
			r.writers = append(r.writers, row.XID)
		}
	}
	v, err := readVisibility(ctx, conn)
	if err != nil {
		return false, err
	}
	if !r.began && v.Standby { // which does not see the primary's locks
		r.horizon = v.Xmax
	}
	r.began, r.writers = true, slices.DeleteFunc(r.writers, v.ended)
	return len(r.writers) == 0 && v.Xmin >= r.horizon, nil
}

// Read sets Chunk. It must follow Ready, in a READ COMMITTED transaction that has locked the table.
// While Truncate is set, the chunk is empty and only marks the place for that event.
func (r *Run) Read(ctx context.Context, conn *pgconn.PgConn, p Plan) error {
	c := &Chunk{plan: p, index: map[string]int{}}
	if !r.Truncate {
		if err := r.readRows(ctx, conn, c); err != nil {
			return err
		}
	}
	v, err := readVisibility(ctx, conn)
	if err != nil {
		return err
	}
	if c.snapshot = v.Text; v.Text != r.passed || v.Standby {
		wal, err := catalog.ReadWAL(ctx, conn)
		if err != nil {
			return err
		}
		c.End = replication.LSN(wal.Inserted)
		c.flushedAt = time.Now().Add(3 * time.Duration(wal.WriterDelayMS) * time.Millisecond)
	}
	r.Chunk = c
	return nil
}

func (r *Run) readRows(ctx context.Context, conn *pgconn.PgConn, c *Chunk) error {
	q, err := newQuery(ctx, conn, c.plan)
	if err != nil {
		return err
	}
	if r.Order != "" && r.Order != q.order || r.Scanned && r.Repeat {
		r.Progress = Progress{Rows: r.Rows}
	}
	if r.Order = q.order; r.Last == nil && !r.Scanned {
		if r.Last, err = q.last(ctx, conn); r.Last == nil {
			c.final = true
			return err
		}
	}
	if r.rowsMax == 0 {
		r.rowsMax = min(r.ChunkRows, chunkBytesMax/rowBytes)
	}
	var sql string
	if r.Scanned || len(r.Reread) >= rereadsPerChunk {
		c.rereads = min(len(r.Reread), rereadsPerChunk)
		sql = q.lookUp(r.Reread[:c.rereads])
	} else {
		sql = q.next(&r.Progress, r.rowsMax)
	}
	size, complete, err := c.fill(conn.ExecParams(ctx, sql, q.parameters, nil, nil, nil))
	if c.rereads == 0 {
		c.final = complete && len(c.Rows) < r.rowsMax || slices.Equal(c.last, r.Last)
		r.rowsMax = min(r.ChunkRows, 1+chunkBytesMax*len(c.Rows)/(size+1))
	}
	return err
}

// Sent records that the rows of Chunk have been sent.
func (r *Run) Sent(rows int) {
	c := r.Chunk
	r.Chunk, r.passed, r.Truncate = nil, c.snapshot, false
	r.Rows += int64(rows)
	r.Reread, r.Scanned = r.Reread[c.rereads:], r.Scanned || c.final
	if c.rereads == 0 && c.last != nil {
		r.After = c.last
	}
}

// Observe must be called for each change of the table that the stream sends.
func (r *Run) Observe(c Change) {
	if n := len(r.writers); n >= writersMax {
		r.began, r.writers = false, nil
	} else if r.began && (n == 0 || r.writers[n-1] != c.XID) {
		r.writers = append(r.writers, c.XID)
	}
	if r.Chunk != nil && len(r.Chunk.Rows) > 0 && !r.Chunk.apply(c) {
		r.Chunk = nil
	}
}

// Follow must be called for each change too, even while the job has no run. It has a row read again
// if it may have escaped the scan by a change of its key, and reports whether it did so.
func (j *Job) Follow(c Change, key []int) bool {
	if j.Order == "" && !j.Scanned || len(c.Old) == 0 || len(c.New) == 0 || c.complete() {
		return false
	}
	before, after := Values(c.Old, key), Values(c.New, key)
	if slices.Equal(before, after) || !j.mayLack(before) {
		return false
	}
	j.Revisit(after)
	return true
}
