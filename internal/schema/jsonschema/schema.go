package jsonschema

import (
	"bytes"
	"encoding/json"
	"fmt"

	"odradek/internal/schema"
)

// Schema is a parsed JSON Schema. It is also its only schema.Message.
type Schema struct {
	document *Value
	text     string
	imports  []schema.Import
	graph    *graph
}

// Parse parses a schema and validates it against its metaschema.
func Parse(source schema.Source) (*Schema, error) {
	document, err := parseValue([]byte(source.Text), false)
	if err != nil {
		return nil, err
	}
	g, err := compile(document, source.Imports)
	if err != nil {
		return nil, err
	}
	return &Schema{document, string(document.append(nil, false)), source.Imports, g}, nil
}

// Document returns the schema's JSON, with its references resolved. They can form cycles.
func (s *Schema) Document() *Value { return s.document }

// Type implements schema.Schema.
func (s *Schema) Type() schema.Type { return schema.JSON }

// Text returns the schema as compact JSON.
func (s *Schema) Text() string { return s.text }

// Normalized is like Text, with sorted keys.
func (s *Schema) Normalized() string { return string(s.document.append(nil, true)) }

// Message implements schema.Schema.
func (s *Schema) Message(name string) (schema.Message, error) {
	if name != "" && name != s.Name() {
		return nil, fmt.Errorf("the JSON Schema has the title %.100q, not %.100q; omit the name",
			s.Name(), name)
	}
	return s, nil
}

// MessageAt implements schema.Schema.
func (s *Schema) MessageAt([]int) (schema.Message, error) { return s, nil }

// Name returns the title.
func (s *Schema) Name() string { return s.document.Get("title").Text() }

// Indexes implements schema.Message.
func (s *Schema) Indexes() []int { return nil }

// Decode is Encode: a payload is a JSON document.
func (s *Schema) Decode(dst, payload []byte) ([]byte, error) { return s.Encode(dst, payload) }

// Encode validates a document, and appends it without white space.
func (s *Schema) Encode(dst, document []byte) ([]byte, error) {
	if len(document) > schema.DecodedBytesMax {
		return dst, fmt.Errorf("the JSON document has %d bytes; the limit is %d",
			len(document), schema.DecodedBytesMax)
	}
	value, err := parseValue(document, true)
	if err != nil {
		return dst, err
	}
	if err := s.graph.validate(value.plain(), len(document)); err != nil {
		return dst, err
	}
	buffer := bytes.NewBuffer(dst)
	err = json.Compact(buffer, document)
	return buffer.Bytes(), err
}
