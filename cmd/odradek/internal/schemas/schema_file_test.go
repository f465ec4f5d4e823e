package schemas

import (
	"fmt"
	"strings"
	"testing"
)

func TestRead(t *testing.T) {
	for text, want := range map[string]string{
		`"string"`:                                  "AVRO",
		`["null", "int"]`:                           "AVRO",
		`{"type": "array", "items": "int"}`:         "AVRO",
		`{"type": "string", "logicalType": "uuid"}`: "AVRO",
		`{"type": "record", "name": "A", "fields": [], "properties": 1}`: "AVRO",
		"\ufeff{\r\n\"type\": \"object\"}":                               "JSON",
		"\xff\xfet\x00r\x00u\x00e\x00":                                   "JSON",
		`{"type": ["string", "null"], "$schema": "x"}`:                   "JSON",
		`{"type": "array", "items": {"$ref": "a.json"}}`:                 "JSON",
		"// {\nsyntax = \"proto3\";":                                     "PROTOBUF",
		"package a; message A {}":                                        "PROTOBUF",
		`{"type": "string"}`:                                             "nothing in it distinguishes",
		`{"schema": "\"string\""}`:                                       "nothing in it distinguishes",
		"{\n\"type\": \"record\",\n}":                                    "line 3: it is neither",
		"{\n\"doc\": \"caf\xe9\"}":                                       "line 2 is not valid UTF-8",
		" \n":                                                            "standard input is empty",
	} {
		d, err := ReadFile(strings.NewReader(text), "-", "")
		got := string(d.Format())
		if err != nil {
			got = fmt.Sprint(err)
		}
		if !strings.Contains(got, want) {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
}
