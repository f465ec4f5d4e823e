package exact

import (
	"slices"

	"odradek/connect/data"
)

// Initial is the schema parameter with the value, in PostgreSQL's text format, that existing rows
// got when the field's column was added.
const Initial = "__odradek.initial"

// WithoutInitial returns s without the parameter Initial. A key must not have it: it disappears
// when the table is rewritten, which would move the key to another partition.
func WithoutInitial(s *data.Schema) *data.Schema {
	isInitial := func(p data.Parameter) bool { return p.Name == Initial }
	if s != nil && slices.ContainsFunc(s.Parameters, isInitial) {
		s = new(*s)
		s.Parameters = slices.DeleteFunc(slices.Clone(s.Parameters), isInitial)
		if len(s.Parameters) == 0 {
			s.Parameters = nil
		}
	}
	return s
}
