package sink

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"odradek/connect/internal/convert"
	"odradek/connect/internal/jsontext"
	"odradek/connect/postgres/internal/connection"
)

// A character column stores a string of a JSON key without its quotes. Release 0.4 kept them, and
// without them "1" and 1 are one key. Each route therefore records the kinds of such keys that it
// has written, and a kind that is new to a table is checked against the rows and the other kinds.
// For other keys, the column's type decides which are equal.

// keyKinds is a set of kinds of JSON values. It is stored in the history.
type keyKinds int

const (
	stringKey    keyKinds = 1 << iota
	literalKey            // any value other than a string
	lookalikeKey          // a string with the text of a literalKey
)

// literalPattern matches the text of a literalKey, in Go and in PostgreSQL.
const literalPattern = `^(-?(0|[1-9][0-9]*)([.][0-9]+)?([eE][-+]?[0-9]+)?|true|false|` +
	`[{](".*)?[}]|[[].*[]])$`

var literalText = regexp.MustCompile("(?s)" + literalPattern)

const findQuotedWaiting = "SELECT FROM " + waitingTable +
	` WHERE (connector, target) = ($1, $2) AND change::json -> 'Key' ->> $3 LIKE '"%"'`

// keyKinds returns 0 unless the cell is a JSON key in a character column.
func (c *cell) keyKinds() keyKinds {
	text, isText := c.Data.(string)
	switch {
	case !isText || c.Schema == nil || len(c.Schema.Parameters) == 0 || !c.column.IsCharacter():
		return 0
	case c.Schema.Parameter(convert.AlternativesParameter) != "":
	case c.Schema.Parameter(jsontext.DocumentParameter) == "":
		return 0
	case !strings.HasPrefix(text, `"`):
		return literalKey
	default:
		text, _ = convert.UnquoteDocument(c.Value).Data.(string)
	}
	if literalText.MatchString(text) {
		return stringKey | lookalikeKey
	}
	return stringKey
}

// noteKeyKinds reports whether the change's key is of a kind that is new to the route. It fails if
// the key could miss its row, or match that of another key.
func (w *writer) noteKeyKinds(ctx context.Context, r *route) (noted bool, _ error) {
	if w.mode == insertRow && !w.deletes {
		return false, nil
	}
	for i := range w.change.key {
		k := &w.change.key[i]
		kinds := k.keyKinds()
		if kinds == 0 || kinds&^r.history.KeyKinds[k.name] == 0 {
			continue
		}
		kinds, err := w.addKeyKinds(ctx, r.table, k, kinds)
		if err != nil {
			return false, err
		}
		if r.history.KeyKinds == nil {
			r.history.KeyKinds = map[string]keyKinds{}
		}
		r.history.KeyKinds[k.name] = kinds
		noted = true
	}
	return noted, nil
}

// addKeyKinds returns the kinds that a key column has together with the added ones.
func (w *writer) addKeyKinds(
	ctx context.Context, t *table, k *cell, added keyKinds,
) (keyKinds, error) {
	if !w.locked {
		return 0, errNeedsDDLLock // or two tasks could each add one kind
	}
	if err := w.send(ctx); err != nil {
		return 0, err
	}
	routes, err := w.routesTo(ctx, t)
	if err != nil {
		return 0, err
	}
	routes = slices.DeleteFunc(routes, func(r *route) bool { return r.replaced })
	var known keyKinds
	for _, r := range routes {
		known |= r.history.KeyKinds[k.name]
	}
	if added&^known&stringKey != 0 {
		if err := w.checkUnquoted(ctx, t, k.column); err != nil {
			return 0, err
		}
	}
	name := connection.Quote(k.column.name)
	isLiteral := name + "::text ~ '" + literalPattern + "'"
	if known == 0 && len(routes) > 0 { // earlier records have left rows without a note
		found, err := w.exists(ctx, "SELECT FROM "+t.name+" WHERE "+isLiteral)
		if err != nil {
			return 0, err
		}
		if found {
			known = literalKey
		}
	}
	all := known | added
	if all&literalKey == 0 || all&lookalikeKey == 0 {
		return all, nil
	}
	using := "to_jsonb(" + name + "::text)"
	if known&literalKey != 0 {
		using = "CASE WHEN " + isLiteral + " THEN " + name + "::text::jsonb ELSE " + using + " END"
	}
	return 0, fmt.Errorf(`the key column %s of %s would store keys such as "1" and 1 in one row; if `+
		"they are the same key, Cast it to a string with exact.keys=true, and otherwise run `%s`",
		name, t.name, toJSONB(t, name, using))
}

// checkUnquoted fails if a key column has JSON strings.
func (w *writer) checkUnquoted(ctx context.Context, t *table, c *column) error {
	name := connection.Quote(c.name)
	quoted, err := w.exists(ctx, "SELECT FROM "+t.name+" WHERE "+name+`::text LIKE '"%"'`)
	if err == nil && !quoted {
		quoted, err = w.exists(ctx, findQuotedWaiting, w.task.Connector, t.name, c.name)
	}
	if !quoted {
		return err
	}
	return fmt.Errorf("the key column %s of %s has strings in JSON's quotes, as release 0.4 wrote "+
		"them, so records would miss their rows; run `%s` or, once every worker is upgraded, set "+
		"those keys to %[1]s::json #>> '{}'", name, t.name, toJSONB(t, name, name+"::text::jsonb"))
}

func toJSONB(t *table, column, using string) string {
	return "ALTER TABLE " + t.name + " ALTER " + column + " TYPE jsonb USING " + using
}
