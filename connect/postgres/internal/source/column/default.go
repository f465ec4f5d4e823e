package column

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

// Default returns what Debezium reports for a column's default expression, or nil, and whether that
// is the expression's value. It is not for a function call such as now(), which yields zero.
func (c Codec) Default(expression string) (value any, exact bool) {
	if t := c.Schema.Type; t == data.TypeArray || t == data.TypeMap || t == data.TypeStruct {
		return nil, false
	}
	text := c.computed
	if match := quotedLiteral.FindStringSubmatch(expression); match != nil {
		text, exact = strings.ReplaceAll(match[1], "''", "'"), true
	} else if match := plainLiteral.FindStringSubmatch(expression); match != nil {
		text, exact = match[1], true
	} else if !functionCall.MatchString(expression) {
		return nil, false
	}
	value, err := c.Decode(text)
	if err != nil {
		return nil, false // the literal is not in the type's text format, such as 1.5 for an integer
	}
	return value, exact && (c.Lossy == nil || !c.Lossy(text))
}
