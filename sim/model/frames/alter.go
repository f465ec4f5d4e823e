package frames

import (
	"bytes"
	"reflect"

	"odradek/core/kafka"
	"odradek/sim/model"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// changesMax limits how often each response field is mutated in a run. The limit is high enough to
// cover all kinds of responses.
const changesMax = 40

// Altered counts, per response field (such as Metadata.Topics.ErrorCode), the mutations tried and
// those that the judge missed.
type Altered struct{ Tried, Missed map[string]int }

// Alter tests the judge: it mutates each field of a response in turn, and counts a miss if a copy
// of the judge accepts the mutated response. It skips fields that the response's version lacks.
func (a *Altered) Alter(checker *model.Checker, x *model.Exchange) {
	expected := x.Seen
	defer func() { x.Seen = expected }()
	wire := expected.AppendTo(nil)
	fresh := func() kmsg.Response {
		response := kmsg.ResponseForKey(expected.Key())
		response.SetVersion(expected.GetVersion())
		if err := response.ReadFrom(wire); err != nil {
			panic(err)
		}
		return response
	}
	changed := fresh()
	each(kmsg.NameForKey(expected.Key()), reflect.ValueOf(changed).Elem(),
		func(field string, part reflect.Value) {
			if a.Tried[field] >= changesMax {
				return
			}
			old := reflect.New(part.Type()).Elem()
			old.Set(part)
			defer part.Set(old)
			change(field, part)
			sent := changed.AppendTo(nil)
			x.Seen = kmsg.ResponseForKey(expected.Key())
			x.Seen.SetVersion(expected.GetVersion())
			if bytes.Equal(sent, wire) || x.Seen.ReadFrom(sent) != nil {
				return
			}
			a.Tried[field]++
			if checker.Copy().OnResponse(x) == nil {
				a.Missed[field]++
			}
		})
}

// each calls use for every non-struct field of a message, recursively.
func each(field string, part reflect.Value, use func(string, reflect.Value)) {
	switch part.Kind() {
	case reflect.Struct:
		for i := range part.NumField() {
			switch name := part.Type().Field(i).Name; name {
			case "Version", "UnknownTags", "ThrottleMillis":
			default:
				each(field+"."+name, part.Field(i), use)
			}
		}
		return
	case reflect.Slice:
		for i := 0; i < part.Len() && part.Type().Elem().Kind() == reflect.Struct; i++ {
			each(field, part.Index(i), use)
		}
	case reflect.Pointer:
		if part.Type().Elem().Kind() == reflect.Struct && !part.IsNil() {
			each(field, part.Elem(), use)
		}
	}
	use(field, part)
}

// change sets a field to a different value.
func change(field string, part reflect.Value) {
	switch part.Kind() {
	case reflect.Bool:
		part.SetBool(!part.Bool())
	case reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		if part.Int() == 0 && len(field) > 9 && field[len(field)-9:] == "ErrorCode" {
			part.SetInt(int64(kafka.ErrUnknownServerError))
			return
		}
		part.SetInt(part.Int() ^ 1)
	case reflect.String:
		part.SetString(part.String() + "x")
	case reflect.Array:
		part.Index(15).SetUint(part.Index(15).Uint() ^ 1)
	case reflect.Pointer:
		if part.IsNil() {
			part.Set(reflect.New(part.Type().Elem()))
		} else {
			part.SetZero()
		}
	case reflect.Slice:
		if part.Len() > 0 {
			part.Set(part.Slice(0, part.Len()-1))
		} else {
			part.Set(reflect.MakeSlice(part.Type(), 1, 1))
		}
	}
}
