package exact

import (
	"slices"

	"odradek/connect/data"
)

// Initial is the schema parameter with the value, in PostgreSQL's text format, that existing rows
// got when the field's column was added.
const Initial = "__odradek.initial"

// WithoutInitial returns s without the parameter Initial at any depth. A key must not have it: it
// disappears when the table is rewritten, which would move the key to another partition.
func WithoutInitial(s *data.Schema) *data.Schema {
	if !hasInitial(s) {
		return s
	}
	plain := *s
	plain.Parameters, plain.Fields = nil, slices.Clone(s.Fields)
	for _, p := range s.Parameters {
		if p.Name != Initial {
			plain.Parameters = append(plain.Parameters, p)
		}
	}
	for i, field := range s.Fields {
		plain.Fields[i].Schema = WithoutInitial(field.Schema)
	}
	return &plain
}

func hasInitial(s *data.Schema) bool {
	if s == nil {
		return false
	}
	isInitial := func(p data.Parameter) bool { return p.Name == Initial }
	return slices.ContainsFunc(s.Parameters, isInitial) ||
		slices.ContainsFunc(s.Fields, func(f data.Field) bool { return hasInitial(f.Schema) })
}
