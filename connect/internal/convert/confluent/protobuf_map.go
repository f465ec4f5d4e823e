package confluent

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"

	"odradek/connect/data"
	"odradek/connect/internal/convert/mapping"
)

// The entries of a map field are sorted by key. Those of a list that stands for a map keep their
// order.

var errRepeatedKey = errors.New("two entries of the map have the same key; if it is a list, " +
	"set the converter's " + entriesSetting + "=false")

// toMap converts the structs of a field's entries.
func (f *planField) toMap(items []any) (data.Map, error) {
	entries := make(data.Map, len(items))
	for i, item := range items {
		pair := item.(*data.Struct).Values
		if pair[0] == nil {
			return nil, errors.New("an entry has no key")
		}
		entries[i] = data.Entry{Key: pair[0], Value: pair[1]}
	}
	return entries, f.orderEntries(entries, compareKeyTexts)
}

func (f *planField) writeMap(dst []byte, entries data.Map) (_ []byte, err error) {
	if len(entries) > 1 {
		entries = slices.Clone(entries) // it can be a schema's default
	}
	if err := f.orderEntries(entries, compareKeys); err != nil {
		return nil, err
	}
	for _, e := range entries {
		tag := len(dst)
		dst = f.open(dst)
		start := len(dst)
		dst, err = f.entry.writeFields(dst, []any{e.Key, e.Value})
		if err != nil {
			return nil, err
		}
		dst = f.close(dst, tag, start)
	}
	return dst, nil
}

// orderEntries checks that the keys differ, and sorts the entries of a map field.
func (f *planField) orderEntries(entries data.Map, compare func(a, b data.Entry) int) error {
	if len(entries) < 2 {
		return nil
	}
	seen := make(map[any]bool, len(entries))
	for _, e := range entries {
		key := e.Key
		if f.Schema.Key.Type >= data.TypeBytes { // Go cannot compare these
			text, err := data.AppendJSON(nil, data.Value{Schema: f.Schema.Key, Data: key})
			if err != nil {
				return err
			}
			key = string(text)
		}
		if seen[key] {
			return errRepeatedKey
		}
		seen[key] = true
	}
	if f.descriptor.IsMap() {
		slices.SortFunc(entries, compare)
	}
	return nil
}

// compareKeyTexts is the order that sinks have always written, in which 10 precedes 2.
func compareKeyTexts(a, b data.Entry) int { return cmp.Compare(keyText(a.Key), keyText(b.Key)) }

func keyText(key any) string {
	switch key := key.(type) {
	case string:
		return key
	case []byte:
		return string(data.AppendDecimal(nil, key, 0))
	}
	return fmt.Sprint(key)
}

// compareKeys is the order of deterministic payloads.
func compareKeys(a, b data.Entry) int {
	switch key := a.Key.(type) {
	case string:
		return cmp.Compare(key, b.Key.(string))
	case bool:
		return cmp.Compare(protowire.EncodeBool(key), protowire.EncodeBool(b.Key.(bool)))
	case []byte: // an unsigned 64-bit integer
		x := bytes.TrimLeft(key, "\x00")
		y := bytes.TrimLeft(b.Key.([]byte), "\x00")
		return cmp.Or(cmp.Compare(len(x), len(y)), bytes.Compare(x, y))
	}
	return cmp.Compare(mapping.Widen(a.Key), mapping.Widen(b.Key))
}
