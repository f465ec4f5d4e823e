package convert

import (
	"errors"
	"fmt"
	"slices"
	"strconv"

	"odradek/connect/data"
	"odradek/connect/internal/jsontext"
)

// typeNames are the names of the types in JSON schemas.
var typeNames = []string{
	data.TypeInt8: "int8", data.TypeInt16: "int16", data.TypeInt32: "int32", data.TypeInt64: "int64",
	data.TypeFloat32: "float", data.TypeFloat64: "double", data.TypeBoolean: "boolean",
	data.TypeString: "string", data.TypeBytes: "bytes", data.TypeArray: "array",
	data.TypeMap: "map", data.TypeStruct: "struct",
}

// envelopePrefix returns the text that precedes each payload of a schema.
func envelopePrefix(s *data.Schema, format data.JSONFormat) ([]byte, error) {
	if s == nil {
		return []byte(beforeSchema + "null" + afterSchema), nil
	}
	w := schemaWriter{format: format}
	w.schema(beforeSchema, s, nil)
	return append(w.text, afterSchema...), w.err
}

type schemaWriter struct {
	format data.JSONFormat
	text   []byte
	err    error
}

func (w *schemaWriter) quoted(before, value string) {
	w.text = jsontext.AppendString(append(w.text, before...), value)
}

func (w *schemaWriter) schema(before string, s *data.Schema, fieldName *string) {
	if s == nil || s.Type == 0 || int(s.Type) >= len(typeNames) {
		w.err = errors.New("a schema lacks its type, or the schema of a member")
		return
	}
	w.quoted(before+`{"type":`, typeNames[s.Type])
	switch s.Type {
	case data.TypeArray:
		w.schema(`,"items":`, s.Value, nil)
	case data.TypeMap:
		w.schema(`,"keys":`, s.Key, nil)
		w.schema(`,"values":`, s.Value, nil)
	case data.TypeStruct:
		w.text = append(w.text, `,"fields":[`...)
		separator := ""
		for _, field := range s.Fields {
			w.schema(separator, field.Schema, &field.Name)
			separator = ","
		}
		w.text = append(w.text, ']')
	}
	w.annotations(s)
	if fieldName != nil {
		w.quoted(`,"field":`, *fieldName)
	}
	w.text = append(w.text, '}')
}

func (w *schemaWriter) annotations(s *data.Schema) {
	w.text = fmt.Appendf(w.text, `,"optional":%t`, s.Optional)
	if s.Name != "" {
		w.quoted(`,"name":`, s.Name)
	}
	if s.Version != 0 {
		w.text = fmt.Appendf(w.text, `,"version":%d`, s.Version)
	}
	if s.Doc != "" {
		w.quoted(`,"doc":`, s.Doc)
	}
	if len(s.Parameters) > 0 {
		before := `,"parameters":{`
		for _, p := range s.Parameters {
			w.quoted(before, p.Name)
			w.quoted(":", p.Value)
			before = ","
		}
		w.text = append(w.text, '}')
	}
	if s.Default != nil && w.err == nil {
		w.text = append(w.text, `,"default":`...)
		w.text, w.err = w.format.Append(w.text, data.Value{Schema: s, Data: s.Default})
	}
}

type schemaReader struct {
	jsontext.Scanner
	defaults *decoder
}

// field reads a schema, which has a field name if it is a member of a struct.
func (r *schemaReader) field() data.Field {
	field := data.Field{Schema: new(data.Schema)}
	var defaultText string
	for more := r.Open('{', '}'); more; more = r.Next('}') {
		switch key := r.Key(); {
		case r.Peek() == 'n':
			r.Skip()
		case key == "field":
			field.Name = r.Quoted()
		case key == "default":
			defaultText = r.Skip()
		default:
			r.member(field.Schema, key)
		}
	}
	if err := checkSchema(field.Schema); err != nil {
		r.Fail(err)
	}
	if defaultText != "" && r.Err == nil {
		value, err := r.defaults.decode(defaultText, field.Schema)
		if err != nil {
			r.Fail(fmt.Errorf("default: %w", err))
		}
		field.Schema.Default = value.Data
	}
	return field
}

func (r *schemaReader) member(s *data.Schema, key string) {
	switch key {
	case "type":
		s.Type = data.Type(max(0, slices.Index(typeNames, r.Quoted())))
	case "optional":
		s.Optional = r.Skip() == "true"
	case "name":
		s.Name = r.Quoted()
	case "doc":
		s.Doc = r.Quoted()
	case "version":
		s.Version, _ = strconv.Atoi(r.Skip()) // like Java, ignore a version that is not an integer
	case "keys":
		s.Key = r.field().Schema
	case "items", "values":
		s.Value = r.field().Schema
	case "fields":
		s.Fields = []data.Field{}
		for more := r.Open('[', ']'); more; more = r.Next(']') {
			s.Fields = append(s.Fields, r.field())
		}
	case "parameters":
		for more := r.Open('{', '}'); more; more = r.Next('}') {
			s.Parameters = append(s.Parameters, data.Parameter{Name: r.Key(), Value: r.Quoted()})
		}
	default:
		r.Skip()
	}
}

func checkSchema(s *data.Schema) error {
	_, hasScale := s.Scale()
	switch {
	case s.Type == 0:
		return fmt.Errorf("type must be one of %v", typeNames[1:])
	case (s.Type == data.TypeStruct) != (s.Fields != nil),
		(s.Type == data.TypeMap) != (s.Key != nil),
		(s.Type == data.TypeMap || s.Type == data.TypeArray) != (s.Value != nil):
		return errors.New("a struct needs fields, an array items, and a map keys and values")
	case s.Name == data.DecimalName && !hasScale:
		return errors.New("a decimal needs the type bytes and the parameter scale")
	}
	seen := map[string]bool{"": true}
	for _, field := range s.Fields {
		if seen[field.Name] {
			return fmt.Errorf("the field name %.100q is empty or repeated", field.Name)
		}
		seen[field.Name] = true
	}
	return nil
}
