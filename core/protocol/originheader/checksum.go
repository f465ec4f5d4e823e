package originheader

import (
	"encoding/binary"
	"encoding/hex"
	"hash/crc32"
)

const (
	// Suffix follows the name of the header that can hold the schema ID.
	Suffix = ".origin"
	// Unsealed is the start of a value before Seal.
	Unsealed = "~00000000"
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Seal writes the checksum of a key or value into the header's value. id is the header with its
// schema ID, or nil.
func Seal(value, data, id []byte) {
	var sum uint32
	if id != nil {
		sum = crc32.Checksum(id, castagnoli)
	}
	var raw [4]byte
	binary.BigEndian.PutUint32(raw[:], crc32.Update(sum, castagnoli, data))
	hex.Encode(value[1:], raw[:])
}

// Describes reports whether the header's value was sealed for a key or value.
func Describes(value, data, id []byte) bool {
	if len(value) < len(Unsealed) || data == nil {
		return false
	}
	want := []byte(Unsealed)
	Seal(want, data, id)
	return string(value[:len(want)]) == string(want)
}
