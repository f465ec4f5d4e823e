package schemas

import (
	"strings"
	"testing"
	"time"

	"odradek/internal/schema"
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
		got, err := codec.Decode([]byte{0, 0, 0, 0, 1, 2, 4})
		if (err != nil) != (i == 2) || err != nil && !strings.Contains(err.Error(), "another schema") {
			t.Errorf("registry %d: got %v, %v", i, got, err)
		}
	}
}
