package protobuf

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"

	"odradek/connect/data"
	"odradek/connect/internal/convert/mapping"
)

const unionPrefix = "io.confluent.connect.protobuf.Union."

// field converts one field of a struct. Only a oneof, which a source never writes, lacks set.
type field struct {
	data.Field
	get func(protoreflect.Message) (any, error)
	set func(protoreflect.Message, any) error
}

// structure converts a message to a struct, which begins with the oneofs.
func (c *codec) structure(d protoreflect.MessageDescriptor) element {
	if e, known := c.messages[d.FullName()]; known {
		return e
	}
	var oneofs []protoreflect.OneofDescriptor
	var plain []protoreflect.FieldDescriptor
	for i := range d.Fields().Len() {
		f := d.Fields().Get(i)
		if o := f.ContainingOneof(); o == nil || o.IsSynthetic() || c.flatten {
			plain = append(plain, f)
		} else if !slices.Contains(oneofs, o) {
			oneofs = append(oneofs, o)
		}
	}
	// A recursive field shares the array of s.Fields before it is filled.
	fields := make([]field, 0, len(oneofs)+len(plain))
	s := &data.Schema{Type: data.TypeStruct, Name: string(d.FullName()),
		Fields: make([]data.Field, cap(fields))}
	e := element{s,
		func(v value, s *data.Schema) (any, error) { return c.readFields(v.Message(), fields, s) },
		func(v any) (value, error) { return writeFields(d, fields, v.(*data.Struct).Values) }}
	c.messages[d.FullName()] = e
	for _, o := range oneofs {
		fields = append(fields, c.oneof(o))
	}
	for _, f := range plain {
		fields = append(fields, c.field(f))
	}
	for i, f := range fields {
		s.Fields[i] = f.Field
	}
	return e
}

func (c *codec) readFields(m protoreflect.Message, fields []field, s *data.Schema) (any, error) {
	err := c.budget.Spend(len(fields))
	if m.Descriptor().ExtensionRanges().Len() > 0 {
		for f := range m.Range {
			if f.IsExtension() {
				err = fmt.Errorf("the record has the extension %s, which has no field", f.FullName())
			}
		}
	}
	if err != nil {
		return nil, err
	}
	values := make([]any, len(fields))
	for i, f := range fields {
		if values[i], err = f.get(m); err != nil {
			return nil, mapping.InField(f.Name, err)
		}
	}
	return &data.Struct{Schema: s, Values: values}, nil
}

func writeFields(d protoreflect.MessageDescriptor, fields []field, values []any) (value, error) {
	m := dynamicpb.NewMessage(d)
	for i, f := range fields {
		if err := f.set(m, values[i]); err != nil {
			return value{}, mapping.InField(f.Name, err)
		}
	}
	return protoreflect.ValueOfMessage(m), nil
}

func (c *codec) oneof(d protoreflect.OneofDescriptor) field {
	s := &data.Schema{Type: data.TypeStruct, Name: unionPrefix + string(d.FullName()), Optional: true}
	members := make([]field, d.Fields().Len())
	for i := range members {
		members[i] = c.field(d.Fields().Get(i))
		s.Fields = append(s.Fields, members[i].Field)
	}
	name := string(d.Name())
	if c.indexUnions {
		name += fmt.Sprint("_", d.Index())
	}
	return field{Field: data.Field{Name: name, Schema: s},
		get: func(m protoreflect.Message) (any, error) {
			if m.WhichOneof(d) == nil {
				return nil, nil
			}
			return c.readFields(m, members, s)
		}}
}

var errNull = errors.New("in Protobuf this null would become zero or an empty list; use " +
	optionalSetting + "=true for a scalar, or accept the difference with " + zeroSetting + "=true")

