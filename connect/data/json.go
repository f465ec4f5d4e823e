package data

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"

	"odradek/connect/internal/jsontext"
)

// JSONFormat encodes values like the payload of Kafka's JSON converter. Bytes
// are base64, and a map whose keys are not strings is an array of pairs.
type JSONFormat struct {
	// NumericDecimals writes decimals as numbers instead of base64.
	NumericDecimals bool
	// ReplaceNull writes the default of an optional schema instead of null.
	ReplaceNull bool
}

// AppendJSON appends v as one line of JSON for readers that lack its schema:
// decimals are numbers, and null stays null.
func AppendJSON(dst []byte, v Value) ([]byte, error) {
	return JSONFormat{NumericDecimals: true}.Append(dst, v)
}

// Append appends v without its schema. If v does not match its schema or has
// a string that is not UTF-8, it returns dst unchanged and an error.
func (f JSONFormat) Append(dst []byte, v Value) ([]byte, error) {
	out, err := f.value(dst, v.Schema, v.Data)
	if err != nil {
		return dst, err
	}
	return out, nil
}

func (f JSONFormat) value(dst []byte, s *Schema, v any) (_ []byte, err error) {
	var found Type
	switch v := v.(type) {
	case nil:
		return f.null(dst, s)
	case string:
		found = TypeString
		dst, err = appendString(dst, s, v)
	case int8:
		dst, found = strconv.AppendInt(dst, int64(v), 10), TypeInt8
	case int16:
		dst, found = strconv.AppendInt(dst, int64(v), 10), TypeInt16
	case int32:
		dst, found = strconv.AppendInt(dst, int64(v), 10), TypeInt32
	case int64:
		dst, found = strconv.AppendInt(dst, v, 10), TypeInt64
	case float32:
		dst, found = jsontext.AppendFloat(dst, float64(v), 32), TypeFloat32
	case float64:
		dst, found = jsontext.AppendFloat(dst, v, 64), TypeFloat64
	case bool:
		dst, found = strconv.AppendBool(dst, v), TypeBoolean
	case []byte:
		dst, found = f.bytes(dst, s, v), TypeBytes
	case Number:
		var text []byte
		if text, err = json.Marshal(json.Number(v)); err != nil {
			err = fmt.Errorf("invalid number %q", string(v))
		}
		dst = append(dst, text...)
	case []any:
		found = TypeArray
		dst, err = f.array(dst, s, v)
	case Map:
		found = TypeMap
		dst, err = f.entries(dst, s, v)
	case *Struct:
		if v == nil {
			return f.null(dst, s)
		}
		found = TypeStruct
		dst, err = f.fields(dst, s, v)
	default:
		return nil, fmt.Errorf("the Go type %T is not part of the data model", v)
	}
	if s != nil && s.Type != found {
		return nil, fmt.Errorf("the schema requires %s, but the value is %T", s.Type, v)
	}
	return dst, err
}

// appendString appends a string, or the JSON value that it stands for.
func appendString(dst []byte, s *Schema, v string) ([]byte, error) {
	if s != nil && s.Parameter(jsontext.DocumentParameter) != "" {
		buffer := bytes.NewBuffer(dst)
		if json.Compact(buffer, []byte(v)) == nil {
			return buffer.Bytes(), nil
		}
	}
	return jsontext.AppendValidString(dst, v)
}

func (f JSONFormat) null(dst []byte, s *Schema) ([]byte, error) {
	switch {
	case s == nil:
	case s.Default != nil && f.ReplaceNull:
		return f.value(dst, s, s.Default)
	case !s.Optional:
		return nil, errors.New("a required value is null")
	}
	return append(dst, "null"...), nil
}

func (f JSONFormat) bytes(dst []byte, s *Schema, v []byte) []byte {
	if f.NumericDecimals {
		if scale, ok := s.Scale(); ok {
			return AppendDecimal(dst, v, scale)
		}
	}
	return append(base64.StdEncoding.AppendEncode(append(dst, '"'), v), '"')
}

func (f JSONFormat) array(dst []byte, s *Schema, v []any) (_ []byte, err error) {
	if s != nil {
		s = s.Value
	}
	dst = append(dst, '[')
	for i, element := range v {
		if i > 0 {
			dst = append(dst, ',')
		}
		if dst, err = f.value(dst, s, element); err != nil {
			return nil, err
		}
	}
	return append(dst, ']'), nil
}

func (f JSONFormat) entries(dst []byte, s *Schema, v Map) (_ []byte, err error) {
	var keys, values *Schema
	if s != nil {
		keys, values = s.Key, s.Value
	}
	object := keys == nil || keys.Type == TypeString
	for i := 0; object && i < len(v); i++ {
		_, object = v[i].Key.(string)
	}
	brackets, before, between, after := "{}", "", ":", ""
	if !object {
		brackets, before, between, after = "[]", "[", ",", "]"
	}
	dst = append(dst, brackets[0])
	for i, entry := range v {
		if i > 0 {
			dst = append(dst, ',')
		}
		if dst, err = f.value(append(dst, before...), keys, entry.Key); err != nil {
			return nil, err
		}
		if dst, err = f.value(append(dst, between[0]), values, entry.Value); err != nil {
			return nil, err
		}
		dst = append(dst, after...)
	}
	return append(dst, brackets[1]), nil
}

func (f JSONFormat) fields(dst []byte, s *Schema, v *Struct) (_ []byte, err error) {
	if s == nil {
		s = v.Schema
	}
	if s == nil || len(s.Fields) != len(v.Values) {
		return nil, errors.New("a struct needs one value for each field of its schema")
	}
	dst = append(dst, '{')
	for i, field := range s.Fields {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = append(jsontext.AppendString(dst, field.Name), ':')
		value := v.Values[i]
		if value == nil && field.Schema != nil && !field.Schema.Optional {
			value = field.Schema.Default // the field cannot be null, so it is unset
		}
		if dst, err = f.value(dst, field.Schema, value); err != nil {
			return nil, fmt.Errorf("field %q: %w", field.Name, err)
		}
	}
	return append(dst, '}'), nil
}
