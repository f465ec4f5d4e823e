package transform

import (
	"strings"
	"testing"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/exact"
)

func TestNotesFollowTheirFields(t *testing.T) {
	// Masking changes neither i nor n, so only the rules can remove their notes.
	zero := data.Value{Data: int64(0)}
	row := object("i", zero.Data, "n", nil, "null", nil)
	record := connect.Record{Key: data.Value{Data: object("k", zero.Data)},
		Value: data.Value{Data: object("op", "u", "source", nil, "before", row, "after", row)},
		Headers: exact.Notes{
			exact.NewNote([]string{"key", "k"}, "", "", zero),
			exact.NewNote([]string{"value", "before", "i"}, "", "", zero),
			exact.NewNote([]string{"value", "after", "i"}, "", "", zero),
			exact.NewNote([]string{"value", "after", "n"}, "", "", data.Value{}),
			{Path: []string{"value", "after", "u"}, Unchanged: true},
		}.Write(nil)}
	const unwrap = "ExtractNewRecordState;"
	for _, c := range [][2]string{
		{"Flatten$Value", "key/k before.i after.i after.n after.u"},
		{"ExtractField$Value field=before; ExtractField$Key field=k", "key i"},
		{"ReplaceField$Value exclude=after; MaskField$Key fields=k", "before/i"},
		{unwrap + "MaskField$Value fields=i,n,u", "key/k u"},
		{unwrap + "Cast$Value spec=i:int32", "key/k n u"},
		{unwrap + "TimestampConverter$Value field=i target.type=unix", "key/k n u"},
		{unwrap + "ReplaceField$Value renames=i:n,n:i,u:v", "key/k n i v"},
		{unwrap + "ReplaceField$Value include=n", "key/k n"},
		{unwrap + "InsertField$Value static.field=i static.value=x", "key/k n u"},
		{unwrap + "ReplaceField$Value renames=null:n exclude=n", "key/k i u"},
		{unwrap + "ReplaceField$Value renames=absent:n,null:u", "key/k i n"},
		{unwrap + "InsertField$Value offset.field=i", "key/k n u"},
		{unwrap + "HeaderFrom$Value fields=n,u headers=a,b operation=move", "key/k i"},
		{unwrap + "HoistField$Value field=w", "key/k w/i w/n w/u"},
		{unwrap + "Drop$Value", "key/k"},
		{`InsertHeader header=h value.literal=["n"]; ExtractNewRecordState drop.fields.header.name=h`,
			"key/k i u"},
		{unwrap + "ValueToKey fields=i", "i n u key/i"},
	} {
		r := record
		apply(t, &r, c[0])
		notes, err := exact.Read(r.Headers)
		var got []string
		for _, n := range notes {
			got = append(got, strings.TrimPrefix(strings.Join(n.Path, "/"), "value/"))
		}
		if err != nil || strings.Join(got, " ") != c[1] {
			t.Errorf("%s: got %v, %v, want %s", c[0], got, err, c[1])
		}
	}
}

func TestInitialValueIsNeitherInKeysNorInChangedFields(t *testing.T) {
	field := data.Field{Name: "a", Schema: &data.Schema{Type: data.TypeString,
		Parameters: []data.Parameter{{Name: exact.Initial, Value: "secret"}}}}
	row := structValue(&data.Schema{Type: data.TypeStruct, Fields: []data.Field{field}}, []any{"x"})
	for _, step := range []string{
		"ValueToKey fields=a", "MaskField$Key fields=a", "Cast$Key spec=a:string",
		"HoistField$Value field=w; ValueToKey fields=w; Flatten$Key"} {
		r := connect.Record{Key: row, Value: row}
		if apply(t, &r, step); r.Key.Schema.Fields[0].Schema.Parameters != nil {
			t.Errorf("%s kept the parameter", step)
		}
	}
}

func TestMaskFieldHidesTheDefaultOfAValue(t *testing.T) {
	field := data.Field{Name: "a", Schema: &data.Schema{Type: data.TypeString, Default: "secret"}}
	row := structValue(&data.Schema{Type: data.TypeStruct, Fields: []data.Field{field}}, []any{"x"})
	r := connect.Record{Key: row, Value: row}
	apply(t, &r, "MaskField$Key fields=a; MaskField$Value fields=a replacement=*")
	key, value := r.Key.Schema.Fields[0].Schema.Default, r.Value.Schema.Fields[0].Schema.Default
	if key != "secret" || value != "*" {
		t.Errorf("the key's default is %v, and the value's is %v", key, value)
	}
}
