package sink

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"odradek/connect/data"
	"odradek/connect/postgres/internal/connection"
)

// identifierBytesMax is the length at which PostgreSQL truncates a name. Longer names are rejected,
// because truncation could merge two tables or columns.
const identifierBytesMax = 63

// tableName is a table's name. An empty schema is the connection's current schema.
type tableName struct{ schema, table string }

func (n tableName) String() string { return connection.Quote(n.schema, n.table) }

// nameFormat is a parsed collection.name.format. It is split into schema and table before
// substitution, so a dot in a record cannot choose the schema.
type nameFormat struct {
	schema, table         []string // literals and variables
	text                  string
	usesSource, normalize bool
}

var formatToken = regexp.MustCompile(`\$\{(topic|source\.\w+)\}|[^$.]+|\$\{?|\.`)

var notAlphanumeric = regexp.MustCompile(`\W`)

func parseNameFormat(text string, normalize bool) (f nameFormat, err error) {
	f.text, f.normalize = text, normalize
	f.table, f.usesSource = formatToken.FindAllString(text, -1), strings.Contains(text, "${source.")
	if slices.Contains(f.table, "${") {
		return f, errors.New("the supported variables are ${topic} and ${source.FIELD}")
	}
	if normalize {
		return f, nil
	}
	if dot := slices.Index(f.table, "."); dot > 0 {
		f.schema, f.table = f.table[:dot], f.table[dot+1:]
	}
	if len(f.table) == 0 || slices.Contains(f.table, ".") {
		return f, errors.New("expected TABLE or SCHEMA.TABLE")
	}
	return f, nil
}

func (o *options) formatOf(topic string) nameFormat {
	if f, mapped := o.namesByTopic[topic]; mapped {
		return f
	}
	return o.names
}

// origin returns the origin of a record with a topic and, for a change event, a source field.
func (f nameFormat) origin(topic string, source data.Value) (o origin, err error) {
	o = origin{Format: f.text, Topic: topic, Schema: stringField(source, "schema"),
		Table: stringField(source, "table")}
	if o.Schema == "" {
		o.Schema = stringField(source, "db") // MySQL's term
	}
	if o.Name, err = expand(f.table, topic, source); err != nil || f.schema == nil {
		return o, err
	}
	schema, err := expand(f.schema, topic, source)
	o.Name = schema + "." + o.Name
	return o, err
}

// name returns the table of a record for which origin has succeeded.
func (f nameFormat) name(topic string, source data.Value) (n tableName) {
	topic = strings.ReplaceAll(topic, ".", "_")
	n.schema, _ = expand(f.schema, topic, source)
	if n.table, _ = expand(f.table, topic, source); f.normalize {
		n.table = notAlphanumeric.ReplaceAllString(n.table, "_")
	}
	return n
}

func expand(tokens []string, topic string, source data.Value) (name string, err error) {
	for _, token := range tokens {
		if token == "${topic}" {
			token = topic
		} else if rest, ok := strings.CutPrefix(token, "${source."); ok {
			if token = stringField(source, strings.TrimSuffix(rest, "}")); token == "" {
				return "", badRecord("collection.name.format uses ${source.%s, which the record lacks", rest)
			}
		}
		name += token
	}
	return name, nil
}

func stringField(v data.Value, name string) string {
	field, _ := v.Field(name)
	text, _ := field.Data.(string)
	return text
}

func checkIdentifier(name, remedy string) error {
	if name == "" || len(name) > identifierBytesMax || !utf8.ValidString(name) ||
		strings.Contains(name, "\x00") {
		return fmt.Errorf("the name %.80q must be 1 to %d bytes of UTF-8 without NUL; %s",
			name, identifierBytesMax, remedy)
	}
	return nil
}

// check rejects invalid names, the system catalogs and the sink's own tables.
func (n tableName) check() error {
	const remedy = "name another table in topics.to.tables.mapping or collection.name.format"
	if schema := fold(n.schema); strings.HasPrefix(schema, "pg_") || schema == "information_schema" ||
		slices.ContainsFunc(ownTables, func(t ownTable) bool { return t.name == fold(n.table) }) {
		return fmt.Errorf("the table %s is reserved; %s", n, remedy)
	}
	return errors.Join(checkIdentifier(n.schema, remedy), checkIdentifier(n.table, remedy))
}

// fold lowers ASCII letters, as PostgreSQL does for a name without quotes.
func fold(name string) string {
	return strings.Map(func(r rune) rune {
		if r >= 'A' && r <= 'Z' {
			return r + 'a' - 'A'
		}
		return r
	}, name)
}
