package source

import (
	"errors"
	"slices"
	"strings"
	"time"

	"odradek/connect"
	"odradek/connect/postgres/internal/connection"
	"odradek/connect/postgres/internal/source/column"
	"odradek/connect/postgres/internal/source/event"
)

type config struct {
	connection connection.Options
	events     event.Options

	capture

	schemas, tables, columns, messages filter
	keys                               []keyRule
	includeUnknown                     bool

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
		includeUnknown: p.Bool("include.unknown.datatypes"),
		batchRecords:   p.Int("max.batch.size"),
		statusInterval: p.Duration("status.update.interval.ms"),
	}
	p.require(c.batchRecords > 0, "max.batch.size", "must be positive")
	p.require(c.statusInterval > 0, "status.update.interval.ms", "must be positive")
	return c, errors.Join(append(p.problems, c.connection.Validate())...)
}

func (p *parser) connection() connection.Options {
	return connection.Options{
		Host:        p.String("database.hostname"),
		Port:        p.Int("database.port"),
		Database:    p.String("database.dbname"),
		User:        p.String("database.user"),
		Password:    p.String("database.password"),
		SSLMode:     p.String("database.sslmode"),
		SSLRootCert: p.String("database.sslrootcert"),
		SSLCert:     p.String("database.sslcert"),
		SSLKey:      p.String("database.sslkey"),
	}
}

func (p *parser) events() event.Options {
	skips := func(op string) bool { return slices.Contains(p.List("skipped.operations"), op) }
	o := event.Options{
		Prefix:         p.String("topic.prefix"),
		Database:       p.String("database.dbname"),
		Tombstones:     p.Bool("tombstones.on.delete"),
		ContextHeaders: p.Bool("extended.headers.enabled"),
		Skipped: event.Skipped{
			Create: skips("c"), Update: skips("u"), Delete: skips("d"), Truncate: skips("t")},
		Modes: column.Modes{
			Decimal:     p.String("decimal.handling.mode"),
			Time:        p.String("time.precision.mode"),
			Interval:    p.String("interval.handling.mode"),
			Binary:      p.String("binary.handling.mode"),
			Hstore:      p.String("hstore.handling.mode"),
			MoneyScale:  p.Int("money.fraction.digits"),
			Placeholder: p.String("unavailable.value.placeholder"),
		},
	}
	p.require(event.TopicName(o.Prefix) == o.Prefix, "topic.prefix",
		"may contain only letters, digits, dots, hyphens and underscores")
	p.require(!skips("none") || o.Skipped == event.Skipped{}, "skipped.operations",
		"none cannot be combined with an operation")
	p.require(o.Modes.MoneyScale >= 0, "money.fraction.digits", "must not be negative")
	p.require(o.Modes.Placeholder != "" && !strings.HasPrefix(o.Modes.Placeholder, "hex:"),
		"unavailable.value.placeholder", "must be non-empty text; hex: is not supported")
	return o
}
