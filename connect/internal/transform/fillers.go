package transform

import (
	"slices"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/exact"
)

// fieldEdit replaces the schema of a struct's field, or with nil removes the field.
type fieldEdit struct {
	parent, field *data.Schema
	index         int
}

func editField(e fieldEdit) (*data.Schema, error) {
	s := *e.parent
	s.Default = nil
	s.Fields = slices.Clone(s.Fields)
	s.Fields[e.index].Schema = e.field
	if e.field == nil {
		s.Fields = slices.Delete(s.Fields, e.index, e.index+1)
	}
	return &s, nil
}

// FillerRemover removes the fields that a source has omitted as unchanged, and that a conversion to
// a registered schema has filled in. A sink would write their defaults as if they were the values.
type FillerRemover struct {
	edit func(fieldEdit) (*data.Schema, error)
}

// Apply changes the value of r.
func (f *FillerRemover) Apply(r *connect.Record) {
	if !exact.MayHaveUnchanged(r.Headers) {
		return
	}
	if f.edit == nil {
		f.edit = cached(editField)
	}
	notes, _ := exact.Read(r.Headers) // an invalid header describes nothing
	for _, n := range notes {
		if n.Unchanged && n.Path[0] == exact.Value && len(n.Path) > 1 {
			r.Value = f.remove(r.Value, n, 1)
		}
	}
}

// remove returns v, which is at n.Path[:depth], without the field of n.
func (f *FillerRemover) remove(v data.Value, n exact.Note, depth int) data.Value {
	s, isStruct := v.Data.(*data.Struct)
	field, found := v.Field(n.Path[depth])
	if !isStruct || !found {
		return v
	}
	e := fieldEdit{parent: s.Schema, index: s.Schema.FieldIndex(n.Path[depth])}
	values := slices.Clone(s.Values)
	switch {
	case depth < len(n.Path)-1:
		inner := f.remove(field, n, depth+1)
		if inner.Schema == field.Schema {
			return v
		}
		e.field = inner.Schema
		values[e.index] = inner.Data
	case exact.Notes{n}.Unchanged(v, n.Path[:depth]...) != nil:
		values = slices.Delete(values, e.index, e.index+1)
	default:
		return v
	}
	schema, _ := f.edit(e) // it cannot fail
	return structValue(schema, values)
}
