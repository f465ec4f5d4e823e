package avro

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"strings"
	"testing"

	"odradek/schema"
)

const (
	money  = `{"type":"bytes","logicalType":"decimal","precision":4,"scale":2}`
	millis = `{"type":"long","logicalType":"timestamp-millis"}`
	nanos  = `{"type":"long","logicalType":"timestamp-nanos"}`
	ints   = `{"type":"map","values":"int"}`
	nulls  = `{"type":"array","items":"null"}`
)

var (
	order      = recordOf("Order", `id "long"`, `note ["null","string"],"default":null`)
	created    = recordOf("n.Created", `id "int"`)
	events     = "[" + created + "," + recordOf("n.Deleted", `id "int"`) + "]"
	linkedList = recordOf("Node", `next ["null","Node"]`)
)

func optional(text string) string { return `["null",` + text + "]" }

func TestJSON(t *testing.T) {
	for _, c := range []struct{ schema, input, payload, output string }{ // output defaults to input
		{order, `{"id": 7}`, "0e00", `{"id":7,"note":null}`},
		{order, `{"note":{"string":"a"},"id":7e0}`, "0e020261", `{"id":7,"note":"a"}`},
		{`"long"`, `9007199254740993`, "8280808080808020", ""},
		{`"float"`, `0.1`, "cdcccc3d", ""},
		{`"float"`, `0.10000000149011612`, "cdcccc3d", "0.1"},
		{`"double"`, `-0`, "0000000000000080", ""},
		{`"double"`, `"NaN"`, "000000000000f87f", ""},
		{`"string"`, `"\u001B\u009B\né"`, "0c1bc29b0ac3a9", ""},
		{`"bytes"`, `"a\u00FF"`, "61ff", ""},
		{money, `-1.28`, "80", ""},
		{optional(money), `1.3`, "02040082", "1.30"},
		{optional(money), `{"raw":"\u007F\u00FF"}`, "02047fff", ""},
		{`{"type":"fixed","name":"F","size":3,"logicalType":"decimal","precision":5}`,
			"-2", "fffffe", ""},
		{`{"type":"fixed","name":"F","size":16,"logicalType":"uuid"}`,
			`"00010203-0405-0607-0809-0a0b0c0d0e0f"`, "000102030405060708090a0b0c0d0e0f", ""},
		{`{"type":"int","logicalType":"date"}`, `"1969-12-31"`, "01", ""},
		{`{"type":"int","logicalType":"time-millis"}`, `"00:00:01.5"`, "b817", ""},
		{millis, `-1`, "01", `"1969-12-31T23:59:59.999Z"`},
		{millis, `"1970-01-01T01:00:00+01:00"`, "00", `"1970-01-01T00:00:00Z"`},
		{millis, `9223372036854775807`, "feffffffffffffffff01", ""},
		{nanos, `"1677-09-21T00:12:43.145224192Z"`, "ffffffffffffffffff01", ""},
		{`["int","long"]`, `1`, "0002", `{"int":1}`},
		{`["int","long"]`, `4294967296`, "028080808020", `{"long":4294967296}`},
		{`["float","double"]`, `0.1`, "029a9999999999b93f", `{"double":0.1}`},
		{`["double","string"]`, `"NaN"`, "02064e614e", ""},
		{`["double","string"]`, `{"double":"NaN"}`, "00000000000000f87f", ""},
		{events, `{"n.Deleted":{"id":1}}`, "0202", ""},
		{`["string",{"type":"fixed","name":"\u009b.F","size":0}]`, `{"\u009B.F":""}`, "02", ""},
		{optional(ints), `{"map":1}`, "0202066d61700200", `{"map":{"map":1}}`},
		{"[" + money + "," + recordOf("R", `raw "string"`) + "]", `{"raw":""}`, "0200", ""},
		{recordOf("R", `f ["int","float"],"default":1.0`), `{}`, "020000803f", `{"f":{"float":1}}`},
		{recordOf("R", "d "+money+`,"default":"1"`, `u ["null","int"],"default":1`,
			`f "float","default":0.123456789`), `{}`, "02310202ead6fc3d",
			`{"d":0.49,"u":1,"f":0.12345679}`},
	} {
		s := mustParse(t, c.schema)
		got, err := s.Encode([]byte("\x07"), []byte(c.input))
		if err != nil || hex.EncodeToString(got) != "07"+c.payload {
			t.Errorf("%s: %s gives %x, %v; want 07%s", c.schema, c.input, got, err, c.payload)
			continue
		}
		if c.output == "" {
			c.output = c.input
		}
		if got, err = s.Decode([]byte(">"), got[1:]); err != nil || string(got) != ">"+c.output {
			t.Errorf("%s: %s gives %s, %v; want >%s", c.schema, c.payload, got, err, c.output)
		}
	}
}

