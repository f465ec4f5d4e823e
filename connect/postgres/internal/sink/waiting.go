package sink

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"unicode/utf8"

	"github.com/jackc/pgx/v5/pgconn"

	"odradek/connect"
)

// Partitions have no common order, so a valid change can violate a constraint until another one
// arrives. Such a change waits in waitingTable, which commits with the offsets. Later changes of
// the same row are merged into it, because the state that it needs may have passed for good.
const (
	// These bound the waiting changes of one table. A topic that reaches them stays stopped if the
	// changes refer to later rows of the same topic.
	waitingRowsMax, waitingBytesMax = 20_000, 64 << 20

	oneWaiting = " FROM " + waitingTable + " WHERE (connector, target, id) = ($1, $2, $3)"
	addWaiting = "INSERT INTO " + waitingTable + ` VALUES ($1, $2, $3, $4, $5, $6)
		ON CONFLICT (connector, target, id) DO UPDATE SET record = $4, change = $5, cause = $6`

	disableForeignKeys = "drop the constraint or, for a foreign key, add " +
		"options=-c%20session_replication_role=replica to connection.url"
)

// errNeedsSavepoints restarts a transaction so that each change can fail on its own.
var errNeedsSavepoints = errors.New("the transaction needs savepoints")

// rowChange is an encoded change of one row, as waitingTable stores it.
type rowChange struct {
	// Action is "insert", "upsert", "update" or "delete".
	Action string
	// Key and Values map column names to text, or to nil for NULL.
	Key, Values map[string]*string
	// Guarded means that a change must not cascade to tables that a sink writes. Their own events
	// may be ahead, and the cascade would then reach rows that it did not reach in the source.
	Guarded bool `json:",omitempty"`
	// Lacks and OldRow are those of the change.
	Lacks  []string `json:",omitempty"`
	OldRow string   `json:",omitempty"`

	table *table
	id    string
}

var actionNames = map[action]string{insertRow: "insert", upsertRow: "upsert", patchRow: "upsert",
	amendRow: "upsert", updateRow: "update", deleteRow: "delete"}

// backlog indexes the waiting changes of a table.
type backlog struct {
	ids   map[string]bool
	bytes int
}

// loadBacklogs runs in each transaction, because any task may apply a waiting change.
func (w *writer) loadBacklogs(ctx context.Context) error {
	clear(w.waiting)
	rows, err := w.query(ctx, "SELECT target, id, octet_length(change) FROM "+waitingTable+
		" WHERE connector = $1", w.task.Connector)
	for _, r := range rows {
		w.addToBacklog(r[0], r[1], int(r.integer(2)))
	}
	return err
}

func (w *writer) addToBacklog(target, id string, bytes int) (full bool) {
	b := w.waiting[target]
	if b == nil {
		b = &backlog{ids: map[string]bool{}}
		w.waiting[target] = b
	}
	if !b.ids[id] {
		b.ids[id], b.bytes = true, b.bytes+bytes
	}
	return len(b.ids) > waitingRowsMax || b.bytes > waitingBytesMax
}

// rowID identifies the row of the encoded statement s.
func (w *writer) rowID(s statement, r *connect.SinkRecord) string {
	_, unique := s.table.keyOn(s.key)
	if len(s.key) == 0 || s.action == insertRow && !unique && !w.deletes {
		return topicID(w.stored[r.Origin.TopicPartition].SinkOffset) + " " + r.Origin.String()
	}
	return fmt.Sprintf("%x", sha256.Sum256([]byte(toJSON(byColumn(s.key, w.parameters)))))
}

func byColumn(cells []cell, parameters [][]byte) map[string]*string {
	values := make(map[string]*string, len(cells))
	for i, c := range cells {
		if values[c.column.name] = nil; parameters[i] != nil {
			values[c.column.name] = new(string(parameters[i]))
		}
	}
	return values
}

// findWaiting locks and returns the waiting change of the encoded statement's row, or nil.
func (w *writer) findWaiting(ctx context.Context, s statement, r *connect.SinkRecord) (
	*rowChange, error,
) {
	if b := w.waiting[s.table.name]; b == nil || !b.ids[w.rowID(s, r)] {
		return nil, nil
	}
	rows, err := w.query(ctx, "SELECT change"+oneWaiting+" FOR UPDATE",
		w.task.Connector, s.table.name, w.rowID(s, r))
	if len(rows) == 0 {
		return nil, err
	}
	c := &rowChange{}
	return c, json.Unmarshal([]byte(rows[0][0]), c)
}

