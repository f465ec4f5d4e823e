package storage

import (
	"encoding/binary"
	"hash/crc32"
	"io"
	"os"

	"odradek/cmd/internal/cli"
	"odradek/core/base/units"
)

const (
	// snapshotHeaderSize covers the version (int16), CRC-32C (uint32) and producer count (int32).
	snapshotHeaderSize = 10
	// snapshotBytesMax limits the size of a .snapshot file, which is read into memory.
	snapshotBytesMax = 1 << 30
)

// producerEntrySize is the size of one producer in a .snapshot:
//
//	producerID             int64
//	producerEpoch          int16
//	lastSequence           int32
//	lastOffset             int64  of the last batch
//	offsetDelta            int32  from that batch's first record to its last
//	timestamp              int64  of that batch, in milliseconds
//	coordinatorEpoch       int32  of the last transaction marker, or -1
//	currentTxnFirstOffset  int64  of the open transaction, or -1
const producerEntrySize = 46

// producerSnapshot prints a .snapshot file: the producer state at the offset in the file name.
func (d *dump) producerSnapshot(in *os.File, size int64) error {
	if size < snapshotHeaderSize || size > snapshotBytesMax {
		d.problem(0, "invalid producer snapshot size: %d bytes", size)
		return nil
	}
	bytes := make([]byte, size)
	if _, err := io.ReadFull(in, bytes); err != nil {
		return err
	}
	version := int16(binary.BigEndian.Uint16(bytes))
	if version != 1 {
		d.problem(0, "unsupported snapshot version %d: expected 1", version)
		return nil
	}
	want := binary.BigEndian.Uint32(bytes[2:])
	if got := crc32.Checksum(bytes[6:], crc32.MakeTable(crc32.Castagnoli)); got != want {
		d.problem(2, "checksum mismatch: stored %08x, computed %08x", want, got)
	}
	n := int64(int32(binary.BigEndian.Uint32(bytes[6:])))
	if n < 0 || n*producerEntrySize != size-snapshotHeaderSize {
		d.problem(6, "producer count %d does not match %d bytes of entries", n, size-snapshotHeaderSize)
		return nil
	}
	for entry := bytes[snapshotHeaderSize:]; len(entry) > 0; entry = entry[producerEntrySize:] {
		d.producer(entry)
	}
	d.summary("%s before offset %d", units.Plural(n, "producer"), baseOffsetOf(in.Name()))
	return nil
}

func (d *dump) producer(entry []byte) {
	be := binary.BigEndian
	d.row("producer", []int{10, 5, 13, 11, 12, 24, 17, 16},
		rowField{"producer id", int64(be.Uint64(entry))},
		rowField{"epoch", int16(be.Uint16(entry[8:]))},
		rowField{"last sequence", int32(be.Uint32(entry[10:]))},
		rowField{"last offset", int64(be.Uint64(entry[14:]))},
		rowField{"offset delta", int32(be.Uint32(entry[22:]))},
		rowField{"timestamp", units.Timestamp(be.Uint64(entry[26:]))},
		rowField{"coordinator epoch", cli.NonNegative(int64(int32(be.Uint32(entry[34:]))))},
		rowField{"open transaction", cli.NonNegative(int64(be.Uint64(entry[38:])))},
	)
}