func TestEncodeErrors(t *testing.T) {
	// Both branches match at every level, until the last.
	twins := recordOf("A", `f ["null","A",`+recordOf("B", `f ["null","A","B"]`)+"]")
	for _, c := range []struct{ schema, input, want string }{
		{order, ``, "invalid JSON"},
		{order, `{"id":1} 2`, "invalid JSON"},
		{order, `{"id":1/**/}`, "invalid JSON"},
		{order, `{}`, "id: the field is missing and has no default"},
		{order, `{"id":1,"Note":""}`, `record Order has no field "Note"`},
		{order, `{"id":1,"\u0069d":2}`, `the key "id" twice`},
		{order, `{"id":"1"}`, "id: expected long, found a string"},
		{order, `{"id":1,"note":"\ud83d"}`, "unpaired surrogate"},
		{order, "{\"id\":1,\"note\":\"\xff\"}", "not valid UTF-8"},
		{`{"type":"array","items":` + ints + "}", `[{},{"k":1.5}]`, `[1]["k"]: 1.5 is not a 32-bit`},
		{`"int"`, `2147483648`, "not a 32-bit integer"},
		{`"long"`, `1e99999999999999999999`, "not a 64-bit integer"},
		{`"float"`, `16777217`, "would lose precision"},
		{`"float"`, `1e39`, "out of the range"},
		{`"double"`, `9007199254740993`, "would lose precision"},
		{`"double"`, `1e-400`, "would lose precision"},
		{`"bytes"`, `"€"`, "is not a byte"},
		{`{"type":"fixed","name":"F","size":2147483647}`, `"a"`, "needs 2147483647 bytes, found 1"},
		{`{"type":"enum","name":"E","symbols":["A"],"default":"A"}`, `"B"`, "use one of A"},
		{`{"type":"fixed","name":"\u001b.F","size":0}`, `1`, `expected fixed \x1b.F, found`},
		{money, `0.001`, "precision 4 and scale 2"},
		{money, `100`, "precision 4 and scale 2"},
		{optional(money), `"1.50"`, "write a number without quotes"},
		{"[" + money + `,{"type":"map","values":"string"}]`, `{"bytes":"1"}`, "expected a decimal"},
		{millis, `"2024-01-01"`, `in the form "2024-12-31T23:59:59.5Z"`},
		{millis, `"2024-01-01T00:00:00.0001Z"`, "resolution of 1ms"},
		{nanos, `"2024-01-01T00:00:00.0000000001Z"`, "resolution of 1ns"},
		{nanos, `"2263-01-01T00:00:00Z"`, "does not fit in 64 bits"},
		{events, `{"id":1}`, `matches both record n.Created and record n.Deleted; select one`},
		{events, `{"id":""}`, "as n.Created: id: expected int, found a string"},
		{recordOf("R", `f "int","default":null`), `{}`, "f: the schema's default does not match"},
		{recordOf("R", `f "R","default":{}`), `{}`, "nested more than 200"},
		{linkedList, strings.Repeat("[", 1<<20), "nested more than 200"},
		{doubling(50, `x "null","default":null`), `{}`, "too many steps"},
		{twins, strings.Repeat(`{"f":`, 60) + "1" + strings.Repeat("}", 60), "too many steps"},
	} {
		got, err := mustParse(t, c.schema).Encode([]byte("x"), []byte(c.input))
		if wantError(t, err, c.want); string(got) != "x" {
			t.Errorf("%s changed dst to %q", c.want, got)
		}
	}
}

func TestInvalidPayloads(t *testing.T) {
	for _, c := range []struct{ schema, payload, want string }{
		{order, "0e", "note: the payload ends"},
		{order, "0e0000", "the value ends at byte 2 of 3"},
		{order, "0e04", "note: union [null, string] has no index 2"},
		{`{"type":"enum","name":"E","symbols":["A"]}`, "01", "has no index -1"},
		{`"boolean"`, "02", "a boolean is 2"},
		{`"int"`, "8080808010", "exceeds 32 bits"},
		{`"long"`, "ffffffffffffffffff02", "exceeds 64 bits"},
		{`"string"`, "02ff", "not valid UTF-8"},
		{`"string"`, "01", "negative"},
		{`"string"`, "feffffffffffffffff01", "the payload ends"},
		{ints, "0104026102" + "00", "declares 2 bytes, but has 3"},
		{ints, "020261", `["a"]: the payload ends`},
		{nulls, "feffffffffffffffff0100", "too many values"},
		{nulls, "ffffffffffffffffff010000", "negative size"},
		{nulls, strings.Repeat("fe7f", 100) + "00", "too many values"},
		{doubling(50, `x "null"`), "", "too many values"},
		{recordOf("R", `f "R"`), "", "nested more than 200"},
		{linkedList, strings.Repeat("02", schema.NestingMax) + "00", "nested more than 200"},
	} {
		s := mustParse(t, c.schema)
		payload, _ := hex.DecodeString(c.payload)
		wantError(t, s.Validate(payload), c.want)
		_, err := s.Decode(nil, payload)
		wantError(t, err, c.want)
	}
}

func TestDecodeLimits(t *testing.T) {
	_, err := mustParse(t, ints).Decode(nil, []byte("\x04\x02a\x02\x02a\x04\x00"))
	wantError(t, err, `the key "a" twice`)

	wide := recordOf("R", strings.Repeat("f", nameBytesMax)+` "null"`)
	_, err = mustParse(t, fmt.Sprintf(`{"type":"array","items":%s}`, wide)).
		Decode(nil, append(binary.AppendVarint(nil, 100_000), 0))
	wantError(t, err, "its JSON form exceeds")

	// The deepest value, with a tag at every level.
	deep := mustParse(t, recordOf("Node", `next ["null","Node",`+ints+"]"))
	if checkPayload(t, deep, []byte(strings.Repeat("\x02", schema.NestingMax-1)+"\x00")) == nil {
		t.Error("the deepest value does not decode")
	}
}

func TestDecodeSizedBlocks(t *testing.T) {
	got, err := mustParse(t, ints).Decode(nil, []byte("\x01\x06\x02a\x02"+"\x02\x02b\x04\x00"))
	if err != nil || string(got) != `{"a":1,"b":2}` {
		t.Errorf("got %s, %v", got, err)
	}
}
