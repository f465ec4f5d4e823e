package sink

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"odradek/connect"
	"odradek/connect/internal/exact"
)

// A truncate event is in one partition, but concerns the rows of all. If truncates apply, each
// partition therefore stores its frontier in each table. An event from before another partition's
// truncate is skipped, and a partition whose later rows a truncate removes is replayed. Writers
// share ddlLock, and a truncate holds it alone.

// A frontier is a row of routesTable without a target, whose origin is the name of the table.
const (
	// loadFrontiers also finds the table's routes that await a replay.
	loadFrontiers = "SELECT topic, partition, history, target <> '' FROM " + routesTable +
		` WHERE (connector, topic) = ($1, $2)
		AND ((target, origin) = ('', $3) OR (target = $3 AND relation = 0))`
	saveFrontiers = "INSERT INTO " + routesTable + ` SELECT $1, '', r->>0, (r->>1)::integer, r->>2,
		r->>3, $2, 0, 0, 0, r->>4 FROM jsonb_array_elements($3) r
		ON CONFLICT (connector, target, topic, partition, origin)
		DO UPDATE SET history = excluded.history`
	// markOvertaken is markLost for a partition that needs only the records after the time $5.
	markOvertaken = "UPDATE " + routesTable + " SET relation = 0, written = " + transactionID + `,
		history = history::jsonb || jsonb_build_object('Overtaken', $5::bigint)
		WHERE (connector, target, topic, partition) = ($1, $2, $3, $4)`
)

// errNeedsOwnTransaction makes isolate split the batch.
var errNeedsOwnTransaction = errors.New("a truncate event needs its own transaction")

// frontier has the times of a partition's last event with a row, and of its last truncate.
type frontier struct {
	Written, Truncated eventTime
	// Streamed means that the truncate was a statement, and not the start of a snapshot.
	Streamed bool `json:",omitempty"`
	// The truncate is the record before the offset End in the topic with TopicID.
	TopicID [16]byte
	End     int64
	// Whole is the time from which the topic has all rows: that of a snapshot or a truncate.
	Whole int64 `json:",omitempty"`
	// Announced is the time of the last snapshot that a user or a new slot has caused, unlike one that
	// a restart of the source repeats.
	Announced int64 `json:",omitempty"`
	// Source is the sourceName of the partition's rows, or severalSources.
	Source  string `json:",omitempty"`
	changed bool
}

const severalSources = "*"

// sourceName identifies the connector and database of an event. It is empty if they are unknown.
func (c *change) sourceName() string {
	if name := stringField(c.source, "name"); name != "" {
		return name + " " + stringField(c.source, "db")
	}
	return ""
}

// covers reports whether a record is being replayed for the sake of another table. Repeating its
// truncate could make two partitions replay each other forever.
func (f *frontier) covers(topicID [16]byte, offset int64) bool {
	return offset < f.End && f.TopicID == topicID && topicID != [16]byte{}
}

type topicTable struct{ topic, table string }

// frontiers are those of one topicTable, by partition.
type frontiers map[int32]*frontier

func (all frontiers) of(partition int32) *frontier {
	if all[partition] == nil {
		all[partition] = &frontier{}
	}
	return all[partition]
}

// eventTime has the source connector's time, the LSN and the source database's time. The last two
// are 0 if they are unknown.
type eventTime [3]int64

// eventTime prefers the source's clock, because brokers may set the timestamps of records.
func (w *writer) eventTime(r *connect.SinkRecord) eventTime {
	m := w.change.moment()
	field, _ := r.Value.Field("ts_ms")
	if millis, ok := field.Data.(int64); ok && w.change.op != "" {
		m[0] = millis
	}
	field, _ = w.change.source.Field("ts_ms")
	committed, _ := field.Data.(int64)
	return eventTime{m[0], m[1], committed}
}

// obsoletes reports whether two of the three times agree that t is before the frontier's truncate.
// The LSNs of a database that is loaded from a dump start again, and the connector can move to a
// worker whose clock is behind.
func (f *frontier) obsoletes(t eventTime) bool {
	truncated := f.Truncated
	hasBoth := t[1] > 0 && t[2] > 0
	if f.Streamed && hasBoth && t[1] < truncated[1] && t[2] <= truncated[2] {
		return true
	}
	if truncated == (eventTime{}) || slices.Compare(t[:], truncated[:]) >= 0 {
		return false
	}
	return t[1] <= truncated[1] || (t[2] > 0 && t[2] < truncated[2])
}

