package serde

import (
	"testing"

	"odradek/schema"
)

// Origins are stored in records, so their format must not change.
func TestOriginFormat(t *testing.T) {
	source := schema.Source{Type: schema.Avro, Text: `{"type": "array", "items": "A"}`,
		Imports: []schema.Import{{Name: "A", Text: `"int"`}}}
	origin := Origin{FingerprintOf(source), ".east"}
	data := []byte{0, 0, 0, 0, 1, 0}
	value := origin.Append(nil, data, nil)
	if want := "~4488e4fd63a5052baee23204.east;"; string(value) != want {
		t.Errorf("got %s, want %s", value, want)
	}
	headers := []recordHeader{{"__value_schema_id.origin", value}}
	if got := OriginOf(headers, false, data); got != origin {
		t.Errorf("got %v", got)
	}
	if got := OriginOf(headers, false, append(data, 2)); got != (Origin{}) {
		t.Errorf("other data with the same headers has the origin %v", got)
	}
	headers = append(headers, recordHeader{ValueHeader, data[:5]})
	if got := OriginOf(headers, false, data[5:]); got != origin {
		t.Errorf("with the ID in a header: got %v", got)
	}
}
