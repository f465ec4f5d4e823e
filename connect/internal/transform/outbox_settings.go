package transform

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"odradek/connect"
	"odradek/connect/internal/convert/mapping"
)

const (
	placementSetting = "table.fields.additional.placement"
	nullSetting      = "table.json.payload.null.behavior"
	emptySetting     = "table.json.payload.empty.array.behavior"
)

var outboxSettings = []connect.Setting{mapping.FieldNameSetting,
	{Name: "table.field.event.id", Default: "id", Doc: "The column for the header id."},
	{Name: "table.field.event.key", Default: "aggregateid", Doc: "The column for the key."},
	{Name: "table.field.event.payload.id", Aliases: []string{"table.field.payload.id"},
		Doc: "The older name of table.field.event.key."},
	{Name: "table.field.event.payload", Aliases: []string{"table.field.payload"}, Default: "payload",
		Doc: "The column for the value."},
	{Name: "table.field.event.timestamp", Doc: "The column for the record's timestamp."},
	{Name: "table.field.event.schema.version", Aliases: []string{"table.field.schema.version"},
		Doc: "The column for the envelope's schema version."},
	{Name: placementSetting, Type: connect.List,
		Doc: "More columns, as COLUMN:PLACE or COLUMN:PLACE:NAME. The place is header, partition, " +
			"or envelope for a field beside the payload."},
	{Name: "table.field.additional.missing", Default: "error", Values: []string{"error", "ignore"},
		Doc: "What to do if the table lacks an additional column."},
	{Name: "table.fields.additional.error.on.missing", Type: connect.Boolean, Default: "true",
		Doc: "false is the older form of table.field.additional.missing=ignore."},
	{Name: "table.expand.json.payload", Aliases: []string{"debezium.expand.json.payload"},
		Type: connect.Boolean, Default: "false",
		Doc: "Parse a payload that is a JSON object. Other text stays a string, with a warning. A " +
			"payload that no schema describes exactly is parsed without one."},
	{Name: nullSetting, Default: "ignore",
		Values: []string{"ignore", "optional_bytes"},
		Doc: "Whether null members are omitted or kept. By default, a source keeps them in plain " +
			"JSON and where a registered schema can hold them. Otherwise they are omitted with a " +
			"warning."},
	{Name: emptySetting, Default: "ignore",
		Values: []string{"ignore", "optional_string"},
		Doc:    "Whether empty arrays are omitted or kept. The default is chosen as for null members."},
	{Name: "table.op.invalid.behavior", Aliases: []string{"debezium.op.invalid.behavior"},
		Default: "warn", Values: []string{"warn", "error", "fatal"},
		Doc: "An update is skipped with a warning or, with fatal, is an error."},
	{Name: "route.by.field", Default: "aggregatetype", Doc: "The column that selects the topic."},
	{Name: "route.topic.regex", Default: "(?<routedByValue>.*)",
		Doc: "Matches the value of route.by.field."},
	{Name: "route.topic.replacement", Default: "outbox.event.${routedByValue}",
		Doc: "The topic, with ${name} for a group of route.topic.regex."},
	{Name: "route.tombstone.on.empty.payload", Type: connect.Boolean, Default: "false",
		Doc: "Send a tombstone if the payload is null or blank."},
	{Name: "table.field.event.type", Ignored: true,
		Doc: "Debezium ignores it too; use " + placementSetting + "."},
	{Name: "tracing.", Prefix: true, Ignored: true, Doc: "The worker creates no tracing spans."},
}

// KeepingUntyped returns a class's settings with defaults that keep a payload's nulls and empty
// arrays. Their types are invented, which is harmless if the converter does not publish schemas.
func KeepingUntyped(settings []connect.Setting) []connect.Setting {
	settings = slices.Clone(settings)
	for i, s := range settings {
		switch s.Name {
		case nullSetting:
			settings[i].Default = "optional_bytes"
		case emptySetting:
			settings[i].Default = "optional_string"
		}
	}
	return settings
}

func newOutbox(c connect.Config) (_ Func, err error) {
	o := &outbox{
		id:         c.String("table.field.event.id"),
		key:        c.String("table.field.event.key"),
		payload:    c.String("table.field.event.payload"),
		timestamp:  c.String("table.field.event.timestamp"),
		version:    c.String("table.field.event.schema.version"),
		routeBy:    c.String("route.by.field"),
		tombstones: c.Bool("route.tombstone.on.empty.payload"),
		ignoreMissing: c.String("table.field.additional.missing") == "ignore" ||
			!c.Bool("table.fields.additional.error.on.missing"),
		onUpdate: Warning("skipping updates, because an outbox table should have only inserts"),
	}
	o.envelope = cached(o.envelopeSchema)
	if !c.Has("table.field.event.key") {
		o.key = cmp.Or(c.String("table.field.event.payload.id"), o.key)
	}
	if c.String("table.op.invalid.behavior") == "fatal" {
		o.onUpdate = errors.New("an outbox row was updated; " +
			"set table.op.invalid.behavior=warn to skip updates")
	}
	if c.Bool("table.expand.json.payload") {
		if o.expander, err = newExpander(c); err != nil {
			return nil, err
		}
	}
	for _, entry := range c.List(placementSetting) {
		parts := append(strings.Split(entry, ":"), "", "")
		p := placement{column: strings.TrimSpace(parts[0]),
			place: strings.ToLower(strings.TrimSpace(parts[1]))}
		p.name = cmp.Or(strings.TrimSpace(parts[2]), p.column)
		if p.column == "" || strings.Count(entry, ":") > 2 ||
			!slices.Contains([]string{"header", "envelope", "partition"}, p.place) {
			return nil, invalid(placementSetting,
				"must list column:header, column:envelope or column:partition, each with an optional :name")
		}
		o.placements, o.wraps = append(o.placements, p), o.wraps || p.place == "envelope"
	}
	o.topic, err = newRenamer(c, "route.topic.regex", "route.topic.replacement")
	return o.apply, err
}