// parseUnwrappedTruncate interprets a truncate event that has lost its envelope. Unwrapped rows do
// not name their source table, so only the topic's name shows that they all have the same.
func (c *change) parseUnwrappedTruncate(r *connect.SinkRecord, o *options) (err error) {
	c.captured = true
	err = c.remove(truncateTable, o.truncates, o.truncatesUndecided, o)
	if err != nil || c.action == skip {
		return err
	}
	ownTopic := ownsTopic(findHeader(r, exact.Truncate).Value, r.Origin.Topic)
	if c.action == truncateTable && !ownTopic && !(o.merges && o.alwaysTruncates) {
		return errors.New("an unwrapped truncate event could also delete rows of other source " +
			"tables, or rows that are marked as deleted; set truncate.enabled=false to skip the event, " +
			"or truncate.enabled=true and table.merging.enabled=true to apply it")
	}
	c.time = r.Origin.Time.UnixMilli()
	c.origin, err = o.formatOf(r.Topic).origin(r.Topic, c.source)
	return err
}

// ownsTopic reports whether a topic is named after a schema.table. A router often leaves only the
// table's name. In another schema, that may be one of many tenants' tables that share the topic.
func ownsTopic(source []byte, topic string) bool {
	table := strings.TrimPrefix(string(source), "public.")
	return table != "" && strings.HasSuffix("."+topic, "."+table)
}

// order advances the frontier to the current change, unless a truncate has made it obsolete.
func (w *writer) order(ctx context.Context, r *route, record *connect.SinkRecord) (
	obsolete bool, err error,
) {
	at := w.eventTime(record)
	truncates := w.change.action == truncateTable
	switch {
	case truncates && !w.alone:
		return false, errNeedsOwnTransaction
	case truncates && !w.locked:
		return false, errNeedsDDLLock
	}
	all, err := w.frontiersOf(ctx, r)
	if err != nil {
		return false, err
	}
	for partition, f := range all {
		repeated := truncates && at == f.Truncated
		if partition != r.Partition && (repeated || f.obsoletes(at)) {
			return true, nil
		}
	}
	own := all.of(r.Partition)
	id := w.stored[r.TopicPartition].TopicID
	if w.mode == upsertRow && own.covers(id, record.Origin.Offset) {
		return true, nil
	}
	own.changed = true
	if truncates {
		own.TopicID = id
		own.End = record.Origin.Offset + 1
		own.Truncated = at
		own.Whole = at[0]
		transaction, _ := w.change.source.Field("txId")
		own.Streamed = transaction.Data != nil
		return false, w.replayLaterRows(ctx, r, all)
	}
	own.Written = at
	if source := w.change.sourceName(); differ(own.Source, source) {
		own.Source = severalSources
	} else if source != "" {
		own.Source = source
	}
	return false, nil
}

// frontiersOf loads the frontiers of a route's topic and table, once per transaction.
func (w *writer) frontiersOf(ctx context.Context, r *route) (frontiers, error) {
	key := topicTable{r.Topic, r.table.name}
	if all, loaded := w.frontiers[key]; loaded {
		return all, nil
	}
	rows, err := w.query(ctx, loadFrontiers, w.task.Connector, key.topic, key.table)
	all := frontiers{}
	for _, row := range rows {
		switch p := row.partition(); {
		case !row.flag(3):
			all[p.Partition] = &frontier{}
			err = errors.Join(err, json.Unmarshal([]byte(row[2]), all[p.Partition]))
		case w.detectsLoss && w.stored[p] != nil:
			return nil, auditError{key.table}
		}
	}
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", routesTable, err)
	}
	w.frontiers[key] = all
	return all, nil
}

// replayLaterRows marks the partitions that have overtaken the truncate of r, for audit to rewind.
func (w *writer) replayLaterRows(ctx context.Context, r *route, all frontiers) error {
	own := all[r.Partition]
	for partition, f := range all {
		if partition == r.Partition || f.Written == (eventTime{}) || own.obsoletes(f.Written) {
			continue
		}
		if w.mode != upsertRow || !w.detectsLoss {
			return w.halt(r.TopicPartition, fmt.Errorf("a truncate event would also delete later rows "+
				"from partition %d; truncate %s yourself, so that it lacks all events after the truncate",
				partition, r.table.name))
		}
		if err := w.run(ctx, markOvertaken,
			w.task.Connector, r.table.name, r.Topic, partition, own.Truncated[0]); err != nil {
			return err
		}
	}
	return nil
}

// storeFrontiers writes those that the transaction has advanced.
func (w *writer) storeFrontiers(ctx context.Context) error {
	var rows [][]any
	for key, all := range w.frontiers {
		for partition, f := range all {
			if f.changed {
				p := w.stored[connect.TopicPartition{Topic: key.topic, Partition: partition}]
				rows = append(rows, []any{key.topic, partition, key.table, topicID(p.SinkOffset), toJSON(f)})
			}
		}
	}
	if rows == nil {
		return nil
	}
	return w.run(ctx, saveFrontiers, w.task.Connector, w.task.Deployment, toJSON(rows))
}
