package exact

import (
	"reflect"
	"slices"
	"strconv"

	"odradek/connect/data"
)

// fillerParameter is the schema parameter that MarkFiller adds.
const fillerParameter = "__odradek.filler"

// MarkFiller records that a writer puts v into a field of schema s if its record lacks the field.
// It is for a default that must not become s.Default, because it does not stand for null.
func MarkFiller(s *data.Schema, v any) {
	s.Parameters = append(slices.Clip(s.Parameters), fillerMark(data.Value{Schema: s, Data: v}))
}

func fillerMark(v data.Value) data.Parameter {
	sum := checksum(v, data.JSONFormat{})
	return data.Parameter{Name: fillerParameter, Value: strconv.FormatUint(uint64(sum), 16)}
}

// isFiller reports whether v is what a missing field becomes when a record is converted to another
// schema: null, the field's default, or Protobuf's zero value.
func isFiller(v data.Value) bool {
	value := reflect.ValueOf(v.Data)
	if v.Data == nil || value.IsZero() || value.Kind() == reflect.Slice && value.Len() == 0 {
		return true
	}
	return v.Schema != nil && (reflect.DeepEqual(v.Data, v.Schema.Default) ||
		slices.Contains(v.Schema.Parameters, fillerMark(v)))
}
