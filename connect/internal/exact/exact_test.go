package exact

import (
	"reflect"
	"slices"
	"testing"

	"odradek/connect"
	"odradek/connect/data"
)

func TestNoteAppliesOnlyToTheValueSent(t *testing.T) {
	decimals := &data.Schema{Type: data.TypeArray, Value: &data.Schema{Type: data.TypeBytes,
		Name: data.DecimalName, Optional: true,
		Parameters: []data.Parameter{{Name: "scale", Value: "2"}}}}
	for _, c := range []struct {
		sent          data.Value
		same, changed any
	}{
		{data.Value{Data: int32(7)}, int64(7), int64(0)},
		{data.Value{Data: []byte{1}}, "AQ==", nil},
		{data.Value{}, nil, int64(0)},
		{data.Value{Schema: decimals, Data: []any{nil, []byte{110}}}, []any{nil, 1.1}, []any{}},
		{data.Value{Schema: decimals, Data: []any{nil, []byte{110}}}, []any{nil, "bg=="}, nil},
	} {
		notes, err := Read(Notes{NewNote([]string{Value, "a"}, "t", `"x"`, c.sent)}.Write(nil))
		n, _ := notes.Find(data.Value{Data: c.same}, Value, "a")
		_, changed := notes.Find(data.Value{Data: c.changed}, Value, "a")
		_, elsewhere := notes.Find(c.sent, Key, "a")
		if err != nil || n.Text != `"x"` || n.Type != "t" || changed || elsewhere {
			t.Errorf("%v: got %+v, %v, %v, %v", c.sent.Data, n, changed, elsewhere, err)
		}
	}
}

// TestExactTextDoesNotOutliveItsField in package streams expects the same checksums.
func TestChecksumsAreThoseOfStreams(t *testing.T) {
	decimal := &data.Schema{Type: data.TypeStruct, Fields: []data.Field{
		{Name: "scale", Schema: &data.Schema{Type: data.TypeInt32}},
		{Name: "value", Schema: &data.Schema{Type: data.TypeBytes}}}}
	for want, sent := range map[uint32]data.Value{
		0:          {},
		3387604828: {Data: int64(26298)},
		1287464299: {Data: []any{nil, 1.1}},
		2482089462: {Schema: decimal,
			Data: &data.Struct{Schema: decimal, Values: []any{int32(1), []byte{15}}}},
	} {
		if got := NewNote(nil, "", "", sent).sums[0]; got != want {
			t.Errorf("%v: got %d, want %d", sent.Data, got, want)
		}
	}
}

func TestUnchanged(t *testing.T) {
	var notes Notes
	for _, path := range [][]string{{Value, "absent"}, {Value, "set"}, {Value, "nested", "a"}} {
		notes = append(notes, Note{Path: path, Unchanged: true})
	}
	notes, err := Read(notes.Write(nil))
	got := notes.Unchanged(data.Value{Data: data.Map{{Key: "set", Value: "x"}}}, Value)
	if err != nil || !slices.Equal(got, []string{"absent"}) {
		t.Errorf("got %v, %v", got, err)
	}
}

func TestUnchangedSurvivesConversionToAnotherSchema(t *testing.T) {
	list := &data.Schema{Type: data.TypeArray, Default: []any{1.0}}
	row := &data.Schema{Type: data.TypeStruct, Fields: []data.Field{{Name: "a", Schema: list}}}
	notes := Notes{{Path: []string{Value, "a"}, Unchanged: true}}
	for want, values := range map[int][]any{1: {nil, []any{}, []any{1.0}}, 0: {[]any{2.0}}} {
		for _, v := range values {
			filled := data.Value{Schema: row, Data: &data.Struct{Schema: row, Values: []any{v}}}
			if got := notes.Unchanged(filled, Value); len(got) != want {
				t.Errorf("%v: got %q", v, got)
			}
		}
	}
}

func FuzzRead(f *testing.F) {
	f.Add(`[{"path":["key","a"],"type":"bit","text":"01","crc":[1],"later":{}}]`)
	f.Add(`[{"path":["value"],"unchanged":true},{}]`)
	f.Fuzz(func(t *testing.T, text string) {
		notes, _ := Read([]connect.Header{{Key: Header, Value: []byte(text)}})
		notes.Unchanged(data.Value{}, Value)
		first, err := Read(notes.Write(nil))
		second, _ := Read(first.Write(nil))
		if err != nil || len(first) != len(notes) || !reflect.DeepEqual(first, second) {
			t.Errorf("%+v became %+v, %v", first, second, err)
		}
	})
}
