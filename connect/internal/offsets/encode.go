package offsets

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"unicode/utf16"

	"odradek/connect/internal/jsontext"
)

func encodeKey(connector string, partition map[string]any) ([]byte, error) {
	key := append(jsontext.AppendString([]byte{'['}, connector), ',')
	key, err := appendObject(key, partition)
	return append(key, ']'), err
}

func appendObject(dst []byte, object map[string]any) ([]byte, error) {
	if object == nil {
		return append(dst, "null"...), nil
	}
	dst = append(dst, '{')
	for i, name := range hashMapOrder(object) {
		if i > 0 {
			dst = append(dst, ',')
		}
		dst = append(jsontext.AppendString(dst, name), ':')
		switch v := object[name].(type) {
		case string:
			dst = jsontext.AppendString(dst, v)
		case int64:
			dst = strconv.AppendInt(dst, v, 10)
		default:
			text, err := json.Marshal(v)
			if err != nil {
				return nil, err
			}
			dst = append(dst, text...)
		}
	}
	return append(dst, '}'), nil
}

// hashMapOrder returns the keys in the order of a java.util.HashMap, which Java connectors commonly
// use for partitions. Keys in one bucket are sorted, since their insertion order is unknown.
func hashMapOrder(object map[string]any) []string {
	buckets := uint32(16)
	for len(object) > int(buckets/4*3) {
		buckets *= 2
	}
	bucket := func(name string) (hash uint32) {
		for _, unit := range utf16.Encode([]rune(name)) {
			hash = 31*hash + uint32(unit)
		}
		return (hash ^ hash>>16) % buckets
	}
	return slices.SortedFunc(maps.Keys(object), func(a, b string) int {
		return cmp.Or(cmp.Compare(bucket(a), bucket(b)), cmp.Compare(a, b))
	})
}

// decodeKey returns the source partition of a key, if the key belongs to the connector.
func decodeKey(key []byte, connector string) (partition map[string]any, ok bool) {
	var parts []json.RawMessage
	var name string
	if json.Unmarshal(key, &parts) != nil || len(parts) != 2 ||
		json.Unmarshal(parts[0], &name) != nil || name != connector {
		return nil, false
	}
	partition, err := decodeObject(parts[1])
	return partition, err == nil
}

// decodeObject decodes a JSON object. Integers become int64, so that they stay exact.
func decodeObject(text []byte) (object map[string]any, err error) {
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	if err := decoder.Decode(&object); err != nil {
		return nil, err
	}
	for name, value := range object {
		if number, ok := value.(json.Number); ok {
			if object[name], err = number.Int64(); err != nil {
				object[name], err = number.Float64()
			}
		}
		if err != nil {
			return nil, err
		}
	}
	return object, nil
}
