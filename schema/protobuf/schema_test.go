package protobuf

import (
	"encoding/base64"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/known/typepb"
	"pgregory.net/rapid"

	"odradek/dev/testkit/suite"
	_ "odradek/dev/testkit/suite/fixedseed"
	"odradek/schema"
)

const (
	proto2  = `syntax = "proto2"; `
	proto3  = `syntax = "proto3"; `
	edition = `edition = "2023"; `
)

type failer interface {
	Helper()
	Fatalf(string, ...any)
}

// source takes the imports as pairs of name and text.
func source(text string, imports ...string) schema.Source {
	s := schema.Source{Type: schema.Protobuf, Text: text}
	for pair := range slices.Chunk(imports, 2) {
		s.Imports = append(s.Imports, schema.Import{Name: pair[0], Text: pair[1]})
	}
	return s
}

func parse(t failer, text string, imports ...string) *Schema {
	t.Helper()
	s, err := Parse(source(text, imports...))
	if err != nil {
		t.Fatalf("%v in\n%s", err, text)
	}
	return s
}

func equal(t failer, what string, got, want any) {
	t.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		t.Fatalf("%s (-want +got):\n%s", what, diff)
	}
}

func fails(t failer, err error, want string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Fatalf("got error %v, want %q", err, want)
	}
}

func positions(s *Schema) map[string][]int {
	all := map[string][]int{}
	for d := range declared(s.root.Messages()) {
		all[string(d.FullName())] = Indexes(d)
	}
	return all
}

// checkForms checks that every form of a schema is stable and keeps the message indexes.
func checkForms(t failer, s *Schema, imports ...string) {
	t.Helper()
	equal(t, "text of the text", parse(t, s.Text(), imports...).Text(), s.Text())
	if s.former == "" { // the descriptor has only a part of the source
		normalized := parse(t, s.Normalized(), imports...)
		equal(t, "normalized twice", normalized.Normalized(), s.Normalized())
		equal(t, "normalized indexes", positions(normalized), positions(s))
		return
	}
	serialized := parse(t, s.Serialized(), imports...)
	if len(s.root.explicit) == 0 {
		equal(t, "text of the descriptor", serialized.Text(), s.Text())
	}
	equal(t, "normalized descriptor", serialized.Normalized(), s.Normalized())
	normalized := parse(t, s.Normalized(), imports...)
	equal(t, "text of the normalized text", normalized.Text(), s.Normalized())
	equal(t, "normalized twice", normalized.Normalized(), s.Normalized())
	equal(t, "normalized indexes", positions(normalized), positions(s))
	equal(t, "incompatibilities", len(normalized.CanRead(s)), 0)
}

const order = proto3 + `// A comment.
package shop;
option java_package = "a[.b";
import "google/type/money.proto";
import public "confluent/meta.proto";
enum State { NEW = 0; PAID = 2; SENT = 1; }
message Order {
  map<string, Line> lines = 4;
  message Line { google.type.Money price = 1; }
  oneof buyer { string name = 5; int64 id = 1 [json_name = "ID", deprecated = true]; }
  optional State state = 2 [json_name = "state", (confluent.field_meta).tags = "PII"];
  reserved 9, 7;
}`

