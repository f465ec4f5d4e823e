package batchfile

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"

	"odradek/core/kafka"
	"odradek/core/log/internal/fileio"
)

// Message formats v0 and v1 were Kafka's before 0.11, and for topics that asked for them
// until 4.0. A message of theirs has its magic where a batch has it:
//
//	offset 8 | size 4 | crc 4 | magic 1 | attributes, timestamp, key, value
const (
	oldPrefixSize = 12
	oldMagicAt    = 16
	oldHeaderSize = 17
	// oldSizeMin is the size of a message of v0 without key and value.
	oldSizeMin = 14
)

// LegacyMessage is not nil when a whole message of an old format begins at a position: what
// is there is no torn write, and must not be cut off as one. Its checksum tells, since the
// header of a batch may be torn, too, and then has any magic.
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
