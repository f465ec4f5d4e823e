package sink

import (
	"reflect"
	"slices"
	"strings"

	"odradek/connect/data"
)

// widenings lists the conversions that keep every value and depend on no session setting.
var widenings = map[string][]string{
	"int2":    {"int4", "int8", "numeric", "float4", "float8", "text"},
	"int4":    {"int8", "numeric", "float8", "text"},
	"int8":    {"numeric", "text"},
	"float4":  {"float8", "text"},
	"date":    {"timestamp", "text"},
	"numeric": {"text"}, "float8": {"text"}, "bool": {"text"}, "uuid": {"text"}, "json": {"text"},
	"xml": {"text"}, "time": {"text"}, "timestamp": {"text"},
}

// widens reports whether a column of type from can be converted to type to without changing a
// value. Both are results of sqlType.SQL.
func widens(from, to string) bool {
	from, fromArray := strings.CutSuffix(from, "[]")
	to, toArray := strings.CutSuffix(to, "[]")
	return fromArray == toArray && slices.Contains(widenings[from], to)
}

// IsNumber reports whether the type, or that of its elements, is a number.
func (t sqlType) IsNumber() bool {
	switch t.Name {
	case "int2", "int4", "int8", "numeric", "money", "float4", "float8":
		return true
	}
	return false
}

// RestrictsFields reports whether t is an interval without seconds, such as INTERVAL DAY.
func (t sqlType) RestrictsFields() bool {
	const seconds = 1 << (16 + 12)
	return t.Name == "interval" && t.Modifier&seconds == 0
}

// hasZeroDefault reports whether a schema's default is one that Debezium also reports for an
// expression such as now() or nextval().
func hasZeroDefault(s *data.Schema) bool {
	switch d := s.Default.(type) {
	case string:
		return strings.Trim(strings.TrimPrefix(d, "1970-01-01"), "0-+:. {}PYMDTHSZ") == "" &&
			(d == "" || d == "{}" || strings.Contains(d, "0"))
	case []byte:
		return strings.Trim(string(d), "\x00") == ""
	case []any, data.Map, *data.Struct:
		return true
	}
	return reflect.ValueOf(s.Default).IsZero()
}
