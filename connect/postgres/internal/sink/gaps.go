package sink

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"time"

	"odradek/connect"
	"odradek/connect/internal/exact"
)

// A copy is incomplete if it is built from change events whose beginning has been deleted. It is
// complete again from the next snapshot or truncate of its source table. The sink reports the table
// as halted until then, but keeps reading, because that event arrives through the same topic.
//
// A gap is a row of routesTable without a target. It stays, because the topic may have further
// tables, and frontier.Whole shows whether it still matters for a table.
const (
	gapOrigin = "gap"
	loadGap   = "SELECT history FROM " + routesTable +
		" WHERE (connector, target, topic, partition, origin) = ($1, '', $2, $3, 'gap')"
	// findGaps lists each gap with the tables that it concerns, if any are known. Without
	// MATERIALIZED, the server may aggregate the tables again for each gap.
	findGaps = `WITH tables AS MATERIALIZED (
			SELECT topic, coalesce(nullif(target, ''), origin) AS name,
				max(origin) FILTER (WHERE target <> '') AS origin,
				max((history::json->>'Whole')::bigint) FILTER (WHERE target = '') AS whole,
				max((history::json->>'Announced')::bigint) FILTER (WHERE target = '') AS announced,
				max((history::json->'Truncated'->>0)::bigint) FILTER (WHERE target = '') AS truncated
			FROM ` + routesTable + ` WHERE connector = $1 AND origin <> 'gap' AND partition >= 0
			GROUP BY 1, 2)
		SELECT topic, partition, history, name, t.origin
		FROM ` + routesTable + ` g LEFT JOIN tables t USING (topic)
		WHERE (connector, target, g.origin) = ($1, '', 'gap')
			AND (history::json->>'Before')::bigint > coalesce(CASE
				WHEN history::json->>'Stale' = 'true' THEN truncated
				WHEN history::json->>'Reset' = 'true' THEN announced
				ELSE whole END, 0)
			AND ((history::json->>'ResetAt')::bigint <= nullif(truncated, 0)) IS NOT TRUE
		ORDER BY history::json->>'Stale', partition`
	// frontierAge takes a connector, a partition and a table. A very old row has a negative age.
	frontierAge = "coalesce((SELECT abs(age(xmin)::bigint) FROM " + routesTable + ofPartition +
		"(target, origin) = ('', $4)), 0)"

	// firstRecordTimeout is how long a partition must be silent to count as entirely expired.
	firstRecordTimeout = 10 * time.Second
)

// gap means that the tables of a partition lack the effect of its records before a time.
type gap struct {
	// Before is in milliseconds. It is the sink's time until the first record has arrived.
	Before int64
	// Captured means that the records are known to be change events. See also matters.
	Captured bool
	// Stale means that the tables have older rows, which the missing records may have deleted.
	Stale bool
	// Reset means that the source has changed to a new slot, and so has no events for some deletes.
	Reset bool `json:",omitempty"`
	// ResetAt is the time of the first event from that slot. Any later truncate closes the gap.
	ResetAt int64 `json:",omitempty"`
	// Prefix is the source's topic.prefix, if it is known.
	Prefix string `json:",omitempty"`
}

// matters reports whether the missing records were change events. A partition that has expired
// entirely may never get a record that shows it. The topic's other partitions then decide, or its
// name if they are all silent.
func (g gap) matters(topic string, routed bool, o origin) bool {
	if routed {
		return g.Captured || o.Table != ""
	}
	silent := time.Since(time.UnixMilli(g.Before)) > firstRecordTimeout
	return g.Captured || (silent && exact.TableTopic.MatchString(topic))
}

// copies reports whether each record replaces the row of its key.
func (o *options) copies() bool { return o.mode == upsertRow && o.keyMode != "kafka" }

// mayCopy includes a sink that stops until its insert.mode is set.
func (o *options) mayCopy() bool { return o.copies() || o.updatesUndecided }

func (s *offsetStore) logStart(p connect.TopicPartition) (int64, error) {
	if s.worker == nil {
		return 0, nil
	}
	return s.worker.LogStart(p)
}

func (s *offsetStore) loadGap(ctx context.Context, p *progress) (*gap, error) {
	rows, err := s.query(ctx, loadGap, s.task.Connector, p.Topic, p.Partition)
	if len(rows) == 0 {
		return nil, err
	}
	g := &gap{}
	return g, json.Unmarshal([]byte(rows[0][0]), g)
}

