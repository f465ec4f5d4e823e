package batchfile

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"

	"odradek/core/internal/fileio"
	"odradek/core/kafka"
)

// Kafka wrote message formats v0 and v1 before 0.11, and until 4.0 for topics configured to use
// them. The magic byte is at the same position as in a batch:
//
//	offset 8 | size 4 | crc 4 | magic 1 | attributes, timestamp, key, value
const (
	oldPrefixSize = 12
	oldMagicAt    = 16
	oldHeaderSize = 17
	// oldSizeMin is the size of a v0 message without key and value.
	oldSizeMin = 14
)

// LegacyMessage returns an error if an intact v0 or v1 message starts at a position. The error
// keeps recovery from mistaking the message for a torn write and truncating it. The message's CRC
// is checked too, since a torn batch header can have any magic byte.
func (r *Reader) LegacyMessage(position int64) error {
	header := make([]byte, oldHeaderSize)
	n, err := fileio.ReadAt(r.Task, r.File, header, kafka.Position(position))
	if err != nil || n < oldHeaderSize {
		return err
	}
	magic, size := header[oldMagicAt], int64(int32(binary.BigEndian.Uint32(header[8:])))
	if magic > 1 || size < oldSizeMin || size > r.End-position-oldPrefixSize {
		return nil
	}
	message := make([]byte, size)
	n, err = fileio.ReadAt(r.Task, r.File, message, kafka.Position(position+oldPrefixSize))
	if err != nil || int64(n) < size ||
		crc32.ChecksumIEEE(message[4:]) != binary.BigEndian.Uint32(message) {
		return err
	}
	return fmt.Errorf("%w: found message format v%d, written by Kafka before 4.0; only v2 is"+
		" supported, so use Kafka to copy the records to a new topic", ErrCorrupt, magic)
}
