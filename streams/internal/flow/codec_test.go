package flow_test

import (
	"encoding/json"
	"reflect"
	"testing"
	"time"

	"odradek/streams/internal/flow"
)

func TestNull(t *testing.T) {
	checkNull(t, true, new(int))
	checkNull(t, true, []byte{})
	checkNull(t, true, json.RawMessage{})
	checkNull[any](t, true, []int{})
	checkNull(t, false, "a")
	checkNull(t, false, []int{})
	checkNull(t, false, map[int]int{})
}

func checkNull[T any](t *testing.T, zeroIsNull bool, notNull T) {
	t.Helper()
	var zero T
	null := flow.NullOf[T]()
	if null.Is(zero) != zeroIsNull || null.Is(notNull) {
		t.Errorf("%T: Is(zero) = %t, Is(%[1]v) = %[3]t", notNull, null.Is(zero), null.Is(notNull))
	}
	if n := testing.AllocsPerRun(10, func() { null.Is(notNull) }); n > 0 {
		t.Errorf("%T: Is allocates", notNull)
	}
}

// Shapes are persisted, so they must not change with the version of Go.
func TestJSONShapeOfStandardTypes(t *testing.T) {
	type key struct {
		Raw    json.RawMessage
		Number json.Number
		At     time.Time
	}
	const want = "{Raw:json.RawMessage Number:string At:time.Time}"
	if got := flow.JSONShape(reflect.TypeFor[key]()); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
