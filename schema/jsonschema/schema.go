package jsonschema

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"

	"odradek/schema"
)

// Schema is a parsed JSON Schema. It is also its only schema.Message.
type Schema struct {
	document    *Value
	text        string
	imports     []schema.Import
	graph       graph
	flaw        error
	memoryBytes int
}

// Parse parses a schema. It tolerates the faults that CheckNew reports.
//
// It ignores malformed keywords and annotations, unused definitions, and text after the schema. An
// enum value or a required name can be repeated. Patterns are ECMA-262 expressions with Java's
// additions, and ECMA-262 applies where both define a construct.
func Parse(source schema.Source) (*Schema, error) {
	const fixedBytes = 2048 // for the Schema and its flaw
	s := &Schema{imports: source.Imports}
	err := catch(func() {
		l := newLoader(source)
		s.document = l.documents[0].root
		s.text = string(s.document.append(nil, javaNumbers))
		l.hold(fixedBytes + textBytes(s.text))
		s.graph = compile(l)
		s.flaw = l.flaw
		s.memoryBytes = l.bytes
	})
	if errors.Is(err, errTooCostly) {
		return nil, errors.New("the schema's patterns and references are too complex; simplify them")
	}
	if err != nil {
		return nil, err
	}
	return s, nil
}

// CheckNew implements schema.Strict. It fails if a part of the schema cannot be enforced as it is
// written: a malformed keyword, an unsupported pattern, or a circular or remote reference.
func (s *Schema) CheckNew() error { return s.flaw }

// MemoryBytes implements schema.Schema.
func (s *Schema) MemoryBytes() int { return s.memoryBytes }

// Document returns the schema's JSON, with its references resolved. They can form cycles.
func (s *Schema) Document() *Value { return s.document }

// Type implements schema.Schema.
func (s *Schema) Type() schema.Type { return schema.JSON }

// Text returns the schema as compact JSON, as Confluent's registry prints it. White space, escapes
// and the notation of a number therefore do not create a version, but trailing zeros do.
func (s *Schema) Text() string { return s.text }

// Normalized is like Text, with sorted keys.
func (s *Schema) Normalized() string {
	return string(s.document.append(nil, javaNumbers|sortedMembers))
}

// FormerText returns the text that Odradek 0.4 stored, which kept the spelling of numbers.
func (s *Schema) FormerText(normalized bool) string {
	if normalized {
		return string(s.document.append(nil, sortedMembers))
	}
	return string(s.document.append(nil, compact))
}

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

// Decode is like Encode, because a payload is a JSON document. It also returns one whose validity
// depends on a remote reference, a pattern that is unsupported or needs too much memory, or a
// keyword that its draft has dropped.
func (s *Schema) Decode(dst, payload []byte) ([]byte, error) {
	err := s.graph.validate(payload, false)
	if err != nil && s.graph.obsolete {
		err = s.graph.validate(payload, true)
	}
	if err != nil && !errors.Is(err, errUndecided) {
		return dst, err
	}
	return appendCompact(dst, payload)
}

// Encode validates a document, and appends it without white space.
func (s *Schema) Encode(dst, document []byte) ([]byte, error) {
	if err := s.graph.validate(document, false); err != nil {
		return dst, err
	}
	return appendCompact(dst, document)
}

func appendCompact(dst, document []byte) ([]byte, error) {
	buffer := bytes.NewBuffer(dst)
	err := json.Compact(buffer, document)
	return buffer.Bytes(), err
}
