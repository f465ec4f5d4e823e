package confluent

import (
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"

	"odradek/connect/data"
	"odradek/connect/internal/convert/mapping"
	"odradek/schema"
	"odradek/schema/protobuf"
)

// Redefine implements mapping.Numbered.
func (f protoFormat) Redefine(
	s *data.Schema, v mapping.Variant, earlier []schema.Message,
) (string, error) {
	var h history
	for _, m := range earlier {
		h = append(h, m.(*protobuf.Message))
	}
	text, _, err := f.define(s, v, h)
	return text, err
}

// IsAnnotated implements mapping.Numbered.
func (protoFormat) IsAnnotated(m schema.Message) bool { return isAnnotated(m.(*protobuf.Message)) }

func isAnnotated(m *protobuf.Message) bool { return m.FileParams()[completeKey] != "" }

// history is the earlier versions of a message, in order of precedence.
type history []*protobuf.Message

// nested returns the history of a nested message.
func (h history) nested(name string) (inner history) {
	for _, m := range h {
		if d := m.Descriptor().Messages().ByName(protoreflect.Name(name)); d != nil {
			inner = append(inner, m.Other(d))
		}
	}
	return inner
}

// isPlain reports whether sinks have known a field without the name of its type, which has not
// changed since it was first recorded. Their columns and files have the plain type.
func (h history) isPlain(field string, s *data.Schema) bool {
	for _, m := range h {
		f := m.Descriptor().Fields().ByName(protoreflect.Name(field))
		if f == nil {
			continue
		}
		if !isAnnotated(m) {
			return f.Message() != nil || f.Kind().String() == protoScalarNames[s.Type]
		}
		params := annotation(m.Params(f))
		return params.isPlain() && params.name() == s.Name
	}
	return false
}

// numbering returns a function that gives a field its earlier number, or else the next unused one.
func (h history) numbering() func(name string) protowire.Number {
	known, taken := map[string]protowire.Number{}, map[protowire.Number]bool{}
	var highest protowire.Number
	for _, version := range h {
		m := version.Descriptor()
		for i := range m.Fields().Len() {
			f := m.Fields().Get(i)
			if name := string(f.Name()); known[name] == 0 && !taken[f.Number()] {
				known[name], taken[f.Number()] = f.Number(), true
			}
			highest = max(highest, f.Number())
		}
		for i := range m.ReservedRanges().Len() {
			if end := m.ReservedRanges().Get(i)[1]; end < protowire.FirstReservedNumber {
				highest = max(highest, end-1)
			}
		}
	}
	return func(name string) protowire.Number {
		if known[name] == 0 {
			highest++
			known[name] = highest
		}
		return known[name]
	}
}
