package sink

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"
	_ "time/tzdata" // for hosts without time zone files

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/postgres/internal/connection"
)

const batchSizeMax = 100_000

type options struct {
	hosts              []connection.Options
	mode               action
	keyMode            string
	keyFields          []string
	deletes, truncates bool
	create, evolve     bool
	batchSize          int

	names               nameFormat
	namesByTopic        map[string]nameFormat
	keepCase, lowerCase bool
	// qualifiedTopics lets a topic name an existing SCHEMA.TABLE, as in Confluent's sink.
	qualifiedTopics bool

	include, exclude []string
	exclusions       []exclusionEntry // exclude, parsed
	stringColumn     string
	zonedKeys        bool
	replaceNull      bool
	timestampFields  []string
	timestampSchema  *data.Schema
	placeholder      placeholder
	encoder          valueEncoder

	// alwaysTruncates means that truncate.enabled is set, and not merely implied.
	alwaysTruncates bool
	// These mean that no setting shows whether the tables are copies or histories, so that a change
	// event that updates, deletes or truncates stops its topic.
	updatesUndecided, deletesUndecided, truncatesUndecided bool

	rounds, merges, waits, detectsLoss bool
	// These extend waits and detectsLoss to the cases that are excluded by default.
	alwaysWaits, alwaysDetectsLoss bool
}

// problems collects the errors of settings.
type problems []error

func (p *problems) require(ok bool, name string, message ...any) {
	if !ok {
		*p = append(*p, &connect.SettingError{Name: name, Message: fmt.Sprint(message...)})
	}
}

func parseOptions(c connect.Config) (_ *options, err error) {
	basic := c.String("schema.evolution") == "basic"
	modes := map[string]action{"upsert": upsertRow, "update": updateRow}
	o := &options{
		mode:              cmp.Or(modes[c.String("insert.mode")], insertRow),
		keyMode:           c.String("primary.key.mode"),
		keyFields:         c.List("primary.key.fields"),
		create:            basic || c.Bool("auto.create"),
		evolve:            basic || c.Bool("auto.evolve"),
		batchSize:         c.Int("batch.size"),
		qualifiedTopics:   !c.Has("connection.username") && !c.Has("schema.evolution"),
		rounds:            c.Bool("rounding.enabled"),
		merges:            c.Bool("table.merging.enabled"),
		waits:             c.String("constraint.waiting.enabled") != "false",
		alwaysWaits:       c.Bool("constraint.waiting.enabled"),
		detectsLoss:       c.String("table.loss.detection.enabled") != "false",
		alwaysDetectsLoss: c.Bool("table.loss.detection.enabled"),
	}
	if o.keyMode == "kafka" && len(o.keyFields) == 0 {
		o.keyFields = []string{"__connect_topic", "__connect_partition", "__connect_offset"}
	}
	o.parseRemovals(c)
	var p problems
	user := cmp.Or(c.String("connection.user"), c.String("connection.username"))
	p.require(cmp.Or(c.String("connection.username"), user) == user, "connection.user",
		"contradicts connection.username")
	o.hosts, err = parseURL(strings.TrimSpace(c.String("connection.url")),
		user, c.String("connection.password"))
	p.require(err == nil, "connection.url", err)
	p.require(o.mode == insertRow || o.keyMode != "none", "insert.mode",
		"upsert and update need a key; set primary.key.mode")
	p.require(!o.deletes || strings.HasPrefix(o.keyMode, "record_"), "delete.enabled",
		"requires primary.key.mode=record_key, record_value or record_header")
	p.require(o.keyMode != "kafka" || len(o.keyFields) == 3, "primary.key.fields",
		"must name three columns: topic, partition and offset")
	p.require(o.batchSize >= 0, "batch.size", "must not be negative")
	o.batchSize = min(max(o.batchSize, 1), batchSizeMax)
	o.parseNames(c, &p)
	o.parseValues(c, &p)
	return o, errors.Join(p...)
}

func (o *options) parseRemovals(c connect.Config) {
	keyedByPosition := o.keyMode == "kafka" // each record has its own row
	o.updatesUndecided = !c.Has("insert.mode") && !keyedByPosition
	o.deletes = c.Bool("delete.enabled")
	if c.String("delete.enabled") == "" && !keyedByPosition {
		o.deletes = o.mode == upsertRow && o.keyMode != "none"
		o.deletesUndecided = o.updatesUndecided || o.mode == updateRow
	}
	o.alwaysTruncates = c.Bool("truncate.enabled")
	o.truncates = o.alwaysTruncates
	if c.String("truncate.enabled") == "" {
		o.truncates = o.deletes
		o.truncatesUndecided = o.deletesUndecided
	}
}

func (o *options) parseNames(c connect.Config, p *problems) {
	quote, quoteSQL := c.String("quote.identifiers"), c.String("quote.sql.identifiers")
	o.keepCase = quote == "true" || quoteSQL == "always"
	o.lowerCase = quote == "false" || quoteSQL == "never"
	p.require(!o.keepCase || !o.lowerCase, "quote.sql.identifiers", "contradicts quote.identifiers")
	parse := func(setting, text string, normalize bool) nameFormat {
		text = strings.ReplaceAll(text, `"`, "")
		format, err := parseNameFormat(text, normalize)
		if err != nil && o.hosts != nil {
			format, err = parseNameFormat(strings.TrimPrefix(text, o.hosts[0].Database+"."), normalize)
		}
		p.require(err == nil, setting, err)
		return format
	}
	const format, mapping = "collection.name.format", "topics.to.tables.mapping"
	o.names = parse(format, c.String(format), c.Bool("table.name.normalize"))
	o.namesByTopic = map[string]nameFormat{}
	for _, entry := range c.List(mapping) {
		topic, table, _ := strings.Cut(entry, ":")
		o.namesByTopic[strings.TrimSpace(topic)] = parse(mapping, strings.TrimSpace(table), false)
	}
}

func (o *options) parseValues(c connect.Config, p *problems) {
	o.include, o.exclude = c.List("field.include.list"), c.List("field.exclude.list")
	o.exclusions = parseExclusions(o.exclude, c.List(optionalExclusions))
	o.stringColumn = c.String("string.output.value.column.name")
	o.zonedKeys = c.Bool("use.time.zone.for.keys")
	o.replaceNull = c.Bool("replace.null.with.default")
	o.timestampFields = c.List("timestamp.fields.list")
	o.timestampSchema = &data.Schema{Type: data.TypeInt64, Name: "io.debezium.time.MicroTimestamp"}
	if c.String("timestamp.precision.mode") == "nanoseconds" {
		o.timestampSchema.Name = "io.debezium.time.NanoTimestamp"
	}
	var err error
	o.placeholder, err = newPlaceholder(c.String("unavailable.value.placeholder"))
	p.require(err == nil, "unavailable.value.placeholder", err)
	o.encoder.Base64Decimals = c.String("schemaless.decimal.format") == "base64"
	if zone := strings.TrimSpace(c.String("use.time.zone")); !strings.EqualFold(zone, "UTC") {
		o.encoder.Zone, err = time.LoadLocation(zone)
		p.require(err == nil && zone != "Local", "use.time.zone",
			"must be the name of a time zone, such as Europe/Prague")
	}
}