// applyOrWait applies the encoded statement s together with the row's earlier change, if any.
func (w *writer) applyOrWait(ctx context.Context, s statement, prepared string, q queued,
	earlier *rowChange) error {
	if slices.ContainsFunc(w.parameters, func(p []byte) bool { return !utf8.Valid(p) }) {
		return badRecord("a value for %s is not valid UTF-8", s.table.name)
	}
	c := &rowChange{Action: actionNames[s.action], Key: byColumn(s.key, w.parameters),
		Values: byColumn(s.values, w.parameters[len(s.key):]), Guarded: w.guards(s),
		Lacks: w.change.lacks, OldRow: w.change.oldRow, table: s.table, id: w.rowID(s, q.record)}
	if err := c.merge(earlier); err != nil {
		return err
	}
	cause, err := w.attempt(ctx, func() error {
		if earlier != nil || c.Guarded {
			if err := w.requireRow(ctx, c); err != nil {
				return err
			}
			return w.applyJointly(ctx, []*rowChange{c}, false)
		}
		tag, err := w.conn.ExecPrepared(ctx, prepared, w.parameters, nil, nil).Close()
		return cmp.Or(err, w.checkResult(q, tag.RowsAffected()))
	})
	switch {
	case err != nil || cause == nil && earlier == nil:
		return err
	case cause == nil:
		delete(w.waiting[s.table.name].ids, c.id)
		return w.run(ctx, "DELETE"+oneWaiting, w.task.Connector, s.table.name, c.id)
	case c.Action == "delete" && earlier != nil && earlier.Action == "delete":
		return nil // the tombstone after a delete event, which keeps waiting
	case !w.mayWait(cause, q) || w.repeatsKey(cause, s):
		return fmt.Errorf("write to %s: %w", s.table.name, w.adviseGrant(cause, s.table))
	}
	text := toJSON(c)
	full := w.addToBacklog(s.table.name, c.id, len(text)) && earlier == nil
	if errors.Is(cause, errLacksValues) {
		if full {
			return w.openGap(ctx, q.record, w.eventTime(q.record)[0]+1)
		}
		cause = w.explainLack(q.record)
	}
	if full || w.temporary {
		return fmt.Errorf("write to %s: %v; no more rows can wait in %s, so the topic is retried "+
			"until the others have caught up; if it stays stopped, %s",
			s.table.name, cause, waitingTable, disableForeignKeys)
	}
	return w.run(ctx, addWaiting, w.task.Connector, s.table.name, c.id, q.record.Origin, text, cause)
}

// merge makes c include the effect of an earlier change of its row.
func (c *rowChange) merge(earlier *rowChange) error {
	switch {
	case earlier == nil || len(c.Key) == 0:
	case earlier.Action == "delete" && (c.Action == "delete" || c.Action == "update"):
		c.Action, c.Values, c.Guarded = "delete", nil, c.Guarded || earlier.Guarded
	case earlier.Action == "delete":
		c.Action = "upsert"
	case c.Action == "insert":
		return badRecord("a row with the same key is waiting to be inserted into %s", c.table.name)
	case c.Action != "delete" && earlier.Values != nil:
		c.mergeLacks(earlier)
		maps.Copy(earlier.Values, c.Values)
		c.Values, c.Guarded = earlier.Values, c.Guarded || earlier.Guarded
	}
	return nil
}

func (w *writer) guards(s statement) bool {
	return w.waits && w.change.captured && s.table.references != nil && len(s.key) > 0 &&
		(s.action == deleteRow && s.table.cascades() || slices.ContainsFunc(s.values, cascades))
}

// mayWait reports whether the order of records can explain an error.
func (w *writer) mayWait(err error, q queued) bool {
	if errors.Is(err, errLacksValues) {
		return true
	}
	// The source has validated a change event. Any other record may be a true orphan or duplicate.
	if !w.waits || w.task.Tolerant && !q.captured && !w.alwaysWaits {
		return false
	}
	if errors.Is(err, errCascades) || hasState(err, foreignKey, restrict) {
		return true
	}
	if !hasState(err, unique, exclusion) || w.mode == insertRow && !w.deletes {
		return false
	}
	t, topic := q.route.table, q.route.Topic
	return q.captured || q.route.shared || w.task.Count > 1 || w.waiting[t.name] != nil ||
		w.stored[connect.TopicPartition{Topic: topic, Partition: 1}] != nil ||
		slices.ContainsFunc(t.keys, func(k uniqueKey) bool { return k.deferrable })
}

// repeatsKey reports whether an insert failed because its own key exists.
func (w *writer) repeatsKey(err error, s statement) bool {
	e, _ := errors.AsType[*pgconn.PgError](err)
	key, found := s.table.keyOn(s.key)
	return s.action == insertRow && found && key.name == cmp.Or(e, &pgconn.PgError{}).ConstraintName
}

func (w *writer) discardWaiting(ctx context.Context, t *table) error {
	delete(w.waiting, t.name)
	return w.run(ctx, "DELETE FROM "+waitingTable+" WHERE (connector, target) = ($1, $2)",
		w.task.Connector, t.name)
}
