package table

import (
	"encoding/binary"

	"github.com/zeebo/xxh3"
)

// confirmationMark starts the valueHash of a confirmation. The hash of the foreign key follows.
const confirmationMark = "\x00confirm"

// confirmationOf returns the valueHash of a request that holds for every left row with this foreign
// key, whatever its value. A nil key means that the row references nothing.
func confirmationOf(foreignKey []byte) (h valueHash) {
	n := copy(h[:], confirmationMark)
	if foreignKey != nil {
		binary.BigEndian.PutUint64(h[n:], xxh3.Hash(foreignKey))
	}
	return h
}

// IsConfirmation reports whether h is a result of [confirmationOf].
func (h valueHash) IsConfirmation() bool {
	return string(h[:len(confirmationMark)]) == confirmationMark
}

// A response has its marks in place of the partition, which left tasks do not read. Those that
// release 0.3 has left in the topic have no marks.
//
//	| 0 | immediate: 1 | has digest: 1 | digest of the foreign key: 29 |
const (
	immediateBit = 1 << 30
	digestBit    = 1 << 29
)

// Marked returns the response with the digest of its foreign key, which is nil for a row that
// references nothing. An immediate response is one that a request caused; its timestamp must be at
// least that of the request.
func (r foreignResponse) Marked(foreignKey []byte, immediate bool) foreignResponse {
	if r.Partition = digestOf(foreignKey); immediate {
		r.Partition |= immediateBit
	}
	return r
}

// IsImmediate reports whether the response is marked as immediate.
func (r foreignResponse) IsImmediate() bool { return r.Partition&immediateBit != 0 }

// MayMatch reports whether the response has the digest of this foreign key, or no digest.
func (r foreignResponse) MayMatch(foreignKey []byte) bool {
	return r.Partition&digestBit == 0 || r.Partition&^immediateBit == digestOf(foreignKey)
}

func digestOf(foreignKey []byte) int32 {
	if foreignKey == nil {
		return digestBit
	}
	return digestBit | int32(xxh3.Hash(foreignKey)%digestBit)
}
