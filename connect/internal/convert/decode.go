package convert

import (
	"errors"
	"fmt"
	"reflect"
	"slices"

	"odradek/connect/data"
	"odradek/connect/internal/jsontext"
)

const (
	// maxSearched is the most members for which an object is searched linearly. Larger objects use a
	// map.
	maxSearched = 16
	// A payload can grow when it is decoded: omitted struct fields are filled in, and decimal
	// exponents are expanded. The decoded size of fields and decimals is limited to baseExpansion +
	// maxExpansion * the payload size, in bytes.
	baseExpansion, maxExpansion = 256 << 10, 64
	// fieldBytes is the size of an interface value.
	fieldBytes = 16
)

// policy is what a decoder does where a payload and its schema differ.
type policy struct {
	replaceNull, replaceMissing bool // with the default
	ignoreUnknown               bool
}

// decoder reads payloads in one pass.
type decoder struct {
	jsontext.Scanner
	policy
	budget  int
	indexes map[*data.Schema]map[string]int // field positions of wide structs
	entries []data.Entry                    // a stack of the members of open objects
	recent  [recentScalars]recentScalar
	scalars int // the scalars read from this payload
}

func (d *decoder) decode(text string, s *data.Schema) (data.Value, error) {
	d.Scanner = jsontext.Scanner{Text: text}
	d.scalars, d.budget = 0, baseExpansion+maxExpansion*len(text)
	value := d.value(s)
	if d.End(); d.Err != nil {
		return data.Value{}, d.Err
	}
	return data.Value{Schema: s, Data: value}, nil
}

func (d *decoder) spend(size int) {
	if d.budget -= size; d.budget < 0 {
		d.Fail(fmt.Errorf("the payload expands to more than %d times its size", maxExpansion))
	}
}

func (d *decoder) value(s *data.Schema) any {
	switch d.Peek() {
	case 'n':
		d.Literal("null")
		return d.null(s, d.replaceNull)
	case '{':
		switch {
		case s == nil:
			return d.object(nil)
		case s.Type == data.TypeStruct:
			return d.structure(s)
		case s.Type == data.TypeMap && s.Key.Type == data.TypeString:
			return d.object(s.Value)
		}
		return d.mismatch(s, "an object")
	case '[':
		switch {
		case s == nil:
			return d.array(nil)
		case s.Type == data.TypeArray:
			return d.array(s.Value)
		case s.Type == data.TypeMap:
			return d.pairs(s)
		}
		return d.mismatch(s, "an array")
	}
	return d.scalar(s)
}

func (d *decoder) mismatch(s *data.Schema, found string) any {
	d.Fail(fmt.Errorf("the schema requires %s, but the value is %s", s.Type, found))
	return nil
}

func (d *decoder) null(s *data.Schema, replace bool) any {
	switch {
	case s == nil:
	case s.Default != nil && replace:
		return s.Default
	case s.Default != nil && !s.Optional:
		d.Fail(errors.New("a required value is null or missing; to use its default, set the " +
			"converter's " + replaceNullSetting + "=true"))
	case !s.Optional:
		d.Fail(errors.New("a required value is null or missing"))
	}
	return nil
}

func (d *decoder) array(elements *data.Schema) []any {
	values := []any{}
	for more := d.Open('[', ']'); more; more = d.Next(']') {
		values = append(values, d.value(elements))
	}
	return values
}

func (d *decoder) pairs(s *data.Schema) data.Map {
	entries := data.Map{}
	for more := d.Open('[', ']'); more; more = d.Next(']') {
		d.Expect('[')
		key := d.value(s.Key)
		d.Expect(',')
		entries = append(entries, data.Entry{Key: key, Value: d.value(s.Value)})
		d.Expect(']')
	}
	return entries
}

func (d *decoder) object(values *data.Schema) data.Map {
	base := len(d.entries)
	for more := d.Open('{', '}'); more; more = d.Next('}') {
		if d.Peek() != '"' {
			d.Expect('"')
		}
		key := d.scalar(nil)
		d.Expect(':')
		value := d.value(values)
		d.entries = append(d.entries, data.Entry{Key: key, Value: value})
	}
	entries := append(data.Map{}, d.entries[base:]...)
	d.entries = slices.Delete(d.entries, base, len(d.entries))
	if d.Err != nil {
		return nil
	}
	return Deduplicate(entries)
}

// Deduplicate keeps the last value of each key of m, in place. The keys are strings.
func Deduplicate(m data.Map) data.Map {
	unique, _ := MergeDuplicates(m)
	return unique
}

// MergeDuplicates is like Deduplicate, and reports whether the values of each key were equal.
func MergeDuplicates(m data.Map) (_ data.Map, lossless bool) {
	lossless = true
	var positions map[string]int
	if len(m) > maxSearched {
		positions = make(map[string]int, len(m))
	}
	unique := m[:0]
	for _, entry := range m {
		key, i := entry.Key.(string), -1
		if positions == nil {
			i = slices.IndexFunc(unique, func(e data.Entry) bool { return e.Key.(string) == key })
		} else if at, repeated := positions[key]; repeated {
			i = at
		} else {
			positions[key] = len(unique)
		}
		if i < 0 {
			unique = append(unique, entry)
		} else {
			lossless = lossless && reflect.DeepEqual(unique[i].Value, entry.Value)
			unique[i] = entry
		}
	}
	return unique, lossless
}

// explicitNull distinguishes a null field from a missing one while its struct is read.
type explicitNull struct{}

func (d *decoder) structure(s *data.Schema) any {
	d.spend(fieldBytes * len(s.Fields))
	values := make([]any, len(s.Fields))
	next := 0
	for more := d.Open('{', '}'); more; more = d.Next('}') {
		name, i := d.Key(), next
		if i == len(values) || s.Fields[i].Name != name {
			if i = d.fieldIndex(s, name); i < 0 {
				d.skipUnknown(name)
				continue
			}
		}
		next = i + 1
		values[i] = d.value(s.Fields[i].Schema)
		if d.Err != nil {
			d.Err = fmt.Errorf("field %.100q: %w", name, d.Err)
		} else if values[i] == nil {
			values[i] = explicitNull{}
		}
	}
	for i := 0; i < len(values) && d.Err == nil; i++ {
		switch values[i].(type) {
		case explicitNull:
			values[i] = nil
		case nil:
			values[i] = d.null(s.Fields[i].Schema, d.replaceMissing)
			if d.Err != nil {
				d.Err = fmt.Errorf("field %.100q: %w", s.Fields[i].Name, d.Err)
			}
		}
	}
	return &data.Struct{Schema: s, Values: values}
}

func (d *decoder) skipUnknown(name string) {
	value := d.Skip()
	if value != "null" && !d.ignoreUnknown {
		d.Fail(fmt.Errorf("the schema has no field %.100q; declare it, or drop it with the "+
			"converter's %s=true", name, unknownSetting))
	}
}

func (d *decoder) fieldIndex(s *data.Schema, name string) int {
	if len(s.Fields) <= maxSearched {
		return s.FieldIndex(name)
	}
	if d.indexes == nil {
		d.indexes = map[*data.Schema]map[string]int{}
	}
	index := d.indexes[s]
	if index == nil {
		index = make(map[string]int, len(s.Fields))
		for i, field := range s.Fields {
			index[field.Name] = i
		}
		d.indexes[s] = index
	}
	if i, ok := index[name]; ok {
		return i
	}
	return -1
}
