package ask

import (
	"math"
	"reflect"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// makeOdd sets some fields to values that are legal on the wire but that no client library would
// send.
func (a *Asker) makeOdd(request kmsg.Request, count int) {
	var fields []reflect.Value
	collect(reflect.ValueOf(request).Elem(), &fields)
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

// collect appends a message's lists and scalar fields to fields, recursively.
func collect(part reflect.Value, fields *[]reflect.Value) {
	switch part.Kind() {
	case reflect.Struct:
		for i := range part.NumField() {
			switch part.Type().Field(i).Name {
			case "Version", "UnknownTags":
			default:
				collect(part.Field(i), fields)
			}
		}
	case reflect.Slice:
		*fields = append(*fields, part)
		if part.Type().Elem().Kind() == reflect.Uint8 {
			return
		}
		for i := range part.Len() {
			collect(part.Index(i), fields)
		}
	default:
		*fields = append(*fields, part)
	}
}

// setOdd sets a field to a random unusual value.
func (a *Asker) setOdd(field reflect.Value) {
	switch field.Kind() {
	case reflect.Bool:
		field.SetBool(!field.Bool())
	case reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		highest := int64(math.MaxInt64) >> (64 - field.Type().Bits())
		field.SetInt(oneOf(a.draw, []int64{-2, -1, 0, 1, 2, field.Int() + 1, highest, -highest - 1}))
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
func (a *Asker) oddText() string {
	return oneOf(a.draw, []string{"", " ", a.state.Prefix + "unknown", a.state.Prefix + "a b",
		a.state.Prefix + "ü", a.state.Prefix + string(make([]byte, 3))})
}

// setOddList removes or duplicates an element, or adds one to an empty list.
func (a *Asker) setOddList(field reflect.Value) {
	n := field.Len()
	switch {
	case n == 0 && field.Type().Elem().Kind() != reflect.Uint8:
		field.Set(reflect.MakeSlice(field.Type(), 1, 1))
	case n == 0 || a.draw.OneIn(2):
		field.Set(field.Slice(0, n-min(n, 1)))
	default:
		field.Set(reflect.Append(field, field.Index(int(a.draw.Below(uint64(n))))))
	}
}
