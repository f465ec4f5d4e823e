package source

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"odradek/connect/data"
	"odradek/connect/postgres/internal/source/catalog"
	"odradek/connect/postgres/internal/source/event"
)

// columnRules has the settings that choose how columns appear in events.
type columnRules struct {
	masks                              []maskRule
	propagateColumns, propagateTypes   patterns
	optionalEntries, byName, clearKeys patterns
	unknownAsText, excludeUnknown      bool // both false for Debezium's bytes

	checkedColumns string // identifies the definitions that reportUnmatchedColumns saw last
}

func (p *parser) columnRules() columnRules {
	const unknown = "include.unknown.datatypes"
	list := func(name string) patterns { return p.patterns(name, p.String(name)) }
	return columnRules{
		masks:            p.maskRules(),
		propagateColumns: list("column.propagate.source.type"),
		propagateTypes:   list("datatype.propagate.source.type"),
		optionalEntries:  list(hidingOptionalSetting),
		byName:           list(hidingByNameSetting),
		clearKeys:        list(clearKeysSetting),
		unknownAsText:    !p.Has(unknown),
		excludeUnknown:   p.Has(unknown) && !p.Bool(unknown),
	}
}

// newTable chooses how each column appears in events. key has the indexes of the key columns.
func (s *source) newTable(ctx context.Context, d definition, key []int) (*event.Table, error) {
	initials, err := catalog.ReadInitials(ctx, s.conn, d.OID)
	if err != nil {
		return nil, err
	}
	described := make([]event.Column, len(d.columns))
	for i := range d.columns {
		described[i], err = s.describeColumn(ctx, d, i, slices.Contains(key, i), initials)
		if err != nil {
			return nil, err
		}
	}
	return s.batch.NewTable(d.Name, described, key)
}

func (s *source) describeColumn(
	ctx context.Context, d definition, index int, inKey bool, initials []catalog.Initial,
) (none event.Column, _ error) {
	c := d.columns[index]
	names := d.Qualify(c.Name)
	hiddenAs, err := s.hidden.Resolve(d.namedTable, c.Name, d.numbers[index])
	if err != nil && (inKey || s.columns.allows(names...)) {
		return none, err
	}
	if len(hiddenAs) > 0 && !slices.Contains(names, hiddenAs[0]) {
		s.warnOnce("a column is hidden by a former or inherited name; add its own name to the setting, "+
			"or to "+hidingByNameSetting+" to send it in clear", "column", names[0], "as", hiddenAs[0])
	}
	excluded := slices.ContainsFunc(hiddenAs, s.columns.exclude.match)
	inValue := !excluded && s.columns.allows(names...)
	mayBeKey := slices.ContainsFunc(slices.Concat(names, hiddenAs), s.clearKeys.match)
	if !inKey && !inValue {
		return event.Column{Confidential: excluded && !mayBeKey}, nil
	}
	t, err := s.types.Read(ctx, s.conn, c.Type, c.Modifier)
	if err != nil {
		return none, err
	}
	codec, known := s.events.Modes.Codec(t)
	switch {
	case known || inKey: // a key keeps the bytes that select its partition
	case s.excludeUnknown:
		return none, nil
	case s.unknownAsText:
		codec = s.events.Modes.Text()
		known = true
		// Release 0.6 and Debezium omit the column, and a registry rejects a new required field.
		c.NotNull = false
	}
	// The default is that of the column that has the name now, which can be another, hidden one.
	if !slices.Contains(d.numbers[index], c.Number) && len(s.hidden.HiddenAs(d.OID, c.Number)) > 0 {
		c.Default = ""
		initials = nil
	}
	described := newColumn(c, t, codec)
	if inValue {
		described.InValue = true
		described.Mask, err = s.mask(hiddenAs, t, codec)
		if err != nil {
			return none, err
		}
		if slices.ContainsFunc(names, s.propagateColumns.match) ||
			slices.ContainsFunc(d.Qualify(event.DeclaredType(c, t)), s.propagateTypes.match) {
			described.Parameters = event.SourceParameters(c, t)
		}
		if known {
			initial := s.initialValue(c, t, described.Mask, initials)
			described.Parameters = append(described.Parameters, initial...)
		}
	}
	omittedAndHidden := !inValue && len(hiddenAs) > 0
	described.Confidential = !mayBeKey && (omittedAndHidden || described.Mask != nil)
	if inKey && described.Confidential {
		err = protectKey(&described, names[0])
	} else if !inValue && !mayBeKey {
		s.warnOnce("record keys have a column that column.include.list omits", "column", names[0])
	}
	return described, err
}

// initialValue returns the parameter with the value that existing rows got for an added column.
func (s *source) initialValue(
	c catalog.Column, t catalog.Type, mask *event.Mask, initials []catalog.Initial,
) []data.Parameter {
	for _, initial := range initials {
		switch {
		case initial.Number != c.Number || initial.Name != c.Name || initial.Type != c.Type:
		case mask == nil:
			return s.events.Modes.Initial(t, initial.Text)
		case event.IsCharacter(t):
			return s.events.Modes.Initial(t, mask.Apply(initial.Text).(string))
		}
	}
	return nil
}

// reportUnmatchedColumns names the entries that select no column. After a typo or a rename, events
// would otherwise lack a column unnoticed.
func (s *source) reportUnmatchedColumns() {
	if s.columns.include == nil {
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
	for _, pattern := range s.columns.include {
		if !slices.ContainsFunc(names, pattern.MatchString) {
			s.warnOnce("an entry matches no column; it must match a whole schema.table.column",
				"setting", "column.include.list", "entry", entryOf(pattern))
		}
	}
}

// startsSendingText reports whether a table's events get a column of an unknown type that its
// earlier ones lacked, because of release 0.6 or of include.unknown.datatypes.
func (s *source) startsSendingText(ctx context.Context, t *table) (bool, error) {
	if t.UnknownAsText || !s.unknownAsText || t.OID != t.current.OID {
		return false, nil
	}
	columns, err := catalog.ReadColumns(ctx, s.conn, t.OID)
	if err != nil {
		return false, err
	}
	named := namedTable{OID: t.OID, Name: t.Name, Root: t.Root}
	for _, c := range columns {
		columnType, err := s.types.Read(ctx, s.conn, c.Type, c.Modifier)
		if err != nil {
			return false, err
		}
		_, known := s.events.Modes.Codec(columnType)
		if !known && c.PrimaryOrder == 0 && s.columns.allows(named.Qualify(c.Name)...) {
			return true, nil
		}
	}
	return false, nil
}

func newColumn(c catalog.Column, t catalog.Type, codec event.ColumnCodec) event.Column {
	described := event.Column{
		ColumnCodec: codec, Name: c.Name, Type: cmp.Or(t.Element, &t).Name, Identity: c.Identity}
	// A nullable column gets no default, because converters would replace its NULLs with it.
	described.Schema.Optional = !c.NotNull
	// Other defaults are Debezium's, even the zero that stands for now(): a transform can put any
	// field into the key, whose schema is among the bytes that select the partition.
	if value := codec.Default(c.Default); c.NotNull && value != nil {
		described.Schema.Default, described.Zero = value, value
	}
	return described
}
