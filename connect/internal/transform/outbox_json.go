package transform

import (
	"slices"
	"strings"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/convert"
	"odradek/connect/internal/convert/mapping"
)

// expander parses the JSON payload of an outbox row and infers its schema.
type expander struct {
	json                convert.Converter
	names               mapping.NameMode
	keepNull, keepEmpty bool
	previous            *data.Schema // reused if equal, because later stages cache by pointer

	choseNull, choseEmpty bool  // the settings are explicit
	warning               error // about the current payload

	// budget is the number of struct fields that the current payload may still have. Objects with
	// different members in one array would otherwise need quadratic space.
	budget int
}

func newExpander(c connect.Config) (*expander, error) {
	e := &expander{names: mapping.NameMode(c.String(mapping.FieldNameSetting.Name)),
		keepNull:  c.String(nullSetting) != "ignore",
		keepEmpty: c.String(emptySetting) != "ignore",
		choseNull: c.Has(nullSetting), choseEmpty: c.Has(emptySetting)}
	class := convert.Classes[slices.IndexFunc(convert.Classes,
		func(c convert.Class) bool { return c.Name == convert.JSONClass })]
	plain, err := connect.NewConfig(class.Settings, map[string]string{"schemas.enable": "false"})
	if err == nil {
		e.json, err = class.New(plain)
	}
	return e, err
}

// expand returns the object in a string. The result is schemaless if no schema describes
// it exactly, as for an array of mixed types.
func (e *expander) expand(name string, payload data.Value) (data.Value, error) {
	text := []byte(payload.Data.(string))
	v, err := e.json.Decode(text)
	if err != nil || data.TypeOf(v.Data) != data.TypeMap {
		return payload, Warning("a payload that is not a JSON object is sent as a string")
	}
	var root shape
	e.warning = nil
	if !e.observe(&root, v.Data) {
		return v, nil
	}
	schema := e.build(&root, name)
	e.budget = len(text)
	value := e.convert(&root, v.Data)
	if e.budget < 0 {
		return v, nil
	}
	if !schema.Equal(e.previous) {
		e.previous = schema
	}
	return data.Value{Schema: e.previous, Data: value}, e.warning
}

// shape is the common type of the values at one place in a payload. Its type is 0 while all of them
// are null.
type shape struct {
	data.Schema
	element *shape
	members map[string]*shape // by field name
	key     string            // the JSON name of a member
	index   int               // of a member in its struct
}

// observe extends s to describe v too, and reports whether that is possible.
func (e *expander) observe(s *shape, v any) bool {
	t := data.TypeOf(v)
	switch d := v.(type) {
	case nil:
		return true
	case int64:
		if s.Type == data.TypeInt32 {
			s.Type = 0 // may widen
		}
		if s.Type == 0 && d == int64(int32(d)) {
			t = data.TypeInt32
		}
	case []any:
		for _, element := range d {
			if s.element == nil {
				s.element = &shape{}
			}
			if !e.observe(s.element, element) {
				return false
			}
		}
	case data.Map:
		if t = data.TypeStruct; !e.observeMembers(s, d) {
			return false
		}
	}
	fits := t != 0 && (s.Type == 0 || s.Type == t)
	s.Type = t
	return fits
}

func (e *expander) observeMembers(s *shape, m data.Map) bool {
	if s.members == nil {
		s.members = make(map[string]*shape, len(m))
	}
	for _, entry := range m {
		array, isArray := entry.Value.([]any)
		if entry.Value == nil && !e.keepNull || isArray && len(array) == 0 && !e.keepEmpty {
			if (isArray && !e.choseEmpty) || (!isArray && !e.choseNull) {
				e.warning = Warning("omitting nulls and empty arrays, whose types are unknown; set " +
					nullSetting + " and " + emptySetting)
			}
			continue
		}
		key := entry.Key.(string)
		name := e.names.Field(key)
		member := s.members[name]
		if member == nil {
			member = &shape{key: key, index: len(s.Fields)}
			s.members[name] = member
			s.Fields = append(s.Fields, data.Field{Name: name, Schema: &member.Schema})
		}
		if member.key != key || !e.observe(member, entry.Value) {
			return false
		}
	}
	return true
}

// build completes the schema of s.
func (e *expander) build(s *shape, name string) *data.Schema {
	switch s.Optional = true; s.Type {
	case 0:
		s.Type = data.TypeBytes
	case data.TypeArray:
		if s.element == nil {
			s.element = &shape{Schema: data.Schema{Type: data.TypeString}}
		}
		s.Value = e.build(s.element, name)
	case data.TypeStruct:
		s.Name = strings.ToValidUTF8(name[:min(len(name), maxFlatName)], "")
		for _, field := range s.Fields {
			member := s.members[field.Name]
			isNull := member.Type == 0
			isEmpty := member.Type == data.TypeArray && member.element == nil
			if (isNull && !e.choseNull) || (isEmpty && !e.choseEmpty) {
				mapping.SetParameter(field.Schema, mapping.VacantParameter, "true")
			}
			e.build(member, s.Name+"."+field.Name)
		}
	}
	return &s.Schema
}

func (e *expander) convert(s *shape, v any) any {
	switch d := v.(type) {
	case int64:
		if s.Type == data.TypeInt32 {
			return int32(d)
		}
	case []any:
		if s.Type != data.TypeArray {
			return nil // an omitted empty array, where other objects have another type
		}
		elements := make([]any, len(d))
		for i, element := range d {
			elements[i] = e.convert(s.element, element)
		}
		return elements
	case data.Map:
		if e.budget -= len(s.Fields); e.budget < 0 {
			return nil
		}
		values := make([]any, len(s.Fields))
		for _, entry := range d {
			if m := s.members[e.names.Field(entry.Key.(string))]; m != nil && m.key == entry.Key {
				values[m.index] = e.convert(m, entry.Value)
			}
		}
		return &data.Struct{Schema: &s.Schema, Values: values}
	}
	return v
}