// Registries store these texts, so a change makes lookups of registered schemas fail.
func TestText(t *testing.T) {
	s := parse(t, order)
	equal(t, "text", s.FormerText(false), `syntax = "proto3";
package shop;
import "google/type/money.proto";
import public "confluent/meta.proto";
option java_package = "a[.b";

message Order {
  map<string, .shop.Order.Line> lines = 4;
  message Line {
    .google.type.Money price = 1;
  }
  oneof buyer {
    string name = 5;
    int64 id = 1 [deprecated = true, json_name = "ID"];
  }
  optional .shop.State state = 2 [(.confluent.field_meta) = { tags: [ "PII" ] }];
  reserved 9, 7;
}

enum State {
  NEW = 0;
  PAID = 2;
  SENT = 1;
}
`)
	equal(t, "normalized", s.FormerText(true), `syntax = "proto3";
package shop;
import public "confluent/meta.proto";
import "google/type/money.proto";
option java_package = "a[.b";

message Order {
  oneof buyer {
    int64 id = 1 [deprecated = true, json_name = "ID"];
    string name = 5;
  }
  optional .shop.State state = 2 [(.confluent.field_meta) = { tags: [ "PII" ] }];
  map<string, .shop.Order.Line> lines = 4;
  message Line {
    .google.type.Money price = 1;
  }
  reserved 7, 9;
}

enum State {
  NEW = 0;
  SENT = 1;
  PAID = 2;
}
`)
}

var samples = []string{
	order,
	`message M { optional bytes b = 1 [default = "\000\377"];
		optional double d = 2 [default = -inf]; }`,
	proto2 + `message M { extensions 100 to max; } message A {}
		extend M { optional group G = 100 { optional int32 i = 1; } } message B {}`,
	proto2 + `package p; import "google/protobuf/descriptor.proto";
		message O { extensions 1 to 9; } extend O { optional string x = 1; }
		extend google.protobuf.FileOptions { optional O o = 5000; } option (o).(x) = "\"[.";`,
	edition + `option features.field_presence = IMPLICIT;
		message M { M m = 1 [features.message_encoding = DELIMITED]; message N {} reserved old; }`,
	proto3 + `message M {} service S { rpc Call(stream M) returns (M); }`,
	proto3 + `package google.protobuf; message StringValue { string value = 1; }`,
	proto3 + `import "confluent/types/decimal.proto"; import "confluent/type/decimal.proto";
		message M { confluent.type.Decimal d = 1; }`,
	proto2 + `message M { optional G early = 1; optional group G = 2 {} message N {} }`,
	javaText,
}

func TestBuiltins(t *testing.T) {
	text := proto3 + `import "google/protobuf/api.proto";`
	for _, path := range slices.Sorted(maps.Keys(builtins)) {
		equal(t, path, Builtin(path), true)
		text += fmt.Sprintf("import %q;", path)
	}
	parse(t, text)
	equal(t, "standard", Builtin("google/protobuf/any.proto"), true)
	equal(t, "unknown", Builtin("google/type/other.proto"), false)

	parse(t, proto3+`import "google/type/date.proto"; message M { Own o = 1; }`,
		"google/type/date.proto", proto3+`message Own {}`)
	parse(t, proto3+`import "google/protobuf/any.proto"; message M { google.protobuf.Any a = 1; }`,
		"google/protobuf/any.proto", "not used")
}

func TestImportsInBothForms(t *testing.T) {
	base := proto3 + `package base; message B {}`
	middle := proto3 + `import public "base.proto";`
	text := proto3 + `import "middle.proto"; message M { base.B b = 1; }`
	want := parse(t, text, "base.proto", base, "middle.proto", middle).Text()
	imports := []string{"base.proto", parse(t, base).Serialized(),
		"middle.proto", parse(t, middle, "base.proto", base).Serialized()}
	s := parse(t, text, imports...)
	equal(t, "text", s.Text(), want)
	checkForms(t, s, imports...)
}

func TestPrint(t *testing.T) {
	text, err := Print(typepb.File_google_protobuf_type_proto)
	equal(t, "error", err, nil)
	equal(t, "text", parse(t, text).Text(), text)
}

// javaText is how Confluent's Java serializer prints a generated class.
const javaText = proto3 + `message M {
	repeated .M.AEntry a = 1;
	repeated .M.BEntry b = 2 [(confluent.field_meta) = {params: [{key: "scale", value: "2"}]}];
	message AEntry { option map_entry = true; string key = 1; int32 value = 2; }
	message N {}
	message BEntry { option map_entry = true; string key = 1; int32 value = 2; }
}`

