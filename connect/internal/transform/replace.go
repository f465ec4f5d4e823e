package transform

import (
	"cmp"
	"slices"
	"strings"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/exact"
)

var replaceSettings = []connect.Setting{replaceNull,
	{Name: "include", Aliases: []string{"whitelist"}, Type: connect.List,
		Doc: "The fields to keep. By default, all."},
	{Name: "exclude", Aliases: []string{"blacklist"}, Type: connect.List,
		Doc: "The fields to remove, even if they are included."},
	{Name: "renames", Type: connect.List, Doc: "Pairs of old:new field names."},
}

func newReplaceField(c connect.Config) (valueFunc, noteRule, error) {
	s := selection{include: c.List("include"), exclude: c.List("exclude"),
		renames: map[string]string{}, defaults: c.Bool(replaceNull.Name)}
	for _, pair := range c.List("renames") {
		from, to, _ := strings.Cut(pair, ":")
		if from == "" || to == "" || strings.Contains(to, ":") {
			return nil, nil, invalid("renames", "must be pairs of old:new")
		}
		s.renames[from] = to
	}
	apply := unlessNull(s.compile())
	var input data.Map // of the current record, if it is schemaless
	return func(v data.Value, r *connect.Record, offset int64) (data.Value, error) {
			input, _ = v.Data.(data.Map)
			return apply(v, r, offset)
		}, func(n exact.Note) []string {
			if len(n.Path) > 1 && s.overwrites(input, n.Path[1]) {
				return nil
			}
			return s.note(n)
		}, nil
}

// selection removes and renames fields.
type selection struct {
	include, exclude []string
	renames          map[string]string
	defaults         bool
}

// projection is the result of applying a selection to one schema.
type projection struct {
	schema  *data.Schema
	sources []int // the input index of each kept field, ascending
}

func (s selection) keeps(name string) bool {
	return !slices.Contains(s.exclude, name) && (s.include == nil || slices.Contains(s.include, name))
}

// overwrites reports whether another member of m takes the place of the named one, which m omits.
func (s selection) overwrites(m data.Map, name string) bool {
	target := cmp.Or(s.renames[name], name)
	for _, entry := range slices.Backward(m) {
		if other, _ := entry.Key.(string); cmp.Or(s.renames[other], other) == target && s.keeps(other) {
			return other != name
		}
	}
	return false
}

func (s selection) compile() func(data.Value) (data.Value, error) {
	project := cached(s.project)
	return func(v data.Value) (data.Value, error) {
		if err := requireObject(v); err != nil {
			return v, err
		}
		if m, ok := v.Data.(data.Map); ok {
			return uniqueMembers(s.entries(m))
		}
		p, err := project(v.Schema)
		values := fieldValues(v.Data.(*data.Struct), s.defaults, 0)
		for i, source := range p.sources {
			values[i] = values[source]
		}
		return structValue(p.schema, values[:len(p.sources)]), err
	}
}

func (s selection) project(schema *data.Schema) (p projection, err error) {
	var fields []data.Field
	for i, field := range schema.Fields {
		if s.keeps(field.Name) {
			field.Name = cmp.Or(s.renames[field.Name], field.Name)
			fields, p.sources = append(fields, field), append(p.sources, i)
		}
	}
	p.schema, err = withFields(schema, fields)
	return p, err
}

func (s selection) entries(m data.Map) data.Map {
	kept := make(data.Map, 0, len(m))
	for _, entry := range m {
		if name := entry.Key.(string); s.keeps(name) {
			if renamed, ok := s.renames[name]; ok {
				entry.Key = renamed
			}
			kept = append(kept, entry)
		}
	}
	return kept
}
