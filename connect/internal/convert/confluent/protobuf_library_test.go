package confluent

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"
	"pgregory.net/rapid"

	"odradek/connect/data"
	"odradek/dev/testkit/suite"
	_ "odradek/dev/testkit/suite/fixedseed"
	"odradek/schema"
	"odradek/schema/protobuf"
)

// These tests compare the plans with the Protobuf library.

var (
	keyTypes = strings.Fields(
		"int32 int64 uint32 uint64 sint32 sint64 fixed32 fixed64 sfixed32 sfixed64 bool string")
	valueTypes = append(strings.Fields("M N E float double bytes"), keyTypes...)
	// forms are the declarations of a field with the type T and the number #, by syntax.
	forms = map[string][]string{
		"proto3": {"T f# = #;", "optional T f# = #;", "repeated T f# = #;", "map<K, T> f# = #;",
			"oneof o# { T f# = #; K g# = 100#00; }"},
		"proto2": {"optional T f# = #;", "repeated T f# = #;", "map<K, T> f# = #;",
			"oneof o# { T f# = #; K g# = 100#00; }", "repeated group G# = # { required T r = 1; }"},
	}
)

func declaration(form, key, value string, number int) string {
	return strings.NewReplacer("K", key, "T", value, "#", fmt.Sprint(number)).Replace(form) + "\n"
}

func compileFields(syntax, fields string) *protoCodec {
	s := suite.Must(protobuf.Parse(schema.Source{Text: fmt.Sprintf(`syntax = %q; message M { %s }
		message N { optional sint32 n = 2; } enum E { ZERO = 0; ONE = 1; MINUS = -1; }`,
		syntax, fields)}))
	f := protoFormat{flatten: true, enumNumbers: true}
	return suite.Must(f.Compile(suite.Must(s.Message("")))).(*protoCodec)
}

// drawPayload returns fields in any order, and possibly several times.
func drawPayload(t *rapid.T, d protoreflect.MessageDescriptor, depth int) (b []byte) {
	for range rapid.IntRange(0, 6-2*depth).Draw(t, "count") {
		f := d.Fields().Get(rapid.IntRange(0, d.Fields().Len()-1).Draw(t, "field"))
		wire := protobuf.WireType(f.Kind())
		n := uint64(rapid.Int64().Draw(t, "number"))
		var value []byte
		switch {
		case f.Message() != nil:
			value = drawPayload(t, f.Message(), depth+1)
		case wire == protowire.BytesType:
			value = bytes.Repeat([]byte("é"), int(n%100))
		case f.IsList() && rapid.Bool().Draw(t, "packed"):
			value = appendNumber(appendNumber(nil, wire, n), wire, 0)
			wire = protowire.BytesType
		default:
			value = appendNumber(nil, wire, n)
		}
		b = protowire.AppendTag(b, f.Number(), wire)
		switch wire {
		case protowire.BytesType:
			b = protowire.AppendBytes(b, value)
		case protowire.StartGroupType:
			b = protowire.AppendGroup(b, f.Number(), value)
		default:
			b = append(b, value...)
		}
	}
	return b
}

// libraryText and planText print a value in the same form.
func libraryText(v protoreflect.Value) string {
	var parts []string
	switch v := v.Interface().(type) {
	case protoreflect.Message:
		for i := range v.Descriptor().Fields().Len() {
			if f := v.Descriptor().Fields().Get(i); v.Has(f) || !f.HasPresence() {
				parts = append(parts, string(f.Name())+"="+libraryText(v.Get(f)))
			}
		}
	case protoreflect.List:
		for i := range v.Len() {
			parts = append(parts, libraryText(v.Get(i)))
		}
	case protoreflect.Map:
		for key, value := range v.Range {
			parts = append(parts, key.String()+":"+libraryText(value))
		}
		slices.Sort(parts)
	default:
		return fmt.Sprint(v)
	}
	return fmt.Sprint(parts)
}

func planText(s *data.Schema, v any) string {
	var parts []string
	switch v := v.(type) {
	case *data.Struct:
		for i, f := range s.Fields {
			if v.Values[i] != nil {
				parts = append(parts, f.Name+"="+planText(f.Schema, v.Values[i]))
			}
		}
	case []any:
		for _, item := range v {
			parts = append(parts, planText(s.Value, item))
		}
	case data.Map:
		for _, e := range v {
			parts = append(parts, planText(s.Key, e.Key)+":"+planText(s.Value, e.Value))
		}
		slices.Sort(parts)
	default:
		if s.Name == data.DecimalName {
			return string(data.AppendDecimal(nil, v.([]byte), 0))
		}
		return fmt.Sprint(v)
	}
	return fmt.Sprint(parts)
}

func compareWithLibrary(t interface{ Fatalf(string, ...any) }, c *protoCodec, payload []byte) {
	m, libraryErr := c.message.Unmarshal(payload)
	v, err := c.Decode(payload)
	if errors.Is(err, errUTF8) || c.budget < 0 { // the library checks no strings in proto2
		return
	}
	if (err == nil) != (libraryErr == nil) {
		t.Fatalf("%x: got the error %v, want %v", payload, err, libraryErr)
	}
	if err != nil {
		return
	}
	text := libraryText(protoreflect.ValueOfMessage(m))
	if got := planText(v.Schema, v.Data); got != text {
		t.Fatalf("%x:\ngot  %s\nwant %s", payload, got, text)
	}
	written, err := c.Append([]byte("prefix"), v.Data)
	// The library changes the bits of a signalling NaN, and writes numbers that an enum lacks.
	if strings.Contains(text, "NaN") || strings.Contains(fmt.Sprint(err), "not in enum") {
		return
	}
	want := append([]byte("prefix"), suite.Must(c.message.Canonical(payload))...)
	if !bytes.Equal(written, want) {
		t.Fatalf("%s:\nwrote %x (%v)\nwant  %x", text, written, err, want)
	}
}

//soak:random
func TestPlansAgreeWithTheLibrary(t *testing.T) {
	suite.QuickChecks(t, 50)
	rapid.Check(t, func(t *rapid.T) {
		choose := func(all ...string) string { return rapid.SampledFrom(all).Draw(t, "choice") }
		syntax := choose("proto2", "proto3")
		fields := ""
		for _, n := range rapid.SliceOfNDistinct(rapid.IntRange(1, 20), 1, 8, rapid.ID).Draw(t, "n") {
			fields += declaration(choose(forms[syntax]...), choose(keyTypes...), choose(valueTypes...), n)
		}
		c := compileFields(syntax, fields)
		for range 20 {
			compareWithLibrary(t, c, drawPayload(t, c.message.Descriptor(), 0))
		}
	})
}

func FuzzProtobufPlans(z *testing.F) {
	codecs := map[bool]*protoCodec{}
	for syntax, all := range forms {
		fields := ""
		for i := range len(all) * len(valueTypes) {
			fields += declaration(all[i%len(all)], keyTypes[i%len(keyTypes)], valueTypes[i/len(all)], i+1)
		}
		c := compileFields(syntax, fields)
		codecs[syntax == "proto3"] = c
		payloads := rapid.Custom(
			func(t *rapid.T) []byte { return drawPayload(t, c.message.Descriptor(), 0) })
		for seed := range 50 {
			z.Add(syntax == "proto3", payloads.Example(seed))
		}
	}
	var deep []byte
	for range schema.NestingMax {
		deep = protowire.AppendBytes([]byte{0x0a}, deep)
	}
	z.Add(true, deep)
	z.Fuzz(func(t *testing.T, proto3 bool, payload []byte) {
		compareWithLibrary(t, codecs[proto3], payload)
	})
}