func TestJavaText(t *testing.T) {
	s := parse(t, javaText)
	equal(t, "explicit entries", strings.Count(s.Text(), "option map_entry = true"), 1)
	equal(t, "normalized maps", strings.Count(s.Normalized(), "map<"), 2)
	equal(t, "indexes", positions(s)["M.N"], []int{0, 1})
	m := message(t, s)
	equal(t, "is a map", m.Descriptor().Fields().Get(0).IsMap(), true)
	equal(t, "no params", len(m.Params(m.Descriptor().Fields().Get(0))), 0)
	equal(t, "params", m.Params(m.Descriptor().Fields().Get(1)), map[string]string{"scale": "2"})
}

func TestSelectMessage(t *testing.T) {
	s := parse(t, proto3+`package p;
		message A { map<int32, A> m = 1; message X {} } message B { message X {} message Y {} }`)
	name := func(m schema.Message, err error) string {
		if err != nil {
			return err.Error()
		}
		return fmt.Sprint(m.Name(), m.Indexes())
	}
	for _, c := range [][2]string{
		{name(s.Message("")), "p.A[0]"},
		{name(s.Message(".p.B")), "p.B[1]"},
		{name(s.Message("Y")), "p.B.Y[1 1]"},
		{name(s.Message("A.X")), "p.A.X[0 1]"},
		{name(s.Message("X")), `the message name "X" is ambiguous; use one of p.A.X, p.B.X`},
		{name(s.Message("MEntry")),
			`the schema has no message "MEntry"; use one of p.A, p.A.X, p.B, p.B.X, p.B.Y`},
		{name(s.MessageAt([]int{0, 1})), "p.A.X[0 1]"},
		{name(s.MessageAt([]int{0, 0})), "p.A.X[0 1]"}, // as the JavaScript client counts
		{name(s.MessageAt([]int{0, 2})), "the schema has no message with the indexes [0 2]"},
		{name(s.MessageAt([]int{-1})), "the schema has no message with the indexes [-1]"},
		{name(parse(t, proto3).Message("")), "the schema declares no message"},
	} {
		equal(t, "message", c[0], c[1])
	}
}

// body generates the members of a message, and records where protoc puts the messages among them.
func body(t *rapid.T, name string, at []int, want map[string][]int) string {
	want[name] = at
	var b strings.Builder
	index := 0
	for _, n := range rapid.SliceOfNDistinct(rapid.IntRange(1, 9), 0, 5, rapid.ID).Draw(t, "numbers") {
		nested := func() string {
			index++
			inner, here := fmt.Sprint(name, ".N", n), append(slices.Clip(at), index-1)
			if len(here) == 3 {
				want[inner] = here
				return ""
			}
			return body(t, inner, here, want)
		}
		switch rapid.IntRange(0, 5).Draw(t, "kind") {
		case 0:
			fmt.Fprintf(&b, "repeated M f%d = %[1]d;", n)
		case 1, 2:
			fmt.Fprintf(&b, "map<string, M> f%d = %[1]d;", n)
			index++
		case 3:
			fmt.Fprintf(&b, "oneof o%d { bool f%[1]d = 1%[1]d; group N%[1]d = %[1]d {%s} }", n, nested())
		default:
			fmt.Fprintf(&b, "message N%d {%s}", n, nested())
		}
	}
	return b.String()
}

func TestIndexesSurvive(t *testing.T) {
	suite.QuickChecks(t, 50)
	rapid.Check(t, func(t *rapid.T) {
		want := map[string][]int{}
		s := parse(t, proto2+"message M {"+body(t, "M", []int{0}, want)+"}")
		equal(t, "indexes", positions(s), want)
		checkForms(t, s)
	})
}

func serialize(p *descriptorpb.FileDescriptorProto) string {
	data, _ := proto.Marshal(p)
	return base64.StdEncoding.EncodeToString(data)
}

