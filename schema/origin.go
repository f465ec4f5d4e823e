package schema

import (
	"encoding/binary"
	"encoding/hex"
	"hash/crc32"
)

// This file ties the header that names a mirrored record's schema to the bytes that it
// describes, because applications pass headers on to other data. serde.Origin has the format.
//
// A record that is encoded with another schema can have equal bytes, so its writer must remove the
// header. Stream codecs, `odradek produce` and the console do so.

const (
	// OriginSuffix follows the name of the header that can hold the schema ID.
	OriginSuffix = ".origin"
	// UnsealedOrigin is the start of a value before SealOrigin.
	UnsealedOrigin = "~00000000"
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// SealOrigin writes the checksum of a key or value into the header's value. id is the header with
// its schema ID, or nil.
func SealOrigin(value, data, id []byte) {
	var sum uint32
	if id != nil {
		sum = crc32.Checksum(id, castagnoli)
	}
	var raw [4]byte
	binary.BigEndian.PutUint32(raw[:], crc32.Update(sum, castagnoli, data))
	hex.Encode(value[1:], raw[:])
}

// OriginDescribes reports whether the header's value was sealed for a key or value.
func OriginDescribes(value, data, id []byte) bool {
	if len(value) < len(UnsealedOrigin) || data == nil {
		return false
	}
	want := []byte(UnsealedOrigin)
	SealOrigin(want, data, id)
	return string(value[:len(want)]) == string(want)
}
