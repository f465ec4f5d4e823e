package schemas

import (
	"fmt"
	"math/big"
	"strings"
	"testing"
	"time"

	"odradek/schema"
)

func TestChangedMeaningOfAnID(t *testing.T) {
	const a, b = `{"name":"a","type":"int"}`, `{"name":"b","type":"int"}`
	text := func(list string) string { return `{"type":"record","name":"R","fields":[` + list + `]}` }
	var now time.Time
	var current struct{ schema.Registry }
	r := &Registry{open: func() schema.Registry { return &current },
		now: func() time.Time { return now }}
	codec := Avro[map[string]any](r, "s", text(a+","+b))
	for i, fields := range []string{a + "," + b, a + ", " + b, b + "," + a} {
		replacement := InMemory()
		if _, err := Avro[any](replacement, "s", text(fields)).Register(t.Context()); err != nil {
			t.Fatal(err)
		}
		current.Registry, now = replacement.open(), now.Add(time.Hour)
		codec.reserve(decoderBytesMax) // the meaning is remembered after an eviction
		got, err := codec.Decode([]byte{0, 0, 0, 0, 1, 2, 4})
		if (err != nil) != (i == 2) || err != nil && !strings.Contains(err.Error(), "another schema") {
			t.Errorf("registry %d: got %v, %v", i, got, err)
		}
	}
}

// The registry accepts another scale, as Confluent's does.
func TestChangedScaleIsNotMisread(t *testing.T) {
	const text = `{"type":"record","name":"R","fields":[{"name":"a","type":["null",
		{"type":"bytes","logicalType":"decimal","precision":9,"scale":%d}]}]}`
	type row struct {
		A *big.Rat `avro:"a"`
	}
	r := InMemory()
	data, err := Avro[row](r, "s", fmt.Sprintf(text, 2)).Append(nil, row{big.NewRat(3, 2)})
	if err != nil {
		t.Fatal(err)
	}
	got, err := Avro[row](r, "s", fmt.Sprintf(text, 4)).Decode(data)
	if err == nil && got.A.String() != "3/2" {
		t.Errorf("3/2 is read as %v", got.A)
	}
}
