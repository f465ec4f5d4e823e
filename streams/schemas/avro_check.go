package schemas

import (
	"fmt"
	"reflect"
	"slices"

	"odradek/schema"
	"odradek/schema/avro"
)

// checkFields returns an error unless a Go type has exactly the fields of a schema. The library
// would drop a further field silently, and fail on each record if one is missing.
func checkFields(derived string, s *avro.Schema, goType reflect.Type) error {
	parsed, err := avro.Parse(schema.Source{Type: schema.Avro, Text: derived})
	if err != nil {
		return nil // its fields are unknown, as with a custom type
	}
	return pairs{}.walk(s.Root(), parsed.Root(), "$", func(own, ofGo *avro.Type, path string) error {
		if own.Kind != avro.Record || ofGo.Kind != avro.Record {
			return nil
		}
		for _, f := range ofGo.Fields {
			if fieldNamed(own, f.Name) == nil {
				return fmt.Errorf("%v has the field %s.%s, but the schema does not; add it, or tag the "+
					"field with its Avro name or `avro:\"-\"`", goType, path, f.Name)
			}
		}
		for _, f := range own.Fields {
			if fieldNamed(ofGo, f.Name) == nil {
				return fmt.Errorf("the schema has the field %s.%s, but %v does not; add it, or remove "+
					"it from the schema", path, f.Name, goType)
			}
		}
		return nil
	})
}

// checkLogicalTypes rejects what Avro's resolution allows although the meaning changes, such as
// milliseconds that are read as microseconds.
func checkLogicalTypes(reader, writer *avro.Schema) error {
	return pairs{}.walk(reader.Root(), writer.Root(), "$", func(r, w *avro.Type, path string) error {
		if r.Logical != "" && w.Logical != "" && r.Logical != w.Logical {
			return fmt.Errorf("%s: it has the logical type %s, not %s", path, w.Logical, r.Logical)
		}
		return nil
	})
}

// pairs is the set of visited pairs of types.
type pairs map[[2]*avro.Type]bool

// walk visits the types of two schemas that correspond.
func (p pairs) walk(
	r, w *avro.Type, path string, visit func(r, w *avro.Type, path string) error,
) (err error) {
	if p[[2]*avro.Type{r, w}] {
		return nil
	}
	p[[2]*avro.Type{r, w}] = true
	next := func(r, w *avro.Type, step string) {
		if err == nil && r != nil && w != nil {
			if len(path) > 200 {
				step = ""
			}
			err = p.walk(r, w, path+step, visit)
		}
	}
	if r.Kind == avro.Union || w.Kind == avro.Union {
		readers, writers := branchesOf(r), branchesOf(w)
		for _, w := range writers {
			i := slices.IndexFunc(readers, func(r *avro.Type) bool {
				return r.Kind == w.Kind &&
					(r.ShortName() == w.ShortName() || slices.Contains(r.Aliases, w.Name))
			})
			if i >= 0 || len(readers) == 1 && len(writers) == 1 {
				next(readers[max(i, 0)], w, "")
			}
		}
		return err
	}
	err = visit(r, w, path)
	next(r.Items, w.Items, "[]")
	for _, f := range r.Fields {
		for _, name := range append([]string{f.Name}, f.Aliases...) {
			if theirs := fieldNamed(w, name); theirs != nil {
				next(f.Type, theirs.Type, "."+f.Name)
				break
			}
		}
	}
	return err
}

// branchesOf returns the types other than null that t can be.
func branchesOf(t *avro.Type) []*avro.Type {
	if t.Kind != avro.Union {
		return []*avro.Type{t}
	}
	return slices.DeleteFunc(slices.Clone(t.Branches),
		func(t *avro.Type) bool { return t.Kind == avro.Null })
}

func fieldNamed(record *avro.Type, name string) *avro.Field {
	for _, f := range record.Fields {
		if f.Name == name {
			return f
		}
	}
	return nil
}
