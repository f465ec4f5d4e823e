package data

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
)

func FuzzDecimal(f *testing.F) {
	for _, unscaled := range []string{"\x00", "\xff", "\x80", "\x00\x80", "\xff\x7f", "\x8023456789"} {
		for _, scale := range []int16{-3, 0, 2, 30, 2000} {
			f.Add([]byte(unscaled), scale)
		}
	}
	f.Fuzz(func(t *testing.T, unscaled []byte, scale int16) {
		if len(unscaled) == 0 || len(unscaled) > 1000 {
			return
		}
		text := string(AppendDecimal(nil, unscaled, int(scale)))
		got, err := ParseDecimal(text, int(scale))
		if err != nil || !json.Valid([]byte(text)) || !bytes.HasSuffix(unscaled, got) ||
			string(AppendDecimal(nil, got, int(scale))) != text {
			t.Fatalf("%x is %s, which parses as %x, %v", unscaled, text, got, err)
		}
	})
}

func TestAppendJSONRejectsInvalidValues(t *testing.T) {
	row := &Schema{Type: TypeStruct, Fields: []Field{{"id", &Schema{Type: TypeInt32}}}}
	for want, v := range map[string]Value{
		`field "id": the schema requires int32`: {row, &Struct{row, []any{"1"}}},
		`field "id": a required value is null`:  {row, &Struct{row, []any{nil}}},
		"one value for each field":              {row, &Struct{row, nil}},
		"the Go type int ":                      {Data: []any{1}},
		"invalid number":                        {Data: Number("1,2")},
	} {
		got, err := AppendJSON([]byte("kept"), v)
		if string(got) != "kept" || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %s, %v; want %s", got, err, want)
		}
	}
}
