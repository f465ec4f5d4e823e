package sink

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"odradek/connect"
)

const (
	// pipelineBytesMax bounds the parameters that are queued before they are sent.
	pipelineBytesMax = 1 << 20
	// statementsMax bounds the prepared statements, and with them the cached tables.
	statementsMax   = 1000
	warningInterval = 10 * time.Second
)

// writer pipelines the statements of a transaction.
type writer struct {
	catalog
	task     *connect.Task
	prepared int
	warned   time.Time

	batch      pgconn.Batch
	queued     []queued
	queuedSize int

	// These are reused for each record.
	change      change
	shape, text []byte
	parameters  [][]byte
}

// queued describes a statement whose result is outstanding.
type queued struct {
	action action
	table  *table
	record *connect.SinkRecord
}

func newWriter(s *session, o *options, task *connect.Task) *writer {
	// text must start non-nil: parameters are slices of it, and a nil one would send an empty string
	// as NULL.
	return &writer{catalog: catalog{session: s, options: o, tables: map[tableName]*table{}},
		task: task, text: []byte{}}
}

// commit writes records in the open transaction and commits it.
func (w *writer) commit(ctx context.Context, records []connect.SinkRecord) error {
	for i := range records {
		err := w.write(ctx, &records[i])
		if err == nil && (w.queuedSize >= pipelineBytesMax || w.prepared >= statementsMax) {
			err = w.send(ctx)
		}
		if err == nil && w.prepared >= statementsMax {
			err = w.clearCache(ctx)
		}
		if err != nil {
			return err
		}
	}
	if err := w.send(ctx); err != nil {
		return err
	}
	return w.exec(ctx, "COMMIT")
}

// rollBack ends a failed transaction. It clears the cache, which may reflect rolled-back DDL.
func (w *writer) rollBack(ctx context.Context) error {
	w.clearQueue()
	if err := w.exec(ctx, "ROLLBACK"); err != nil {
		return err
	}
	return w.clearCache(ctx)
}

func (w *writer) clearQueue() { w.batch, w.queued, w.queuedSize = pgconn.Batch{}, w.queued[:0], 0 }

func (w *writer) clearCache(ctx context.Context) error {
	clear(w.tables)
	w.prepared = 0
	return w.exec(ctx, "DEALLOCATE ALL")
}

func (w *writer) write(ctx context.Context, r *connect.SinkRecord) error {
	c := &w.change
	if err := c.parse(r, w.options); err != nil || c.action == skip {
		return err
	}
	t, err := w.bind(ctx, c)
	if t == nil {
		return err
	}
	if err := w.followKeyChange(ctx, t, r); err != nil {
		return err
	}
	if c.op == "u" {
		c.addOmitted(t)
	}
	available := slices.DeleteFunc(c.values, w.unavailable)
	if len(available) < len(c.values) && c.action == upsertRow {
		c.action = patchRow
	}
	return w.queue(ctx, statement{c.action, t, c.key, available}, r)
}

func (w *writer) unavailable(v cell) bool { return v.omitted || w.placeholder.Matches(v.Data) }

func (w *writer) queue(ctx context.Context, s statement, r *connect.SinkRecord) error {
	name, err := w.prepare(ctx, s)
	if err != nil {
		return err
	}
	w.batch.ExecPrepared(name, w.parameters, nil, nil)
	w.queued = append(w.queued, queued{s.action, s.table, r})
	w.queuedSize += len(w.text) + 4*len(w.parameters)
	return nil
}

// prepare returns the name of a prepared statement and sets w.parameters for it.
func (w *writer) prepare(ctx context.Context, s statement) (string, error) {
	w.shape = s.appendShape(w.shape[:0])
	name, ok := s.table.statements[string(w.shape)]
	if !ok {
		oids, err := s.parameterTypes()
		if err != nil {
			return "", err
		}
		w.prepared++
		name = fmt.Sprint("s", w.prepared)
		if _, err := w.conn.Prepare(ctx, name, s.sql(), oids); err != nil {
			return "", fmt.Errorf("write to %s: %w", s.table.name, err)
		}
		s.table.statements[string(w.shape)] = name
	}
	return name, w.encode(s)
}

func (w *writer) encode(s statement) error {
	w.text, w.parameters = w.text[:0], w.parameters[:0]
	for _, cells := range [][]cell{s.key, s.values} {
		for _, v := range cells {
			if v.Data == nil {
				w.parameters = append(w.parameters, nil)
				continue
			}
			columnType := v.column.Type
			if v.literal {
				columnType = textColumn.Type
			}
			text, err := w.encoder.Append(w.text, v.Value, columnType)
			if err != nil {
				return badRecord("column %q of %s: %w", v.column.name, s.table.name, err)
			}
			w.text, w.parameters = text, append(w.parameters, text[len(w.text):])
		}
	}
	return nil
}

// send executes the queued statements in one round trip.
func (w *writer) send(ctx context.Context) error {
	if len(w.queued) == 0 {
		return nil
	}
	defer w.clearQueue()
	results, done := w.conn.ExecBatch(ctx, &w.batch), 0
	for ; done < len(w.queued) && results.NextResult(); done++ {
		tag, err := results.ResultReader().Close()
		if err != nil {
			break
		}
		if q := w.queued[done]; q.action == patchRow && tag.RowsAffected() > 0 {
			w.warn("inserted a row without its unchanged TOAST values", q.table, q.record)
		}
	}
	if err := results.Close(); err != nil {
		return fmt.Errorf("write to %s: %w", w.queued[min(done, len(w.queued)-1)].table.name, err)
	}
	return nil
}

func (w *writer) warn(message string, t *table, r *connect.SinkRecord) {
	if time.Since(w.warned) >= warningInterval {
		w.warned = time.Now()
		w.task.Logger.Warn(message+"; set REPLICA IDENTITY FULL on the source table",
			"table", t.name.String(), "record", r.Origin.String())
	}
}
