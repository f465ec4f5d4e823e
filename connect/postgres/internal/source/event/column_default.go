package event

import (
	"regexp"
	"strings"

	"odradek/connect/data"
)

var (
	quotedLiteral = regexp.MustCompile(`^'((?:[^']|'')*)'(?:::[^']+)?$`)
	plainLiteral  = regexp.MustCompile(`^\(?([0-9.]+|true|false)\)?(?:::[^']+)?$`)
	functionCall  = regexp.MustCompile(`^\(*(?:[\w.]+\(|CURRENT_|LOCALTIME)`)
)

// Default returns the schema default for a column's default expression, or nil. As in Debezium, a
// function call such as now() yields the type's zero.
func (c ColumnCodec) Default(expression string) any {
	if t := c.Schema.Type; t == data.TypeArray || t == data.TypeMap || t == data.TypeStruct {
		return nil
	}
	text := c.computed
	if match := quotedLiteral.FindStringSubmatch(expression); match != nil {
		text = strings.ReplaceAll(match[1], "''", "'")
	} else if match := plainLiteral.FindStringSubmatch(expression); match != nil {
		text = match[1]
	} else if !functionCall.MatchString(expression) {
		return nil
	}
	value, err := c.Decode(text)
	if err != nil {
		return nil // the literal is not in the type's text format, such as 1.5 for an integer
	}
	return value
}
