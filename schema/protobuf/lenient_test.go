package protobuf

import (
	"encoding/hex"
	"runtime"
	"strings"
	"testing"

	"google.golang.org/protobuf/types/descriptorpb"

	"odradek/dev/testkit/suite"
)

func inM(body string) string { return proto3 + "message M { " + body + " }" }

// lenientSchemas are accepted by Wire's parser but not by protoc. The payload of M is in hex.
var lenientSchemas = []struct{ text, payload, document, fault string }{
	{inM(`int32 a = 1 [(checks.required) = true, other = 1, deprecated = maybe];`),
		"0801", `{"a":1}`, ""},
	{proto3 + `import "validate/validate.proto"; option (gogo.all) = [1, 2];
		message M { int32 a = 1 [(validate.rules).int32 = {in: [1, 2]; a.b: 1 [x.y] {z: -a-b}}]; }`,
		"0801", `{"a":1}`, ""},
	{inM("int32 a = 1 [json_name = '\\d\n' \"\\1\"];"), "0801", `{"a":1}`, ""},
	{inM(`enum A { NO = 0; X = 1; } enum B { NO = 0; X = 2; } A a = 1; M.B b = 2;`),
		"1002", `{"a":"NO","b":"X"}`, ""},
	{inM(`A a = 1; B b = 2;`) + `enum A { N = -1; Z = 0; } enum B { M = 1; ALIAS = 1; } enum C {}`,
		"1001", `{"a":"Z","b":"M"}`, ""},
	{inM(`enum E { x = 0; X = 1; } E a = 1; map<string, E> b = 2;`),
		"080112040a001001", `{"a":"X","b":{"":"X"}}`, ""},
	{inM(`int32 a_b = 1; int32 aB = 2;`), "08011002", `{"a_b":1,"aB":2}`, ""},
	{inM(`int32 a = 1 [default = 5]; repeated string b = 2 [packed = true]; oneof o {}
		extensions 9;`), "120178", `{"a":0,"b":["x"]}`, ""},
	{`message M { optional bytes a = 1 [default = abc]; }`, "", `{}`, ""},
	{inM(`oneof a { int32 a = 1; }`), "0801", `{"a":1}`, ""},
	{inM(`int32 a = 19000;`), "c0a30901", `{"a":1}`, ""},
	{inM(`google.protobuf.Duration a = 1; google.type.Month b = 2;`),
		"0a0208011005", `{"a":"1s","b":"MAY"}`, ""},
	{proto3 + `package a.b; message M { message b {} b.N n = 1; } message N {}`,
		"0a00", `{"n":{}}`, ""},
	{inM(`enum E { X = 0; Y = 1; } map<E, int32> a = 1;`),
		"0a0408011002", `{"a":[{"key":"Y","value":2}]}`, ""},
	{inM(`repeated P a = 1; message P { option map_entry = true; int32 key = 1; int32 value = 2; }`),
		"0a0408011002", `{"a":[{"key":1,"value":2}]}`, ""},
	{inM(`int32 a = 1 [(own) = 1];`) + `extend google.protobuf.FieldOptions { int32 own = 5000; }
		extend google.protobuf.FileOptions { int32 own = 5000; }
		extend Gone { int32 x = 1; } service S { rpc Call(Gone) returns (M) {} }`, "", `{"a":0}`, ""},
	{inM(`reserved 1; int32 a = 1;`), "0801", `{"a":1}`, "M.a has a reserved"},
	{proto3 + `package my-app; message M { my-app.M m = 1; }`, "0a00", `{"m":{}}`, "hyphen"},
	{inM(`int32 a = 1 [(confluent.field_meta).tag = "PII"];`), "", `{"a":0}`, "field_meta is invalid"},
}

func TestLenientSchemas(t *testing.T) {
	for _, c := range lenientSchemas {
		t.Run("", func(t *testing.T) {
			s := parse(t, c.text)
			checkPayload(t, s, c.payload, c.document)
			equal(t, "incompatibilities", len(s.CanRead(s)), 0)
			if c.fault == "" {
				suite.NoError(t, s.CheckNew())
			} else {
				fails(t, s.CheckNew(), c.fault)
			}
		})
	}
}

func checkPayload(t *testing.T, s *Schema, payload, document string) {
	t.Helper()
	encoded, err := message(t, s).Encode(nil, []byte(document))
	suite.NoError(t, err)
	equal(t, "payload", hex.EncodeToString(encoded), payload)
	decoded, err := message(t, s).Decode(nil, encoded)
	suite.NoError(t, err)
	equal(t, "document", string(decoded), document)
}

func TestLenientTextKeepsEveryOption(t *testing.T) {
	s := parse(t, proto3+`message M { // A comment.
		oneof o { bool c = 3; } map<string,M> b=2;
		int32 a = 1 [(x).y = {q: 1 p {r: 'a'} q: 2}, (confluent.field_meta) = {params: [{key: "k"}]}];
		} option (z) = true; import "x.proto";`)
	equal(t, "text", s.Text(), `syntax = "proto3";
import "x.proto";
option (z) = true;

message M {
  map<string, M> b = 2;
  int32 a = 1 [(confluent.field_meta) = {params: {key: "k"}}, (x).y = {p: {r: "a"}, q: [1, 2]}];
  oneof o {
    bool c = 3;
  }
}
`)
	m := message(t, s)
	equal(t, "params", m.Params(m.Descriptor().Fields().ByNumber(1)), map[string]string{"k": ""})
}

