package transform

import (
	"encoding/json"
	"fmt"
	"slices"

	"odradek/connect"
	"odradek/connect/data"
	"odradek/connect/internal/convert"
	"odradek/connect/internal/exact"
)

var changedSettings = []connect.Setting{
	{Name: "header.changed.name", Doc: "The header that lists the columns that an update changed."},
	{Name: "header.unchanged.name", Doc: "The header that lists the other columns."},
}

func newChangedState(c connect.Config) (Func, error) {
	headers := [2]string{c.String("header.changed.name"), c.String("header.unchanged.name")}
	return func(r *connect.Record, _ int64) (bool, error) {
		if r.Value.Data == nil || !isChangeEvent(r.Value) {
			return true, nil
		}
		changed, unchanged, err := compareRows(r)
		for i, names := range [][]any{changed, unchanged} {
			if headers[i] != "" {
				addHeader(r, headers[i], convert.Header(data.Value{Data: names}))
			}
		}
		return true, err
	}, nil
}

func compareRows(r *connect.Record) (changed, unchanged []any, _ error) {
	before, _ := r.Value.Field("before")
	after, _ := r.Value.Field("after")
	notes, err := exact.Read(r.Headers)
	if before.Data == nil || err != nil {
		return nil, nil, err
	}
	state := func(row data.Value, side, name string) [2]string {
		v, _ := row.Field(name)
		text, _ := data.AppendJSON(nil, v) // the converter reports an invalid value
		note, _ := notes.Find(v, exact.Value, side, name)
		return [2]string{string(text), note.Text}
	}
	for _, name := range fieldNames(after) {
		if state(before, "before", name) == state(after, "after", name) {
			unchanged = append(unchanged, name)
		} else {
			changed = append(changed, name)
		}
	}
	return changed, unchanged, nil
}

func fieldNames(v data.Value) (names []string) {
	switch d := v.Data.(type) {
	case *data.Struct:
		for _, field := range d.Schema.Fields {
			names = append(names, field.Name)
		}
	case data.Map:
		for _, entry := range d {
			names = append(names, fmt.Sprint(entry.Key))
		}
	}
	return names
}

// fieldDropper removes the fields that a header lists, for ExtractNewRecordState.
type fieldDropper struct {
	header                string
	fromKey, onlyOptional bool
}

func (d fieldDropper) apply(r *connect.Record) error {
	list, _ := lastHeader(r, d.header)
	if list == nil {
		return nil
	}
	var names []string
	if json.Unmarshal(list, &names) != nil {
		return fmt.Errorf("the header %s is not a JSON array of field names", d.header)
	}
	// Without a schema, the fields of a key count as required: dropping them would merge rows.
	if d.fromKey && (r.Key.Schema != nil || !d.onlyOptional) {
		if err := d.drop(r, exact.Key, &r.Key, slices.Clone(names)); err != nil {
			return err
		}
	}
	return d.drop(r, exact.Value, &r.Value, names)
}

func (d fieldDropper) drop(r *connect.Record, root string, v *data.Value, names []string) error {
	names = slices.DeleteFunc(names, func(name string) bool {
		field, found := v.Field(name)
		return !found || d.onlyOptional && field.Schema != nil && !field.Schema.Optional
	})
	var err error
	if s := (selection{exclude: names}); len(names) > 0 {
		*v, err = s.compile()(*v)
		followNotes(r, root, s.note)
	}
	return err
}
