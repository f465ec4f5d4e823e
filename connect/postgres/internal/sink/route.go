package sink

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"odradek/connect"
	"odradek/connect/data"
)

const (
	loadRoutes = "SELECT topic, partition, origin, history, relation, file, relation <> 0 AND " +
		restored + " FROM " + routesTable + " WHERE (connector, target) = ($1, $2)"
	saveRoute = "INSERT INTO " + routesTable + " VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9, " +
		transactionID + `, $10) ON CONFLICT (connector, target, topic, partition, origin) DO UPDATE
		SET relation = $8, file = $9, written = excluded.written, history = $10`
	// findTwin finds another topic of the connector whose name differs only by case.
	findTwin = "SELECT FROM " + offsetsTable +
		" WHERE connector = $1 AND lower(topic) = lower($2) AND topic <> $2"
)

// origin is where a record comes from, as far as it decides which rows belong in one table.
type origin struct {
	// Format is the name format, and Name its expansion before any character is replaced.
	Format, Name string
	// Topic is the topic after transforms.
	Topic string
	// Schema and Table name the source table of a change event.
	Schema, Table string
}

// collides reports whether two origins share a table by accident. It is deliberate if the format
// gives both the same name, unless it merely omits the schema of two source tables.
func (o origin) collides(other origin) bool {
	return o.Format == other.Format && (o.Name != other.Name || o.Topic != other.Topic &&
		differ(o.Schema, other.Schema) && strings.Contains(o.Format, "${source.table}"))
}

type routeKey struct {
	connect.TopicPartition
	origin origin
}

func (k routeKey) mergesWith(other routeKey) bool {
	return k.Topic != other.Topic || differ(k.origin.Schema, other.origin.Schema) ||
		differ(k.origin.Table, other.origin.Table)
}

// route is a row of routesTable: a partition has written an origin's rows to a table.
type route struct {
	routeKey
	table      *table
	history    history
	migrations migrations
	saved      bool
	gapDated   bool // see followGap
	// replaced and rewritten are differences between the stored and the current identity of table.
	replaced, rewritten bool
	// shared and merged mean that the table also has rows of other partitions, and of other topics or
	// source tables.
	shared, merged bool
	// keyShape and rowShape are those of the last record that was compared with history.
	keyShape, rowShape shape
	// vettedShape is that of the last record that vetFields has seen.
	vettedShape shape
	// keyUnits caches the parameters that inheritUnit adds, by field.
	keyUnits map[string][]data.Parameter
}

// route returns the route of the current change. Its table may be missing.
func (w *writer) route(ctx context.Context, p connect.TopicPartition) (*route, error) {
	key := routeKey{p, w.change.origin}
	if w.last == nil || w.last.routeKey != key {
		if w.last = w.routes[key]; w.last == nil {
			r, err := w.findRoute(ctx, key)
			if err != nil {
				return nil, err
			}
			w.last, w.routes[key] = r, r
		}
	}
	w.last.table.used = true
	return w.last, nil
}

func (w *writer) findRoute(ctx context.Context, key routeKey) (*route, error) {
	t, err := w.chooseTable(ctx, key)
	if err != nil {
		return nil, err
	}
	others, err := w.routesTo(ctx, t)
	if err != nil {
		return nil, err
	}
	r := &route{routeKey: key, table: t}
	for _, other := range others {
		own := other.TopicPartition == key.TopicPartition
		if w.detectsLoss && (other.rewritten || other.replaced && own) {
			return nil, auditError{t.name}
		}
		r.shared, r.merged = r.shared || !own, r.merged || key.mergesWith(other.routeKey)
		if other.routeKey == key {
			r.saved, r.history = true, other.history
		}
	}
	if r.saved {
		return r, nil
	}
	if other := collision(others, key.origin); other != nil && !w.merges {
		return nil, fmt.Errorf("the table %s has the rows of the topic %s, and those of %s would be "+
			"merged with them; give this topic its own table with topics.to.tables.mapping, "+
			"or set table.merging.enabled=true", t.name, other.origin.Topic, key.origin.Topic)
	}
	if w.stored[key.TopicPartition].replaying && w.mode == insertRow && others == nil && t.exists() {
		if filled, err := w.exists(ctx, "SELECT FROM "+t.name); !filled {
			return r, err
		}
		return nil, w.halt(key.TopicPartition, fmt.Errorf("the database was restored without its "+
			"offsets, and a replay may repeat the rows of %s", t.name))
	}
	return r, nil
}

