package source

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"odradek/connect/postgres/internal/source/catalog"
	"odradek/connect/postgres/internal/source/column"
	"odradek/connect/postgres/internal/source/event"
)

// columnRules has the settings that choose how columns appear in events.
type columnRules struct {
	masks                            []maskRule
	propagateColumns, propagateTypes patterns
	includeUnknown, excludeUnknown   bool // both false if the user has not decided

	checkedColumns string // identifies the definitions that reportUnmatchedColumns saw last
}

func (p *parser) columnRules() columnRules {
	const unknown = "include.unknown.datatypes"
	list := func(name string) patterns { return p.patterns(name, p.String(name)) }
	return columnRules{
		masks:            p.maskRules(),
		propagateColumns: list("column.propagate.source.type"),
		propagateTypes:   list("datatype.propagate.source.type"),
		includeUnknown:   p.Bool(unknown),
		excludeUnknown:   p.Has(unknown) && !p.Bool(unknown),
	}
}

// newTable chooses how each column appears in events. key has the indexes of the key columns.
func (s *source) newTable(
	ctx context.Context, name, root catalog.Name, columns []catalog.Column, key []int,
) (*event.Table, error) {
	initials, err := catalog.ReadInitials(ctx, s.conn, name)
	if err != nil {
		return nil, err
	}
	qualify := func(last string) []string {
		return []string{name.String() + "." + last, root.String() + "." + last}
	}
	described := make([]event.Column, len(columns))
	for i, c := range columns {
		names := qualify(c.Name)
		inKey, inValue := slices.Contains(key, i), s.columns.allows(names...)
		if !inKey && !inValue {
			continue
		}
		t, err := s.types.Read(ctx, s.conn, c.Type, c.Modifier)
		if err != nil {
			return nil, err
		}
		codec, known := s.events.Modes.Codec(t)
		if !known && !inKey && !s.includeUnknown {
			s.reportOmitted(names[0], t)
			continue
		}
		d := &described[i]
		if *d = newColumn(c, t, codec); !inValue {
			continue
		}
		d.InValue = true
		if d.Mask, err = s.mask(names, t, codec, inKey); err != nil {
			return nil, err
		}
		if slices.ContainsFunc(names, s.propagateColumns.match) ||
			slices.ContainsFunc(qualify(column.DeclaredType(c, t)), s.propagateTypes.match) {
			d.Parameters = column.SourceParameters(c, t)
		}
		for _, initial := range initials {
			if initial.Name == c.Name && initial.Type == c.Type && known && d.Mask == nil {
				d.Parameters = append(d.Parameters, s.events.Modes.Initial(t, initial.Text)...)
			}
		}
	}
	return s.batch.NewTable(name, described, key)
}

// reportUnmatchedColumns names the entries that select or hide no column. After a typo or a rename,
// events would otherwise reveal or lack a column unnoticed.
func (s *source) reportUnmatchedColumns() {
	if s.columns.include == nil && s.columns.exclude == nil && s.masks == nil {
		return
	}
	var definitions []byte
	for _, t := range s.latest.Tables {
		definitions = fmt.Append(definitions, t.Name, t.Root, t.Definition)
	}
	if string(definitions) == s.checkedColumns {
		return
	}
	s.checkedColumns = string(definitions)
	var names []string
	for _, t := range s.latest.Tables {
		for name := range t.Columns {
			if t.Published || t.Parent == nil { // the names that newTable can use
				names = append(names, t.String()+"."+name)
			}
		}
	}
	check := func(setting string, list patterns) {
		for _, pattern := range list {
			if !slices.ContainsFunc(names, pattern.MatchString) {
				s.warnOnce("an entry matches no column; it must match a whole schema.table.column",
					"setting", setting, "entry", entryOf(pattern))
			}
		}
	}
	check("column.include.list", s.columns.include)
	check("column.exclude.list", s.columns.exclude)
	for _, rule := range s.masks {
		check(rule.setting, rule.columns)
	}
}

// reportOmitted counts an omitted column as a loss, unless the user has chosen to omit it.
func (s *source) reportOmitted(name string, t catalog.Type) {
	if part := "column " + name; s.excludeUnknown {
		s.warnOnce("omitting a column of an unknown type", "column", name, "type", t.Name)
	} else if !s.warnings[part] {
		s.warnings[part] = true
		s.task.ReportLoss(part, fmt.Errorf("events omit columns of the unknown type %s; set "+
			"include.unknown.datatypes=true and take a new snapshot, or false to accept this", t.Name))
	}
}

func newColumn(c catalog.Column, t catalog.Type, codec column.Codec) event.Column {
	described := event.Column{
		Codec: codec, Name: c.Name, Type: cmp.Or(t.Element, &t).Name, Identity: c.Identity}
	// A nullable column gets no default, because converters would replace its NULLs with it.
	described.Schema.Optional = !c.NotNull
	// Other defaults are Debezium's, even the zero that stands for now(): a transform can put any
	// field into the key, whose schema is among the bytes that select the partition.
	if value := codec.Default(c.Default); c.NotNull && value != nil {
		described.Schema.Default, described.Zero = value, value
	}
	return described
}
