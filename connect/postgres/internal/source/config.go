package source

import (
	"cmp"
	"encoding/hex"
	"errors"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"odradek/connect"
	"odradek/connect/internal/convert/mapping"
	"odradek/connect/postgres/internal/connection"
	"odradek/connect/postgres/internal/source/event"
)

type config struct {
	connection connection.Options
	events     event.Options

	capture

	schemas, tables, columns, messages filter
	keys                               []keyRule
	columnRules

	batchRecords   int
	statusInterval time.Duration
}

// parser collects all problems of a configuration.
type parser struct {
	connect.Config
	problems []error
}

func (p *parser) require(ok bool, name, message string) {
	if !ok {
		p.problems = append(p.problems, &connect.SettingError{Name: name, Message: message})
	}
}

func parseConfig(values connect.Config) (config, error) {
	p := &parser{Config: values}
	c := config{
		connection:     p.connection(),
		events:         p.events(),
		capture:        p.capture(),
		schemas:        p.filter("schema"),
		tables:         p.filter("table"),
		columns:        p.filter("column"),
		messages:       p.filter("message.prefix"),
		keys:           p.keyRules(),
		columnRules:    p.columnRules(),
		batchRecords:   p.Int("max.batch.size"),
		statusInterval: p.Duration("status.update.interval.ms"),
	}
	p.require(c.batchRecords > 0, "max.batch.size", "must be positive")
	p.require(c.statusInterval > 0, "status.update.interval.ms", "must be positive")
	return c, errors.Join(append(p.problems, c.connection.Validate())...)
}

func (p *parser) connection() connection.Options {
	return connection.Options{
		Host:           p.String("database.hostname"),
		Port:           p.Int("database.port"),
		Database:       p.String("database.dbname"),
		User:           p.String("database.user"),
		Password:       p.String("database.password"),
		SSLMode:        p.String("database.sslmode"),
		SSLRootCert:    p.String("database.sslrootcert"),
		SSLCert:        p.String("database.sslcert"),
		SSLKey:         p.String("database.sslkey"),
		ConnectTimeout: time.Duration(max(0, p.Int("database.connectTimeout"))) * time.Second,
	}
}

func (p *parser) events() event.Options {
	skips := func(op string) bool {
		return p.Has("skipped.operations") && slices.Contains(p.List("skipped.operations"), op)
	}
	o := event.Options{
		Prefix:         topicPrefix(p.Config),
		Database:       p.String("database.dbname"),
		Tombstones:     p.Bool("tombstones.on.delete"),
		ContextHeaders: p.Bool("extended.headers.enabled"),
		Naming:         p.naming(),
		SkipUnchanged:  p.Bool("skip.messages.without.change"),
		Skipped: event.Skipped{
			Create: skips("c"), Update: skips("u"), Delete: skips("d"), Truncate: skips("t")},
		Modes: event.ColumnModes{
			Decimal:     p.String("decimal.handling.mode"),
			Time:        p.String("time.precision.mode"),
			Interval:    p.String("interval.handling.mode"),
			Binary:      p.String("binary.handling.mode"),
			Hstore:      p.String("hstore.handling.mode"),
			MoneyScale:  p.Int("money.fraction.digits"),
			Placeholder: p.placeholder(),
		},
	}
	p.require(o.Prefix != "", "topic.prefix", "a value is required")
	p.requireTopic("topic.prefix", o.Prefix)
	if p.Bool("provide.transaction.metadata") {
		o.TransactionTopic = p.transactionTopic(o.Prefix)
	}
	if p.String("truncate.handling.mode") == "skip" && !skips("none") {
		o.Skipped.Truncate = true
	}
	p.require(!skips("none") || o.Skipped == event.Skipped{}, "skipped.operations",
		"none cannot be combined with an operation")
	p.require(o.Modes.MoneyScale >= 0, "money.fraction.digits", "must not be negative")
	return o
}

// topicPrefix returns topic.prefix or its predecessor. They are not aliases, because many
// configurations have both with different values.
func topicPrefix(values connect.Config) string {
	return cmp.Or(values.String("topic.prefix"), values.String("database.server.name"))
}

func (p *parser) requireTopic(setting, text string) string {
	p.require(event.TopicName(text) == text, setting,
		"may contain only letters, digits, dots, hyphens and underscores")
	return text
}

func (p *parser) naming() event.Naming {
	n := event.Naming{
		Delimiter:  p.requireTopic("topic.delimiter", p.String("topic.delimiter")),
		OmitSchema: p.String("topic.naming.strategy") == schemalessTopics,
		Schemas:    mapping.NameMode(p.String(mapping.SchemaNameSetting.Name)),
		Fields:     mapping.NameMode(p.String(mapping.FieldNameSetting.Name)),
	}
	if p.Bool("sanitize.field.names") && !p.Has(mapping.FieldNameSetting.Name) {
		n.Fields = "avro"
	}
	return n
}

func (p *parser) transactionTopic(prefix string) string {
	if older := p.String("transaction.topic"); older != "" && !p.Has("topic.transaction") {
		return p.requireTopic("transaction.topic",
			strings.ReplaceAll(older, "${database.server.name}", prefix))
	}
	return prefix + p.String("topic.delimiter") +
		p.requireTopic("topic.transaction", p.String("topic.transaction"))
}

// placeholder must be valid UTF-8, or converters would change it and sinks would not recognize it.
func (p *parser) placeholder() string {
	const setting = "unavailable.value.placeholder"
	text := []byte(p.String(setting))
	var err error
	if digits, ok := strings.CutPrefix(string(text), "hex:"); ok {
		text, err = hex.DecodeString(digits)
	}
	p.require(err == nil && len(text) > 0 && utf8.Valid(text), setting,
		"must be non-empty text, or hex: and the hexadecimal digits of UTF-8 text")
	return string(text)
}