func collision(routes []*route, o origin) *route {
	for _, r := range routes {
		if !r.replaced && r.origin.collides(o) {
			return r
		}
	}
	return nil
}

// chooseTable returns the table that the format names or, if that is missing, an existing table
// that a Java sink would have used and that does not belong to another origin.
func (w *writer) chooseTable(ctx context.Context, key routeKey) (*table, error) {
	names := w.candidates()
	if err := names[0].check(); err != nil {
		return nil, w.change.mismatch(err)
	}
	first, err := w.table(ctx, names[0].String())
	if err != nil || first.exists() {
		return first, err
	}
	twin, err := w.exists(ctx, findTwin, w.task.Connector, key.Topic)
	if err != nil {
		return nil, err
	}
	twin = twin && key.origin.Name != key.origin.Format
	for _, name := range names {
		if name.check() != nil {
			continue
		}
		t, err := w.table(ctx, name.String())
		if err != nil {
			return nil, err
		}
		routes, err := w.routesTo(ctx, t)
		if err != nil || t.exists() && (w.merges || !twin && collision(routes, key.origin) == nil) ||
			slices.ContainsFunc(routes, func(r *route) bool { return r.origin == key.origin }) {
			return t, err
		}
	}
	return first, nil
}

// candidates returns the names that the current change's table may have, best first.
func (w *writer) candidates() (names []tableName) {
	add := func(n tableName) {
		if !w.lowerCase {
			names = append(names, tableName{cmp.Or(n.schema, w.schema), n.table})
		}
		if !w.keepCase {
			names = append(names, tableName{cmp.Or(fold(n.schema), w.schema), fold(n.table)})
		}
	}
	c := &w.change
	add(w.formatOf(c.origin.Topic).name(c.origin.Topic, c.source))
	parts := strings.Split(c.origin.Name, ".")
	if len(parts) == 3 && parts[0] == w.hosts[0].Database {
		parts = parts[1:]
	}
	if len(parts) == 2 && w.qualifiedTopics && c.op == "" && c.origin.Format == "${topic}" {
		add(tableName{parts[0], parts[1]})
	}
	return slices.Compact(names)
}

func (w *writer) routesTo(ctx context.Context, t *table) (routes []*route, _ error) {
	rows, err := w.query(ctx, loadRoutes, w.task.Connector, t.name)
	for _, row := range rows {
		r := &route{routeKey: routeKey{TopicPartition: row.partition()}, table: t, saved: true,
			replaced: w.detectsLoss && (!t.exists() || row[4] != t.relation)}
		r.rewritten = row.flag(6) || !r.replaced && row[5] != t.file
		err = errors.Join(err, json.Unmarshal([]byte(row[2]), &r.origin),
			json.Unmarshal([]byte(row[3]), &r.history))
		routes = append(routes, r)
	}
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", routesTable, err)
	}
	return routes, nil
}

func (w *writer) save(ctx context.Context, r *route) error {
	if !r.saved && !w.locked {
		return errNeedsDDLLock // or two tasks could both miss a collision
	}
	r.saved = true
	return w.run(ctx, saveRoute, w.task.Connector, r.table.name, r.Topic, r.Partition,
		toJSON(r.origin), topicID(w.stored[r.TopicPartition].SinkOffset), w.task.Deployment,
		r.table.relation, r.table.file, toJSON(r.history))
}
