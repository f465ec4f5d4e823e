package foreignkey

import (
	"encoding/binary"

	"github.com/zeebo/xxh3"
)

// confirmationMark starts the Hash of a confirmation. The hash of the foreign key follows.
const confirmationMark = "\x00confirm"

// ConfirmationOf returns the Hash of a request that holds for every left row with this foreign key,
// whatever its value. A nil key means that the row references nothing.
func ConfirmationOf(foreignKey []byte) (h Hash) {
	n := copy(h[:], confirmationMark)
	if foreignKey != nil {
		binary.BigEndian.PutUint64(h[n:], xxh3.Hash(foreignKey))
	}
	return h
}

// IsConfirmation reports whether h is a result of [ConfirmationOf].
func (h Hash) IsConfirmation() bool { return string(h[:len(confirmationMark)]) == confirmationMark }