func (s *offsetStore) saveGap(ctx context.Context, p *progress, g gap) error {
	row := []any{p.Topic, p.Partition, gapOrigin, topicID(p.SinkOffset), toJSON(g)}
	return s.run(ctx, saveFrontiers, s.task.Connector, s.task.Deployment, toJSON([]any{row}))
}

// noteLateStart records a gap if a partition that is read for the first time has lost records.
func (s *offsetStore) noteLateStart(ctx context.Context, p *progress) error {
	start, err := s.logStart(p.TopicPartition)
	if err != nil || start == 0 {
		return err
	}
	if g, err := s.loadGap(ctx, p); g != nil || err != nil {
		return err
	}
	// Only change events can supply the table's name.
	captured := s.formatOf(p.Topic).usesSource
	return s.saveGap(ctx, p, gap{Before: time.Now().UnixMilli(), Captured: captured})
}

// noteRecreation records a gap if a copy has rows from a deleted topic of the same name.
func (s *offsetStore) noteRecreation(ctx context.Context, p *progress) error {
	copied, err := s.exists(ctx, "SELECT FROM "+routesTable+" WHERE (connector, topic, partition) = "+
		"($1, $2, $3) AND history::json->>'Replica' = 'true'", s.task.Connector, p.Topic, p.Partition)
	if err != nil {
		return err
	} else if copied && s.detectsLoss && !s.alwaysDetectsLoss {
		return s.saveGap(ctx, p, gap{Before: time.Now().UnixMilli(), Captured: true, Stale: true})
	}
	s.task.Logger.Warn("the topic was recreated and is read from its start; earlier rows remain",
		"partition", p.TopicPartition)
	return nil
}

// followGap dates the partition's gap by its first change event, and notes the start of a snapshot.
func (w *writer) followGap(ctx context.Context, r *route, record *connect.SinkRecord) error {
	c := &w.change
	if !w.mayCopy() || !c.captured {
		return nil
	}
	now := w.eventTime(record)[0]
	if c.beginsSnapshot {
		all, err := w.frontiersOf(ctx, r)
		if err != nil {
			return err
		}
		f := all.of(r.Partition)
		f.Whole = now
		if findHeader(record, exact.Snapshot) != nil {
			f.Announced = now
		}
		f.changed = true
	}
	if r.gapDated || !c.fromTable(record) {
		return nil
	}
	r.gapDated = true
	p := w.stored[r.TopicPartition]
	g, err := w.loadGap(ctx, p)
	if g == nil || g.Reset || err != nil {
		return err
	}
	g.Before = min(g.Before, now)
	g.Captured = true
	g.Prefix = c.prefix(record)
	return w.saveGap(ctx, p, *g)
}

// noteReset records a gap if the source starts over, and its copy has not been emptied for that.
// A table that has other sources too cannot be judged.
func (w *writer) noteReset(ctx context.Context, r *route, record *connect.SinkRecord) error {
	c := &w.change
	h := findHeader(record, exact.Snapshot)
	if h == nil || len(h.Value) == 0 || !w.copies() || !w.deletes || !r.saved || !r.table.exists() {
		return nil
	}
	all, err := w.frontiersOf(ctx, r)
	if err != nil {
		return err
	}
	if r.merged || differ(all.of(r.Partition).Source, c.sourceName()) ||
		c.op == "" && !ownsTopic(h.Value, r.Topic) {
		return nil
	}
	if filled, err := w.hasEarlierRows(ctx, r, len(all) > 1); !filled {
		return err
	}
	g := gap{Captured: true, Reset: true, ResetAt: w.eventTime(record)[0], Prefix: c.prefix(record)}
	// A snapshot that is already in the topic has not followed the remedy.
	g.Before = max(time.Now().UnixMilli(), g.ResetAt+1)
	return w.saveGap(ctx, w.stored[r.TopicPartition], g)
}

// hasEarlierRows reports whether a table has rows from before the current change. Other partitions
// may be ahead, so in a shared table only those count that are as old as this partition's frontier.
func (w *writer) hasEarlierRows(ctx context.Context, r *route, shared bool) (bool, error) {
	if err := w.send(ctx); err != nil {
		return false, err
	}
	rows := "SELECT FROM " + r.table.name
	if !shared || r.table.isView() {
		return w.exists(ctx, rows)
	}
	return w.exists(ctx, rows+" WHERE abs(age(xmin)::bigint) >= "+frontierAge,
		w.task.Connector, r.Topic, r.Partition, r.table.name)
}