func TestLenientImports(t *testing.T) {
	imports := []string{"middle", proto3 + `import "base"; import "base";`,
		"base", `enum A { X = 0; } enum B { X = 0; Y = 1; Z = 1; } message N { optional B b = 1; }`}
	checkPayload(t, parse(t, inM(`B b = 1;`)+`import "middle";`, imports...), "0801", `{"b":"Y"}`)
	strict := parse(t, inM(`N n = 1;`)+`import "base";`, imports...)
	checkPayload(t, strict, "0a020801", `{"n":{"b":"Y"}}`)
	checkForms(t, strict, imports...)
}

func TestDescriptorWithoutTheFileOfItsOptions(t *testing.T) {
	options := &descriptorpb.FileOptions{}
	options.ProtoReflect().SetUnknown([]byte{0xc0, 0x3e, 1})
	s := parse(t, serialize(&descriptorpb.FileDescriptorProto{Options: options,
		Dependency: []string{"x.proto"}, MessageType: []*descriptorpb.DescriptorProto{{Name: new("M")}}}))
	equal(t, "text", s.Text(), parse(t, "message M {}").Text())
}

func TestSpellingsThatConfluentTreatsAsEqual(t *testing.T) {
	const (
		empty = `import "google/protobuf/empty.proto";`
		date  = `import public "google/type/date.proto";`
	)
	for _, c := range []struct {
		normalize bool
		a, b      string
	}{
		{false, inM(`oneof o { int32 a = 1; } optional int32 b = 2; map<int32, M> c = 3; message N {}`),
			inM(`optional int32 b = 2; map<int32, M> c = 3; message N {} oneof o { int32 a = 1; }`)},
		{false, inM(`enum E { X = 0; } reserved 4; message N {} int32 a = 1;`),
			inM(`int32 a = 1; message N {} reserved 4; enum E { X = 0; };`)},
		{false, proto3 + date + empty, proto3 + empty + date},
		{true, proto3 + empty + empty, proto3 + empty},
		{true, inM(`enum E { Z = 0; N = -1; }`), inM(`enum E { N = -1; Z = 0; }`)},
		{true, `enum E { A = 1; B = 2; }`, proto2 + `enum E { B = 2; A = 1; }`},
		{true, inM(`M b = 2; int32 a = 1; reserved 7, 6;`),
			inM(`int32 a = 1; .M b = 2; reserved 6; reserved 7;`)},
		{true, `message M { extensions 1 to 9; } extend M { optional M a = 1; optional M b = 2; }`,
			`message M { extensions 1 to 9; } extend M { optional M b = 2; optional M a = 1; }`},
	} {
		for _, suffix := range []string{"", "option (unknown) = 1;"} {
			a, b := parse(t, c.a+suffix), parse(t, c.b+suffix)
			equal(t, "normalized", a.Normalized(), b.Normalized())
			equal(t, "equal texts of "+c.a+suffix, a.Text() == b.Text(), !c.normalize)
			checkForms(t, a)
		}
	}
}

// The payloads are those of Python's library.
func TestFieldsAreWrittenByNumber(t *testing.T) {
	s := parse(t, inM(`oneof o { int64 user = 1; M inner = 2; } optional string tenant = 3;
		google.protobuf.Any any = 4;`)+`import "google/protobuf/any.proto";`)
	checkPayload(t, s, "08071a0161", `{"user":"7","tenant":"a"}`)
	checkPayload(t, s, "120508071a01611a0162", `{"inner":{"user":"7","tenant":"a"},"tenant":"b"}`)
	checkPayload(t, s, "220b0a022f4d120508071a0161", `{"any":{"@type":"/M","user":"7","tenant":"a"}}`)
	equal(t, "needs sorting", NeedsSort(message(t, s).Descriptor()), true)
	last := parse(t, inM(`oneof o { M a = 2; } optional int32 b = 1;`))
	equal(t, "needs sorting", NeedsSort(message(t, last).Descriptor()), false)
	extended := parse(t, `message M { optional int32 a = 1; extensions 2; }
		extend M { optional int32 x = 2; }`)
	checkPayload(t, extended, "08011002", `{"a":1,"[x]":2}`)
}

func liveHeap() int {
	runtime.GC()
	runtime.GC() // empties the pools
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	return int(stats.HeapAlloc)
}

func TestMemoryBytes(t *testing.T) {
	small := repeat(200, "message M# { oneof o { int32 a = 1; } enum E { X = 0; } }\n")
	for i, text := range []string{
		inM(repeat(500, "int32 f_# = # [deprecated = true];\n")),
		inM(repeat(200, "map<string, M> f_# = #;\n")),
		proto3 + "package " + strings.Repeat("p", 400) + ";" + small,
		proto3 + small,
		proto3 + small + "enum Lenient { A = 0; B = 0; }",
	} {
		parse(t, order) // initializes the libraries
		before := liveHeap()
		s := parse(t, text)
		for d := range declared(s.root.Messages()) {
			d.Fields().ByNumber(1)
			d.Oneofs().ByName("o")
			d.Messages().ByName("N")
			if e := d.Enums().ByName("E"); e != nil {
				e.Values().ByNumber(0)
				d.Oneofs().Get(0).Fields().ByNumber(1)
			}
		}
		used := liveHeap() - before
		t.Logf("schema %d: %d bytes, estimated as %d", i, used, s.MemoryBytes())
		if s.MemoryBytes() < used || s.MemoryBytes() > 5*used {
			t.Fail()
		}
	}
}