// field converts a field. Its schema is optional, since a later version can lack the field.
func (c *codec) field(d protoreflect.FieldDescriptor) field {
	e := c.element(d, c.message.Params(d))
	if d.Cardinality() == protoreflect.Repeated {
		e = repeated(d, e)
	}
	s := mapping.Optional(e.schema)
	if c.isTarget && !d.HasPresence() {
		blank := dynamicpb.NewMessage(d.ContainingMessage()).Get(d)
		s.Default, _ = e.read(blank, s) // the value of a field that the record lacks
	}
	get := func(m protoreflect.Message) (any, error) {
		if d.HasPresence() && !m.Has(d) {
			return nil, nil
		}
		return e.read(m.Get(d), s)
	}
	inMap := d.ContainingMessage().IsMapEntry()
	set := func(m protoreflect.Message, v any) error {
		switch o := d.ContainingOneof(); {
		case v == nil && (!d.HasPresence() || inMap) && !c.zeros:
			return errNull
		case v == nil && inMap:
			m.Set(d, m.NewField(d))
			return nil
		case v == nil:
			return nil
		case o != nil && m.WhichOneof(o) != nil:
			return fmt.Errorf("another field of oneof %s also has a value", o.Name())
		}
		converted, err := e.write(v)
		if err == nil {
			m.Set(d, converted)
		}
		return err
	}
	return field{data.Field{Name: string(d.Name()), Schema: s}, get, set}
}

// repeated converts a list or a map of e.
func repeated(d protoreflect.FieldDescriptor, e element) element {
	item, blank := mapping.Optional(e.schema), dynamicpb.NewMessage(d.ContainingMessage())
	list := element{&data.Schema{Type: data.TypeArray, Value: item},
		func(v value, _ *data.Schema) (_ any, err error) {
			items := itemsOf(d, v)
			elements := make([]any, len(items))
			for i := 0; i < len(items) && err == nil; i++ {
				elements[i], err = e.read(items[i], item)
			}
			return elements, err
		},
		func(v any) (value, error) {
			container := blank.NewField(d)
			for _, element := range v.([]any) {
				if element == nil {
					return value{}, errors.New("a Protobuf list cannot contain null")
				}
				converted, err := e.write(element)
				if err != nil {
					return value{}, err
				}
				addItem(d, container, converted)
			}
			return container, nil
		}}
	// Confluent's converter declares a map as a list of entries.
	if f := item.Fields; len(f) == 2 && f[0].Name == "key" && f[1].Name == "value" &&
		strings.HasSuffix(item.Name, "Entry") {
		return entries(list)
	}
	return list
}

// itemsOf returns the elements of a list, or the entry messages of a map in the order of its keys.
func itemsOf(d protoreflect.FieldDescriptor, container value) (items []value) {
	if !d.IsMap() {
		for i := range container.List().Len() {
			items = append(items, container.List().Get(i))
		}
		return items
	}
	var keys []protoreflect.MapKey
	for key := range container.Map().Range {
		keys = append(keys, key)
	}
	slices.SortFunc(keys,
		func(a, b protoreflect.MapKey) int { return cmp.Compare(a.String(), b.String()) })
	for _, key := range keys {
		entry := dynamicpb.NewMessage(d.Message())
		entry.Set(d.MapKey(), key.Value())
		entry.Set(d.MapValue(), container.Map().Get(key))
		items = append(items, protoreflect.ValueOfMessage(entry))
	}
	return items
}

func addItem(d protoreflect.FieldDescriptor, container, item value) {
	if !d.IsMap() {
		container.List().Append(item)
		return
	}
	container.Map().Set(item.Message().Get(d.MapKey()).MapKey(), item.Message().Get(d.MapValue()))
}

// entries converts a list of entries to a map.
func entries(list element) element {
	entry := list.schema.Value
	key := *entry.Fields[0].Schema
	key.Optional, key.Default = false, nil
	return element{&data.Schema{Type: data.TypeMap, Key: &key, Value: entry.Fields[1].Schema},
		func(v value, _ *data.Schema) (any, error) {
			structs, err := list.read(v, list.schema)
			if err != nil {
				return nil, err
			}
			result := data.Map{}
			for _, s := range structs.([]any) {
				pair := s.(*data.Struct).Values
				if pair[0] == nil {
					return nil, errors.New("an entry has no key")
				}
				result = append(result, data.Entry{Key: pair[0], Value: pair[1]})
			}
			return result, nil
		},
		func(v any) (value, error) {
			var structs []any
			for _, e := range v.(data.Map) {
				structs = append(structs, &data.Struct{Schema: entry, Values: []any{e.Key, e.Value}})
			}
			return list.write(structs)
		}}
}
