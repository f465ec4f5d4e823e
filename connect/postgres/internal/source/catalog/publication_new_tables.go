package catalog

import (
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"regexp"
	"strconv"
	"strings"
)

//go:embed new_tables.sql
var newTablesSQL string

var (
	// guardAddition is the guard's note about a table that it published before its first row.
	guardAddition = regexp.MustCompile(
		`(?m)^Odradek: table \d+ was empty at (?:explicit )?entry (\d+)$`)
	// unportable matches the escapes and groups of RE2 that PostgreSQL lacks, or reads differently.
	unportable = regexp.MustCompile(`\\[^\WdDsSwW]|\(\?[^:]`)
)

// PublicationLists has the entries of a connector's lists by their names, such as "table.include".
// If it has "table.allow", no other table that the connector captures is published early, even for
// another.
type PublicationLists map[string][]string

// Announce tells the guard which new tables to publish for a slot. With nil, it publishes none.
func (m *PublicationManager) Announce(
	ctx context.Context, slot string, lists PublicationLists,
) error {
	prefix := "Odradek: slot " + slot + " captures "
	if lists == nil {
		return m.setLine(ctx, prefix, "")
	}
	expressions := map[string]string{}
	for name, entries := range lists {
		expressions[name] = "^(?:" + strings.Join(entries, "|") + ")$"
		_, err := Query[struct{}](ctx, m.Conn, "SELECT WHERE '' ~* $1", expressions[name])
		if err != nil || unportable.MatchString(expressions[name]) {
			unreadable := errors.New(name + ".list has syntax that PostgreSQL does not share with RE2")
			return errors.Join(unreadable, m.setLine(ctx, prefix, `{"table.allow":"^$"}`))
		}
	}
	text, _ := json.Marshal(expressions) // cannot fail for strings
	return m.setLine(ctx, prefix, string(text))
}

// AddedEmpty returns the rows of pg_publication_rel that precede the first row of their table.
func (p Publication) AddedEmpty() map[uint32]bool {
	entries := map[uint32]bool{}
	for _, match := range guardAddition.FindAllStringSubmatch(p.Comment, -1) {
		entry, _ := strconv.ParseUint(match[1], 10, 32) // an invalid OID matches no row
		entries[uint32(entry)] = true
	}
	return entries
}
