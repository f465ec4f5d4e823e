package confluent

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"
	"unicode/utf8"

	"odradek/connect/data"
	"odradek/connect/internal/convert/mapping"
	"odradek/schema/avro"
)

func appendAvro(dst []byte, t *avro.Type, s *data.Schema, v any) (_ []byte, err error) {
	switch t.Kind {
	case avro.Union:
		return appendUnion(dst, t, s, v)
	case avro.Int, avro.Long:
		return binary.AppendVarint(dst, mapping.Widen(v)), nil
	case avro.String:
		return appendString(dst, v.(string))
	case avro.Boolean:
		if v.(bool) {
			return append(dst, 1), nil
		}
		return append(dst, 0), nil
	case avro.Float:
		return binary.LittleEndian.AppendUint32(dst, math.Float32bits(v.(float32))), nil
	case avro.Double:
		return binary.LittleEndian.AppendUint64(dst, math.Float64bits(v.(float64))), nil
	case avro.Bytes:
		raw, err := toBytes(t, v)
		return appendSized(dst, raw), err
	case avro.Fixed:
		raw, err := toBytes(t, v)
		if err == nil && len(raw) != t.Size {
			err = fmt.Errorf("%s has %d bytes, but the value has %d", t, t.Size, len(raw))
		}
		return append(dst, raw...), err
	case avro.Enum:
		if i := slices.Index(t.Symbols, v.(string)); i >= 0 {
			return binary.AppendVarint(dst, int64(i)), nil
		}
		return nil, fmt.Errorf("the string is not a symbol of %s", t)
	case avro.Record:
		return appendFields(dst, t, s.Fields, v.(*data.Struct).Values)
	case avro.Array, avro.Map:
		return appendItems(dst, t, s, v)
	}
	if v != nil {
		return nil, errors.New("the schema allows only null")
	}
	return dst, nil
}

func appendSized[T string | []byte](dst []byte, content T) []byte {
	return append(binary.AppendVarint(dst, int64(len(content))), content...)
}

func appendString(dst []byte, text string) ([]byte, error) {
	if !utf8.ValidString(text) {
		return nil, errors.New("the string is not valid UTF-8")
	}
	return appendSized(dst, text), nil
}

func appendFields(dst []byte, t *avro.Type, fields []data.Field, v []any) (_ []byte, err error) {
	for i, f := range t.Fields {
		if dst, err = appendAvro(dst, f.Type, fields[i].Schema, v[i]); err != nil {
			return nil, mapping.InField(f.Name, err)
		}
	}
	return dst, nil
}

func appendUnion(dst []byte, t *avro.Type, s *data.Schema, v any) ([]byte, error) {
	null, member := nullBranch(t), 0
	switch {
	case v == nil:
		return binary.AppendVarint(dst, int64(null)), nil
	case soleBranch(t) == nil:
		values, isSet := v.(*data.Struct).Values, func(v any) bool { return v != nil }
		member = slices.IndexFunc(values, isSet)
		if member < 0 || slices.ContainsFunc(values[member+1:], isSet) {
			return nil, errors.New("exactly one field of a union must have a value")
		}
		s, v = s.Fields[member].Schema, values[member]
	}
	if member >= null && len(t.Branches) > 1 {
		member++
	}
	return appendAvro(binary.AppendVarint(dst, int64(member)), t.Branches[member], s, v)
}

// appendItems appends an array or a map as one block.
func appendItems(dst []byte, t *avro.Type, s *data.Schema, v any) (_ []byte, err error) {
	elements, _ := v.([]any)
	entries, _ := v.(data.Map)
	if count := len(elements) + len(entries); count > 0 {
		dst = binary.AppendVarint(dst, int64(count))
	}
	for i := 0; i < len(elements) && err == nil; i++ {
		dst, err = appendAvro(dst, t.Items, s.Value, elements[i])
	}
	for i := 0; i < len(entries) && err == nil; i++ {
		if e := entries[i]; t.Kind == avro.Array {
			dst, err = appendFields(
				dst, t.Items, []data.Field{{Schema: s.Key}, {Schema: s.Value}}, []any{e.Key, e.Value})
		} else if dst, err = appendString(dst, e.Key.(string)); err == nil {
			dst, err = appendAvro(dst, t.Items, s.Value, e.Value)
		}
	}
	return append(dst, 0), err
}
