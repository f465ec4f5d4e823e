package source

import (
	"cmp"
	"context"
	"slices"

	"odradek/connect/postgres/internal/source/catalog"
	"odradek/connect/postgres/internal/source/column"
	"odradek/connect/postgres/internal/source/event"
)

// newTable chooses how each column appears in events. key has the indexes of the key columns.
func (s *source) newTable(
	ctx context.Context, name, root catalog.Name, columns []catalog.Column, key []int,
) (*event.Table, error) {
	described := make([]event.Column, len(columns))
	for i, c := range columns {
		inKey := slices.Contains(key, i)
		inValue := s.columns.allows(name.String()+"."+c.Name, root.String()+"."+c.Name)
		if !inKey && !inValue {
			continue
		}
		dataType, err := s.types.Read(ctx, s.conn, c.Type, c.Modifier)
		if err != nil {
			return nil, err
		}
		codec, known := s.events.Modes.Codec(dataType)
		if !known && !inKey && !s.includeUnknown {
			s.logger.Warn("omitting a column of an unknown type; set include.unknown.datatypes=true",
				"table", name.String(), "column", c.Name, "type", dataType.Name)
			continue
		}
		described[i] = newColumn(c, dataType, codec)
		described[i].InValue = inValue
	}
	return event.NewTable(s.events.Prefix, name, described, key), nil
}

func newColumn(c catalog.Column, t catalog.Type, codec column.Codec) event.Column {
	described := event.Column{
		Codec: codec, Name: c.Name, Type: cmp.Or(t.Element, &t).Name, Identity: c.Identity}
	// A nullable column gets no default, because converters would replace its NULLs with it.
	described.Schema.Optional = !c.NotNull
	if value, exact := codec.Default(c.Default); c.NotNull && value != nil {
		described.KeyDefault, described.Zero = value, value
		if exact {
			described.Schema.Default = value
		}
	}
	return described
}
