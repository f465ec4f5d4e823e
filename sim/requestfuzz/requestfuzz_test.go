package requestfuzz_test

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"odradek/sim/requestfuzz"
)

type message struct {
	Version     int16
	Rack        *string
	Topics      []topic
	Records     []byte
	UnknownTags struct{}
}

type topic struct {
	Name  string
	Epoch int32
}

func (t *topic) Default() { t.Epoch = -1 }

// generate fills a message whose strings count from 0.
func generate(list requestfuzz.List) *message {
	count := 0
	filler := requestfuzz.Filler{
		Scalar: func(_ string, field reflect.Value) {
			if field.Kind() == reflect.String {
				field.SetString(fmt.Sprint(count))
				count++
			}
		},
		Present:  func(string) bool { return true },
		List:     func(string) requestfuzz.List { return list },
		Defaults: true,
	}
	var m message
	filler.Fill(&m)
	return &m
}

func TestListShapes(t *testing.T) {
	always := func() bool { return true }
	first, second := topic{"1", -1}, topic{"2", -1}
	for _, c := range []struct {
		list requestfuzz.List
		want []topic
	}{
		{requestfuzz.List{Length: requestfuzz.Absent}, nil},
		{requestfuzz.List{RepeatFirst: true}, []topic{}},
		{requestfuzz.List{Length: 2, RepeatFirst: true}, []topic{first, second, first}},
		{requestfuzz.List{Length: 2, RepeatPrevious: always}, []topic{first, first}},
	} {
		if got := generate(c.list).Topics; !reflect.DeepEqual(got, c.want) {
			t.Errorf("%+v: got %#v, want %#v", c.list, got, c.want)
		}
	}
}

func TestWalkOrder(t *testing.T) {
	for descend, want := range map[bool]string{
		false: "Rack Topics Records",
		true:  "Rack Rack Topics Name Epoch Records",
	} {
		m := generate(requestfuzz.List{Length: 1})
		m.Records = []byte("not a list")
		var names []string
		requestfuzz.Walk(m, func(name string, _ reflect.Value) bool {
			names = append(names, name)
			return descend
		})
		if got := strings.Join(names, " "); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestNullsHaveNoStrings(t *testing.T) {
	for _, m := range []any{nil, (*message)(nil), &message{}} {
		if texts := requestfuzz.Strings(m); len(texts) > 0 {
			t.Errorf("%#v has the strings %v", m, texts)
		}
	}
}
