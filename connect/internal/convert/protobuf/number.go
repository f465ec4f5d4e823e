package protobuf

import (
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"

	"odradek/connect/data"
	"odradek/internal/schema"
	"odradek/internal/schema/protobuf"
)

// Redefine implements mapping.Numbered.
func (f format) Redefine(s *data.Schema, earlier []schema.Message) (string, error) {
	var h history
	for _, m := range earlier {
		h = append(h, m.(*protobuf.Message).Descriptor())
	}
	text, _, err := f.define(s, h)
	return text, err
}

// history is the earlier versions of a message, in order of precedence.
type history []protoreflect.MessageDescriptor

// nested returns the history of a nested message.
func (h history) nested(name string) (inner history) {
	for _, m := range h {
		if d := m.Messages().ByName(protoreflect.Name(name)); d != nil {
			inner = append(inner, d)
		}
	}
	return inner
}

// numbering returns a function that gives a field its earlier number, or else the next unused one.
func (h history) numbering() func(name string) protowire.Number {
	known, taken := map[string]protowire.Number{}, map[protowire.Number]bool{}
	var highest protowire.Number
	for _, m := range h {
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