// noteLateTable handles a missing table whose partition began at an offset that others had chosen.
func (w *writer) noteLateTable(ctx context.Context, r *route, record *connect.SinkRecord) error {
	ownTopic := strings.HasSuffix(r.Topic, r.origin.Table) // in a shared one, the table may be new
	if w.copies() && w.change.fromTable(record) && ownTopic {
		return w.openGap(ctx, record, w.eventTime(record)[0])
	}
	if w.locked { // otherwise the transaction is repeated
		w.task.Logger.Warn("creating a table that lacks the records before the consumer group's "+
			"offset; to write them, reset the connector's offsets", "table", r.table.name)
	}
	return nil
}

// openGap records that the current change's table lacks rows until a snapshot from a given time on.
func (w *writer) openGap(ctx context.Context, record *connect.SinkRecord, before int64) error {
	p := w.stored[record.Origin.TopicPartition]
	return w.saveGap(ctx, p, gap{Before: before, Captured: true, Prefix: w.change.prefix(record)})
}

// beginsSnapshot reports whether a record is the first of a table's snapshot.
func beginsSnapshot(r *connect.SinkRecord, marker string) bool {
	return marker == "first" || marker == "first_in_data_collection" ||
		findHeader(r, exact.Snapshot) != nil
}

// prefix returns the topic.prefix of the change's source, or "".
func (c *change) prefix(r *connect.SinkRecord) string {
	if h := findHeader(r, "__debezium.context.connectorLogicalName"); h != nil {
		return string(h.Value)
	}
	return stringField(c.source, "name")
}

// fromTable reports whether the change is a table's row, unlike an outbox message or a result that
// has inherited the source's headers.
func (c *change) fromTable(r *connect.SinkRecord) bool {
	return c.regular || c.op != "" || strings.HasPrefix(r.Origin.Topic, c.prefix(r)+".")
}

// reportGaps adds the incomplete tables of the assigned partitions to failures.
func (s *offsetStore) reportGaps(ctx context.Context, failures map[string]error) error {
	rows, err := s.query(ctx, findGaps, s.task.Connector)
	for _, r := range rows {
		var g gap
		var o origin
		p, table := r.partition(), r[3]
		if s.stored[p] == nil || json.Unmarshal([]byte(r[2]), &g) != nil {
			continue
		}
		_ = json.Unmarshal([]byte(r[4]), &o) // without a route, the topic names the source table
		if !g.matters(p.Topic, r[4] != "", o) {
			continue
		}
		failures["table "+cmp.Or(table, "of "+p.Topic)] = connect.Halt(fmt.Errorf("%s: %s %s; if the "+
			"source table is empty or gone, or to accept the copy as it is, stop the connector and set "+
			"its current offsets again (see odradek connect offsets --help)",
			p, g.advice(table), snapshotCommand(g.Prefix, o, p.Topic)))
	}
	return err
}

// advice returns the cause of a gap, and the steps up to the snapshot command.
func (g gap) advice(table string) string {
	if g.Reset {
		return "the source has started over with a new replication slot, so its copy may have rows " +
			"that were deleted meanwhile; run `DELETE FROM " + table + "` and then"
	}
	if g.Stale {
		return "the topic was recreated, so its copy may have deleted rows or lack others; run `" +
			"TRUNCATE " + cmp.Or(table, "TABLE") + "` and then"
	}
	return "its copy lacks rows whose change events were deleted or incomplete; if it has rows " +
		"from before a reset or from another sink, truncate it, because a snapshot deletes none; run"
}

var shellWord = regexp.MustCompile(`^[\w.-]+$`)

// snapshotCommand returns the command that has a source send a table again. Events do not name
// their connector, but it also responds to its topic.prefix.
func snapshotCommand(prefix string, o origin, topic string) string {
	words := []string{"SOURCE", "SCHEMA.TABLE"}
	if parts := exact.TableTopic.FindStringSubmatch(topic); parts != nil {
		words = parts[1:]
	}
	words[0] = cmp.Or(prefix, words[0])
	if o.Table != "" {
		words[1] = o.Schema + "." + o.Table
	}
	for i, word := range words {
		if !shellWord.MatchString(word) {
			words[i] = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
		}
	}
	return "`odradek connect snapshot " + strings.Join(words, " ") + "`"
}
