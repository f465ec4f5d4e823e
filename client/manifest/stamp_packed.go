package manifest

import (
	"encoding/binary"
	"slices"
)

// A stamp with more than plainEndsMax end offsets starts with a packedEntry, whose value is their
// number. They follow in a shorter form, padded to a multiple of entryBytes:
//
//	| inverted CRC-32 of the name: 32 | CRC-32 of the topic ID: 32 | end: uvarint |
//
// Readers that skip them as unknown entries never see the checksum of a name that they look for.
const (
	packedEntry     = "(packed)"
	plainEndsMax    = 94
	packedHeadBytes = 8
)

// Packed shortens a stamp that has only end offsets, if there are many.
func (s Stamp) Packed() Stamp {
	count := len(s) / entryBytes
	if count <= plainEndsMax {
		return s
	}
	packed := Stamp{}.with(packedEntry, ID{}, uint64(count))
	for entry := range slices.Chunk(s, entryBytes) {
		packed = binary.BigEndian.AppendUint32(packed, ^binary.BigEndian.Uint32(entry))
		packed = append(packed, entry[4:8]...)
		packed = binary.AppendUvarint(packed, binary.BigEndian.Uint64(entry[8:]))
	}
	for len(packed)%entryBytes != 0 {
		packed = append(packed, 0)
	}
	return packed
}

func (s Stamp) isPacked() bool {
	return len(s) >= entryBytes && binary.BigEndian.Uint32(s) == checksum([]byte(packedEntry))
}

// packedEnd is End for a packed stamp.
func (s Stamp) packedEnd(changelog string, id ID) (end int64, sameID bool) {
	name := ^checksum([]byte(changelog))
	count := binary.BigEndian.Uint64(s[8:])
	for s = s[entryBytes:]; count > 0 && len(s) > packedHeadBytes; count-- {
		value, length := binary.Uvarint(s[packedHeadBytes:])
		if length <= 0 {
			break
		}
		if binary.BigEndian.Uint32(s) == name {
			return int64(value), binary.BigEndian.Uint32(s[4:]) == checksum(id[:])
		}
		s = s[packedHeadBytes+length:]
	}
	return 0, true
}
