package transform

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/convert"
	"odradek/connect/internal/exact"
	"odradek/connect/internal/temporal"
)

// outbox turns each row that is inserted into an outbox table into the record that it describes.
type outbox struct {
	id, key, payload, timestamp, version, routeBy string // column names

	placements                       []placement
	wraps, tombstones, ignoreMissing bool
	onUpdate                         error
	topic                            renamer
	expander                         *expander
	envelope                         func(outboxEnvelope) (*data.Schema, error)
}

type placement struct{ column, place, name string }

// outboxEnvelope is what the schema of a wrapped payload depends on.
type outboxEnvelope struct {
	row, payload *data.Schema
	route        string
	version      int32
}

func (o *outbox) apply(r *connect.Record, _ int64) (bool, error) {
	event := r.Value
	if event.Data == nil || !isChangeEvent(event) {
		return event.Data != nil, nil
	}
	switch op, _ := event.Field("op"); op.Data {
	case "d", "t":
		return false, nil
	case "u":
		return false, o.onUpdate
	}
	row := &outboxRow{}
	row.Value, _ = event.Field("after")
	route, ok := row.column("route.by.field", o.routeBy).Data.(string)
	if !ok {
		row.fail("route.by.field", o.routeBy, "is null or not a string")
	}
	r.Topic, _ = o.topic(route)
	r.Key = row.column("table.field.event.key", o.key)
	r.Key.Schema = exact.WithoutInitial(r.Key.Schema)
	r.Time = o.time(event, row)
	r.Headers = append(exact.Notes{}.Write(r.Headers),
		connect.Header{Key: "id", Value: convert.Header(row.column("table.field.event.id", o.id))})
	extra := o.place(r, row)

	var warning error
	r.Value = row.column("table.field.event.payload", o.payload)
	text, isText := r.Value.Data.(string)
	if o.tombstones && (r.Value.Data == nil || isText && strings.TrimSpace(text) == "") {
		r.Value = data.Value{}
		return true, row.err
	}
	if o.expander != nil && isText {
		r.Value, warning = o.expander.expand(o.payload, r.Value)
	}
	if o.wraps && row.err == nil {
		r.Value = o.wrap(r.Value, extra, row, route)
	}
	return true, cmp.Or(row.err, warning)
}

func (o *outbox) time(event data.Value, row *outboxRow) time.Time {
	const setting = "table.field.event.timestamp"
	var v data.Value
	if o.timestamp != "" {
		v = row.column(setting, o.timestamp)
	}
	switch d := v.Data.(type) {
	case nil:
		processed, _ := event.Field("ts_ms")
		if millis, ok := processed.Data.(int64); ok {
			return time.UnixMilli(millis)
		}
		return time.Time{}
	case string:
		if t, err := time.Parse(time.RFC3339, d); err == nil {
			return t
		}
	case int64:
		if unit := temporal.UnitOf(v.Schema); unit.Origin == temporal.Epoch {
			t, _ := temporal.Time(d, unit.Length) // every timestamp is in range
			return t
		}
	}
	row.fail(setting, o.timestamp, "is not a timestamp")
	return time.Time{}
}

// place sets the additional headers and the partition, and returns the fields for the envelope.
func (o *outbox) place(r *connect.Record, row *outboxRow) (extra data.Map) {
	r.Partition, r.HasPartition = 0, false
	for _, p := range o.placements {
		if _, found := row.Field(p.column); !found && o.ignoreMissing {
			continue
		}
		switch v := row.column(placementSetting, p.column); p.place {
		case "header":
			addHeader(r, p.name, convert.Header(v))
		case "envelope":
			extra = append(extra, data.Entry{Key: p.name, Value: v.Data})
		default:
			r.Partition, r.HasPartition = row.number(placementSetting, p.column), v.Data != nil
		}
	}
	return extra
}

func (o *outbox) wrap(payload data.Value, extra data.Map, row *outboxRow, route string) data.Value {
	if row.Schema == nil || payload.Schema == nil {
		return data.Value{Data: append(data.Map{{Key: "payload", Value: payload.Data}}, extra...)}
	}
	e := outboxEnvelope{row: row.Schema, payload: payload.Schema, route: route}
	if o.version != "" {
		e.version = row.number("table.field.event.schema.version", o.version)
	}
	schema, err := o.envelope(e)
	row.err = cmp.Or(row.err, err)
	values := append(make([]any, 0, 1+len(extra)), payload.Data)
	for _, entry := range extra {
		values = append(values, entry.Value)
	}
	return structValue(schema, values)
}

func (o *outbox) envelopeSchema(e outboxEnvelope) (*data.Schema, error) {
	fields := []data.Field{{Name: "payload", Schema: e.payload}}
	for _, p := range o.placements {
		if i := e.row.FieldIndex(p.column); i >= 0 && p.place == "envelope" {
			fields = append(fields, data.Field{Name: p.name, Schema: e.row.Fields[i].Schema})
		}
	}
	last := strings.LastIndex(e.row.Name, ".") + 1
	name := strings.TrimSuffix(e.row.Name[:last]+e.route+"."+e.row.Name[last:], ".")
	return withFields(&data.Schema{Name: name, Version: int(e.version)}, fields)
}

// outboxRow reads the columns that settings name, and keeps the first error.
type outboxRow struct {
	data.Value
	err error
}

func (r *outboxRow) fail(setting, column, problem string) {
	r.err = cmp.Or(r.err, fmt.Errorf("%s: the column %q %s", setting, column, problem))
}

func (r *outboxRow) column(setting, name string) data.Value {
	v, found := r.Field(name)
	if !found {
		r.fail(setting, name, "is missing; correct the setting, "+
			"or limit the transform to the outbox table with the predicate TopicNameMatches")
	}
	return v
}

// number returns 0 for null.
func (r *outboxRow) number(setting, name string) int32 {
	v := r.column(setting, name)
	n, err := strconv.ParseUint(string(convert.Header(v)), 10, 31)
	if err != nil && v.Data != nil {
		r.fail(setting, name, "is not a non-negative 32-bit integer")
	}
	return int32(n)
}
