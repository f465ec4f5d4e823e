package schemas

import (
	"bytes"
	"encoding/binary"
	"slices"

	"odradek/schema/avro"
)

func hasMaps(t *avro.Type, seen map[*avro.Type]bool) bool {
	if t == nil || seen[t] {
		return false
	}
	seen[t] = true
	return t.Kind == avro.Map || hasMaps(t.Items, seen) ||
		slices.ContainsFunc(t.Branches, func(b *avro.Type) bool { return hasMaps(b, seen) }) ||
		slices.ContainsFunc(t.Fields, func(f *avro.Field) bool { return hasMaps(f.Type, seen) })
}

// sortMaps sorts, in place, the entries of the maps in the value that a valid payload begins with,
// and returns what follows the value. The library writes a map as one block, in Go's random order,
// but keys, foreign-key joins and replays compare bytes.
func sortMaps(t *avro.Type, payload []byte) (rest []byte) {
	long := func() int64 {
		n, size := binary.Varint(payload)
		payload = payload[size:]
		return n
	}
	switch t.Kind {
	case avro.Boolean, avro.Int, avro.Long, avro.Enum:
		long()
	case avro.Float:
		return payload[4:]
	case avro.Double:
		return payload[8:]
	case avro.Fixed:
		return payload[t.Size:]
	case avro.Bytes, avro.String:
		size := long()
		return payload[size:]
	case avro.Union:
		branch := t.Branches[long()]
		return sortMaps(branch, payload)
	case avro.Record:
		for _, f := range t.Fields {
			payload = sortMaps(f.Type, payload)
		}
	case avro.Array, avro.Map:
		for count := long(); count != 0; count = long() {
			if count < 0 { // the block's size follows
				count = -count
				long()
			}
			payload = sortBlock(t, count, payload)
		}
	}
	return payload
}

func sortBlock(t *avro.Type, count int64, block []byte) (rest []byte) {
	var entries [][]byte
	for rest = block; count > 0; count-- {
		if entry := rest; t.Kind == avro.Map {
			size, n := binary.Varint(entry)
			rest = sortMaps(t.Items, entry[n+int(size):])
			entries = append(entries, entry[:len(entry)-len(rest)])
		} else {
			rest = sortMaps(t.Items, rest)
		}
	}
	slices.SortFunc(entries, bytes.Compare)
	copy(block, bytes.Join(entries, nil))
	return rest
}
