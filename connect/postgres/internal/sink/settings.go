package sink

import (
	"errors"
	"fmt"
	"strings"

	"odradek/connect"
	"odradek/connect/postgres/internal/connection"
	"odradek/connect/postgres/internal/sink/sqlvalue"
)

const batchSizeMax = 100_000

// Plugin describes the sink.
func Plugin() connect.Plugin {
	return connect.Plugin{
		Name: "postgres-sink",
		Aliases: []string{"io.debezium.connector.jdbc.JdbcSinkConnector",
			"io.confluent.connect.jdbc.JdbcSinkConnector"},
		Settings: withSynonyms(settings()),
		Validate: func(c connect.Config) error {
			_, err := parseOptions(c)
			return err
		},
		OpenSink:         open,
		AlterSinkOffsets: alterOffsets,
	}
}

func settings() []connect.Setting {
	flag := func(name, doc string) connect.Setting {
		return connect.Setting{Name: name, Type: connect.Boolean, Default: "false", Doc: doc}
	}
	choice := func(name, doc string, values ...string) connect.Setting {
		return connect.Setting{Name: name, Default: values[0], Values: values, Doc: doc}
	}
	return []connect.Setting{
		{Name: "connection.url", Type: connect.Password, Required: true,
			Doc: "jdbc:postgresql://HOST:PORT/DATABASE, with optional parameters."},
		{Name: "connection.username", Doc: "Database user."},
		{Name: "connection.password", Type: connect.Password, Doc: "Password of the user."},
		choice("insert.mode", "Statement that writes a row.", "insert", "upsert", "update"),
		choice("primary.key.mode", "Origin of the key columns.",
			"none", "kafka", "record_key", "record_value"),
		{Name: "primary.key.fields", Type: connect.List, Doc: "Key fields; by default, all."},
		flag("delete.enabled", "Apply delete events and tombstones."),
		flag("truncate.enabled", "Apply truncate events."),
		choice("schema.evolution", "With basic, create tables and add columns.", "none", "basic"),
		flag("auto.create", "Create missing tables."),
		flag("auto.evolve", "Add missing columns."),
		{Name: "collection.name.format", Default: "${topic}",
			Doc: "TABLE or SCHEMA.TABLE, with ${topic} and ${source.FIELD}."},
		{Name: "field.include.list", Type: connect.List, Doc: "Value fields to write: [TOPIC:]FIELD."},
		{Name: "field.exclude.list", Type: connect.List, Doc: "Value fields to omit: [TOPIC:]FIELD."},
		{Name: "quote.identifiers", Type: connect.Boolean,
			Doc: "Keep the case of names, or lower it. If unset, use whichever name exists."},
		{Name: "quote.sql.identifiers", Values: []string{"always", "never"},
			Doc: "Confluent's form of quote.identifiers."},
		{Name: "batch.size", Type: connect.Int, Default: "3000", Doc: "Most records per transaction."},
		choice("use.time.zone", "Time zone of timestamps.", "UTC"),
		choice("dialect.name", "SQL dialect.", "PostgreSqlDatabaseDialect"),
		{Name: "unavailable.value.placeholder", Default: "__debezium_unavailable_value",
			Doc: "The source's marker for an unchanged TOAST value."},
		choice("schemaless.decimal.format", "Meaning of a schemaless string for a numeric column.",
			"text", "base64"),
	}
}

// synonyms maps Debezium's names to Confluent's.
var synonyms = map[string]string{
	"connection.username":    "connection.user",
	"primary.key.mode":       "pk.mode",
	"primary.key.fields":     "pk.fields",
	"collection.name.format": "table.name.format",
	"field.include.list":     "fields.whitelist",
	"use.time.zone":          "db.timezone",
}

func withSynonyms(all []connect.Setting) []connect.Setting {
	for _, s := range all {
		if synonym, ok := synonyms[s.Name]; ok {
			s.Name, s.Doc = synonym, "Same as "+s.Name+"."
			all = append(all, s)
		}
	}
	return all
}

// configuredName returns the name under which a setting is configured.
func configuredName(c connect.Config, name string) string {
	if c.Has(synonyms[name]) {
		return synonyms[name]
	}
	return name
}

type options struct {
	connection          connection.Options
	mode                action
	keyMode             string
	keyFields           []string
	deletes, truncates  bool
	create, evolve      bool
	names               nameFormat
	include, exclude    []string
	keepCase, lowerCase bool
	batchSize           int
	placeholder         sqlvalue.Placeholder
	encoder             sqlvalue.Encoder
}

func parseOptions(c connect.Config) (*options, error) {
	basic := c.String("schema.evolution") == "basic"
	modes := map[string]action{"insert": insertRow, "upsert": upsertRow, "update": updateRow}
	quote, quoteSQL := c.String("quote.identifiers"), c.String("quote.sql.identifiers")
	o := &options{
		mode:      modes[c.String("insert.mode")],
		keyMode:   c.String(configuredName(c, "primary.key.mode")),
		keyFields: c.List(configuredName(c, "primary.key.fields")),
		deletes:   c.Bool("delete.enabled"),
		truncates: c.Bool("truncate.enabled"),
		create:    basic || c.Bool("auto.create"),
		evolve:    basic || c.Bool("auto.evolve"),
		include:   c.List(configuredName(c, "field.include.list")),
		exclude:   c.List("field.exclude.list"),
		keepCase:  quote == "true" || quoteSQL == "always",
		lowerCase: quote == "false" || quoteSQL == "never",
		batchSize: c.Int("batch.size"),
		encoder:   sqlvalue.Encoder{Base64Decimals: c.String("schemaless.decimal.format") == "base64"},
	}
	if o.keyMode == "kafka" && len(o.keyFields) == 0 {
		o.keyFields = []string{"__connect_topic", "__connect_partition", "__connect_offset"}
	}
	var problems []error
	require := func(ok bool, name string, message ...any) {
		if !ok {
			problems = append(problems,
				&connect.SettingError{Name: configuredName(c, name), Message: fmt.Sprint(message...)})
		}
	}
	var err error
	o.connection, err = parseURL(strings.TrimSpace(c.String("connection.url")),
		c.String(configuredName(c, "connection.username")), c.String("connection.password"))
	require(err == nil, "connection.url", err)
	o.names, err = parseNameFormat(c.String(configuredName(c, "collection.name.format")))
	require(err == nil, "collection.name.format", err)
	o.placeholder, err = sqlvalue.NewPlaceholder(c.String("unavailable.value.placeholder"))
	require(err == nil, "unavailable.value.placeholder", err)
	for _, s := range settings() {
		require(!c.Has(s.Name) || c.String(s.Name) == c.String(configuredName(c, s.Name)),
			s.Name, "contradicts ", s.Name)
	}
	require(!o.keepCase || !o.lowerCase, "quote.sql.identifiers", "contradicts quote.identifiers")
	require(o.mode == insertRow || o.keyMode != "none", "insert.mode",
		"upsert and update need a key; set primary.key.mode")
	require(!o.deletes || o.keyMode == "record_key", "delete.enabled",
		"requires primary.key.mode=record_key")
	require(o.keyMode != "kafka" || len(o.keyFields) == 3, "primary.key.fields",
		"must name three columns: topic, partition and offset")
	require(o.batchSize >= 1 && o.batchSize <= batchSizeMax, "batch.size",
		"must be from 1 to ", batchSizeMax)
	return o, errors.Join(problems...)
}
