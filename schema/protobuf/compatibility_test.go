package protobuf

import (
	"strings"
	"testing"

	"odradek/schema"
)

func paths(reader, writer *Schema) string {
	var all []string
	for _, found := range reader.CanRead(writer) {
		all = append(all, found.Path)
	}
	return strings.Join(all, " ")
}

// A change lists the paths of the incompatibilities in each direction.
type change struct{ old, new, backward, forward string }

func checkChanges(t *testing.T, before, after string, changes []change) {
	t.Helper()
	for _, c := range changes {
		older, newer := parse(t, before+c.old+after), parse(t, before+c.new+after)
		equal(t, c.new+" reads "+c.old, paths(newer, older), c.backward)
		equal(t, c.old+" reads "+c.new, paths(older, newer), c.forward)
	}
}

func TestFieldChanges(t *testing.T) {
	checkChanges(t, proto3+`message M {`,
		`} message A {} message B {} message P { string k = 1; int32 v = 2; } enum E { Z = 0; }`,
		[]change{
			{`int32 a = 1;`, `string b = 2;`, "", ""},
			{`int32 a = 1;`, `optional int32 renamed = 1;`, "", ""},
			{`int32 a = 1;`, `repeated int32 a = 1;`, "M.a", "M.a"},
			{`E a = 1;`, `repeated E a = 1;`, "M.a", "M.a"},
			{`string a = 1; A b = 2;`, `repeated bytes a = 1; repeated A b = 2;`, "", ""},
			{`A a = 1;`, `B a = 1;`, "M.a", "M.a"},
			{`A a = 1;`, `bytes a = 1;`, "M.a", "M.a"},
			{`M m = 1; int32 a = 2;`, `M m = 1; float a = 2;`, "M.a", "M.a"},
			{`message N {}`, ``, "M.N", ""},
			{`enum F { X = 0; Y = 1; } F f = 1;`, `E f = 1;`, "", ""},

			{`map<string, int32> a = 1;`, ``, "", ""},
			{`map<string, int32> a = 1;`, `map<string, int64> b = 1;`, "", ""},
			{`map<string, int32> a = 1;`, `map<int32, int32> a = 1;`, "M.a.key", "M.a.key"},
			{`map<string, A> a = 1;`, `map<string, B> a = 1;`, "M.a.value", "M.a.value"},
			{`map<string, int32> a = 1;`, `repeated P a = 1;`, "", ""},
			{`map<string, int32> a = 1;`, `P a = 1;`, "M.a", "M.a"},
			{`map<string, int32> a = 1;`, `repeated A a = 1;`, "M.a", "M.a"},

			{``, `oneof o { A a = 1; B b = 2; }`, "", ""},
			{`A a = 1;`, `oneof o { A a = 1; B b = 2; }`, "", ""},
			{`oneof o { A a = 1; B b = 2; }`, `oneof p { A a = 1; B b = 2; }`, "", ""},
			{`oneof o { A a = 1; }`, `oneof o { A a = 1; B b = 2; }`, "", "M.b"},
			{`oneof o { A a = 1; }`, `oneof p { A a = 1; B b = 2; }`, "", "M.b"},
			{`oneof o { A a = 1; }`, `oneof o { B a = 1; }`, "M.a", "M.a"},
			{`oneof o { A a = 1; } B b = 2;`, `oneof o { A a = 1; B b = 2; }`, "M.o", ""},
			{`A a = 1; optional B b = 2;`, `oneof o { A a = 1; B b = 2; }`, "M.o", ""},
			{`oneof o { A a = 1; } oneof p { B b = 2; }`, `oneof o { A a = 1; B b = 2; }`, "M.o", ""},
		})
}

func TestFileChanges(t *testing.T) {
	checkChanges(t, "", "", []change{
		{`message A {}`, `message B {} message A {}`, "", "B"},
		{`package a; message M { optional M m = 1; }`, `package b; message M { optional M m = 1; }`,
			"package", "package"},
		{`message M {}`, `message M { required int32 a = 1; }`, "M.a", "M.a"},
		{`message M { optional int32 a = 1; }`, `message M { required int32 a = 1; }`, "M.a", ""},
		{`message M { extensions 1; } extend M { optional int32 x = 1; }`,
			`message M { optional string a = 1; }`, "M.a", "M.[x]"},
		{`message M { required int32 a = 1; optional group G = 2 {} }`,
			edition + `message M { int32 a = 1 [features.field_presence = LEGACY_REQUIRED];
				message G {} G g = 2 [features.message_encoding = DELIMITED]; }`, "", ""},
		{edition + `message M { M m = 1; }`,
			edition + `option features.message_encoding = DELIMITED; message M { M m = 1; }`,
			"M.m", "M.m"},
	})
}

func TestScalarChanges(t *testing.T) {
	groups := map[string]int{"int32": 1, "int64": 1, "uint32": 1, "uint64": 1, "bool": 1, "E": 1,
		"sint32": 2, "sint64": 2, "string": 3, "bytes": 3, "fixed32": 4, "sfixed32": 4,
		"fixed64": 5, "sfixed64": 5, "float": 6, "double": 7}
	schemas := map[string]*Schema{}
	for name := range groups {
		schemas[name] = parse(t, proto3+`enum E { Z = 0; } message M { `+name+` a = 1; }`)
	}
	for r, reader := range schemas {
		for w, writer := range schemas {
			equal(t, r+" reads "+w, reader.CanRead(writer) == nil, groups[r] == groups[w])
		}
	}
}

func TestImportedTypeChanges(t *testing.T) {
	const text = proto3 + `import "i"; message M { map<string, i.A> a = 1; }`
	const head = proto3 + `package i; message A { B b = 1; }`
	writer := parse(t, text, "i", head+`message B { A a = 1; int32 n = 2; } message Unused {}`)
	reader := parse(t, text, "i", head+`message B { A a = 1; repeated double n = 2; }`)
	equal(t, "result", reader.CanRead(writer), []schema.Incompatibility{{Path: "i.B.n", Reason: "" +
		"field 2 is repeated double in the reader, but int32 in the writer; use a new field number"}})
}

func TestIncompatibilitiesAreBounded(t *testing.T) {
	found := parse(t, proto3).CanRead(parse(t, repeat(200, "message M# {}")))
	equal(t, "count", len(found), schema.IncompatibilitiesMax)
}