// repeat replaces # with the numbers from 1 to n.
func repeat(n int, text string) string {
	var b strings.Builder
	for i := range n {
		b.WriteString(strings.ReplaceAll(text, "#", fmt.Sprint(i+1)))
	}
	return b.String()
}

func TestInvalid(t *testing.T) {
	unknown := &descriptorpb.FileOptions{}
	unknown.ProtoReflect().SetUnknown([]byte{0x80, 0x44, 1})
	var deep []*descriptorpb.DescriptorProto
	for range 1000 {
		deep = []*descriptorpb.DescriptorProto{{Name: new("M"), NestedType: deep}}
	}
	long := strings.Repeat("a", 1000)
	for _, c := range [][2]string{
		{" \n", "the schema is empty"},
		{"nonsense", "neither .proto source nor a FileDescriptorProto"},
		{`{"type": "string"}`, "line 1, column 1: syntax error"},
		{proto3 + "\nmessage M { N n = 1; }", "line 2, column 13: field M.n: unknown type N"},
		{proto3 + "message M { int32 a = 1; int32 b = 1; }", "same tag"},
		{proto3 + `import "schema.go"; message M { N n = 1; }`,
			`import "schema.go": the file is not built in`},
		{proto3 + `import "loop";`, `import "loop": import "loop": the file imports itself`},
		{proto3 + `import "bad";`, `import "bad": line 1, column 1: invalid character`},
		{edition + `option (other) = 1;`, "unknown extension other"},
		{`message M { int32 a = 1; }`, "no label"},
		{proto3 + `message M { required int32 a = 1; }`, "required"},
		{proto3 + `message M { int32 a = 1; int32 a = 2; }`, "already defined"},
		{proto3 + `message M { int32 a = 0; }`, "greater than zero"},
		{proto3 + `message M { int32 a = 1 }`, "syntax error"},
		{`edition = "2024"; export message M {}`, "editions after 2023"},
		{serialize(&descriptorpb.FileDescriptorProto{Options: unknown}), "field 1088"},
		{serialize(&descriptorpb.FileDescriptorProto{MessageType: deep}), "recursion depth"},
		{serialize(&descriptorpb.FileDescriptorProto{Package: new("a; message M {}")}), "invalid"},
		{repeat(50_000, "message M{"), "nested more than 200 deep"},
		{`/* " */ option a = '"' ` + repeat(50_000, "<a:"), "nested more than 200 deep"},
		{"option a" + repeat(300, ".a") + " = 1;", "nested more than 200 deep"},
		{"message " + long + " { message " + long + " {} }", "longer than 1024 bytes"},
		{repeat(15_000, "message M#{}\n"), "too large to compile"},
		{repeat(200_000, ";"), "too large to compile"},
	} {
		_, err := Parse(source(c[0], "loop", `import "loop";`, "bad", "?"))
		fails(t, err, c[1])
	}
}

// The linker follows every path of public imports, and these double at each level.
func TestPublicImportsAreBounded(t *testing.T) {
	imports := []string{"a0", proto3, "b0", proto3}
	for i := range 30 {
		text := fmt.Sprintf(`import public "a%d"; import public "b%[1]d";`, i)
		imports = append(imports, fmt.Sprint("a", i+1), text, fmt.Sprint("b", i+1), text)
	}
	_, err := Parse(source(`import "a30";`, imports...))
	fails(t, err, "too many imports")
}

func FuzzParse(f *testing.F) {
	for _, text := range samples {
		data, _ := base64.StdEncoding.DecodeString(parse(f, text).Serialized())
		f.Add(text, false)
		f.Add(string(data), true)
	}
	for _, c := range lenientSchemas {
		f.Add(c.text, false)
	}
	f.Fuzz(func(t *testing.T, text string, serialized bool) {
		if serialized {
			text = base64.StdEncoding.EncodeToString([]byte(text))
		}
		if s, err := Parse(source(text)); err == nil {
			checkForms(t, s)
		}
	})
}
