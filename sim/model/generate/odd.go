package generate

import (
	"reflect"

	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/sim/requestfuzz"
)

// makeOdd sets some fields to values that are legal on the wire but that no client library would
// send.
func (a *Generator) makeOdd(request kmsg.Request, count int) {
	var fields []reflect.Value
	requestfuzz.Walk(request, func(_ string, field reflect.Value) bool {
		fields = append(fields, field)
		return requestfuzz.IsList(field) // a nullable field is mutated as a whole
	})
	if len(fields) == 0 {
		return
	}
	for range count {
		a.setOdd(oneOf(a.draw, fields))
	}
	if q, is := request.(*kmsg.FetchRequest); is {
		q.MaxWaitMillis = min(q.MaxWaitMillis, fetchWaitMsMax)
	}
}

// fetchWaitMsMax caps a fetch's max wait, because the client blocks for that long.
const fetchWaitMsMax = 1000

// setOdd sets a field to a random unusual value.
func (a *Generator) setOdd(field reflect.Value) {
	switch field.Kind() {
	case reflect.Bool:
		field.SetBool(!field.Bool())
	case reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		smallest, largest := requestfuzz.Extremes(field)
		field.SetInt(oneOf(a.draw, []int64{-2, -1, 0, 1, 2, field.Int() + 1, largest, smallest}))
	case reflect.String:
		field.SetString(a.oddText())
	case reflect.Pointer:
		if !field.IsNil() {
			field.SetZero()
			return
		}
		field.Set(reflect.New(field.Type().Elem()))
		a.setOdd(field.Elem())
	case reflect.Slice:
		a.setOddList(field)
	}
}

// oddText returns a string that is blank, unknown or invalid as a name.
func (a *Generator) oddText() string {
	return oneOf(a.draw, []string{"", " ", a.state.Prefix + "unknown", a.state.Prefix + "a b",
		a.state.Prefix + "ü", a.state.Prefix + string(make([]byte, 3))})
}

// setOddList removes or duplicates an element, or adds one to an empty list.
func (a *Generator) setOddList(field reflect.Value) {
	n := field.Len()
	switch {
	case n == 0 && requestfuzz.IsList(field):
		field.Set(reflect.MakeSlice(field.Type(), 1, 1))
	case n == 0 || a.draw.OneIn(2):
		field.Set(field.Slice(0, n-min(n, 1)))
	default:
		field.Set(reflect.Append(field, field.Index(int(a.draw.Below(uint64(n))))))
	}
}
