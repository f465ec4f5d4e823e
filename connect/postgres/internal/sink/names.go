package sink

import (
	"errors"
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
	schema, table []string // literals and variables
	usesSource    bool
}

var formatToken = regexp.MustCompile(`\$\{(topic|source\.\w+)\}|[^$.]+|\$\{?|\.`)

func parseNameFormat(text string) (f nameFormat, err error) {
	f.table, f.usesSource = formatToken.FindAllString(text, -1), strings.Contains(text, "${source.")
	if slices.Contains(f.table, "${") {
		return f, errors.New("the supported variables are ${topic} and ${source.FIELD}")
	}
	if dot := slices.Index(f.table, "."); dot > 0 {
		f.schema, f.table = f.table[:dot], f.table[dot+1:]
	}
	if len(f.table) == 0 || slices.Contains(f.table, ".") {
		return f, errors.New("expected TABLE or SCHEMA.TABLE")
	}
	return f, nil
}

func (f nameFormat) name(topic string, source data.Value) (n tableName, err error) {
	if n.schema, err = expand(f.schema, topic, source); err == nil {
		n.table, err = expand(f.table, topic, source)
	}
	return n, err
}

func expand(tokens []string, topic string, source data.Value) (name string, err error) {
	for _, token := range tokens {
		if token == "${topic}" {
			token = strings.ReplaceAll(topic, ".", "_")
		} else if rest, ok := strings.CutPrefix(token, "${source."); ok {
			field, _ := source.Field(strings.TrimSuffix(rest, "}"))
			if token, _ = field.Data.(string); token == "" {
				return "", badRecord("collection.name.format uses ${source.%s, which the record lacks", rest)
			}
		}
		name += token
	}
	return name, nil
}

func checkIdentifier(name, remedy string) error {
	if name == "" || len(name) > identifierBytesMax || !utf8.ValidString(name) ||
		strings.Contains(name, "\x00") {
		return badRecord("the name %.80q must be 1 to %d bytes of UTF-8 without NUL; %s",
			name, identifierBytesMax, remedy)
	}
	return nil
}

// check rejects invalid names, the system catalogs and the sink's own tables.
func (n tableName) check() error {
	const remedy = "change collection.name.format or rename the topic with a transform"
	if schema := fold(n.schema); strings.HasPrefix(schema, "pg_") || schema == "information_schema" ||
		fold(n.table) == offsetsTable || fold(n.table) == keyChangesTable {
		return badRecord("the table %s is reserved; %s", n, remedy)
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
