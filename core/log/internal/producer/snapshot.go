package producer

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log/internal/fileio"
	"odradek/core/log/internal/filename"
	"odradek/core/task"
)

// A .snapshot file has the producer state at the offset in its name. The format is Kafka's,
// big-endian:
//
//	0           2          6            10
//	+-----------+----------+------------+---------+---------+
//	| version   | CRC-32C  | entries    | entry 0 | entry 1 | ...
//	| int16, 1  | of the   | int32      | 46 bytes each
//	|           | rest     |            |
//
//	entry:  0 producerId       int64     22 offsetDelta            int32
//	        8 producerEpoch    int16     26 timestamp              int64
//	       10 lastSequence     int32     34 coordinatorEpoch       int32
//	       14 lastOffset       int64     38 currentTxnFirstOffset  int64
//
// The file has only each producer's last batch; the journal's State has all five cached batches.
// Source: Kafka's ProducerStateManager.
const (
	snapshotVersion    = 1
	snapshotHeaderSize = 10
	snapshotEntrySize  = 46
	// snapshotBytesMax is enough for about ten million producers.
	snapshotBytesMax = 512 << 20
)

// ErrSnapshot means that a producer snapshot is corrupt.
var ErrSnapshot = errors.New("corrupt producer snapshot")

// EncodeSnapshot returns the contents of a .snapshot file.
func (tb *Table) EncodeSnapshot() []byte {
	bytes := make([]byte, snapshotHeaderSize, snapshotHeaderSize+snapshotEntrySize*tb.Len())
	binary.BigEndian.PutUint16(bytes, snapshotVersion)
	binary.BigEndian.PutUint32(bytes[6:], uint32(tb.Len()))
	for p := tb.oldest; p != nil; p = p.next {
		last := CachedBatch{kafka.NoSequence, kafka.NoOffset, 0, p.lastTimestamp}
		if known := p.last(); known != nil {
			last = *known
		}
		bytes = binary.BigEndian.AppendUint64(bytes, uint64(p.id))
		bytes = binary.BigEndian.AppendUint16(bytes, uint16(p.epoch))
		bytes = binary.BigEndian.AppendUint32(bytes, uint32(last.lastSequence))
		bytes = binary.BigEndian.AppendUint64(bytes, uint64(last.LastOffset))
		bytes = binary.BigEndian.AppendUint32(bytes, uint32(last.offsetDelta))
		bytes = binary.BigEndian.AppendUint64(bytes, uint64(p.lastTimestamp))
		bytes = binary.BigEndian.AppendUint32(bytes, uint32(p.coordinatorEpoch))
		bytes = binary.BigEndian.AppendUint64(bytes, uint64(p.transactionStart))
	}
	binary.BigEndian.PutUint32(bytes[2:], snapshotChecksum(bytes))
	return bytes
}

func snapshotChecksum(bytes []byte) uint32 {
	return crc32.Checksum(bytes[6:], crc32.MakeTable(crc32.Castagnoli))
}

// DecodeSnapshot adds the producers of a snapshot file.
func (tb *Table) DecodeSnapshot(bytes []byte) error {
	if len(bytes) < snapshotHeaderSize || binary.BigEndian.Uint16(bytes) != snapshotVersion {
		return fmt.Errorf("%w: expected version %d", ErrSnapshot, snapshotVersion)
	}
	if binary.BigEndian.Uint32(bytes[2:]) != snapshotChecksum(bytes) {
		return fmt.Errorf("%w: checksum mismatch", ErrSnapshot)
	}
	count := int64(int32(binary.BigEndian.Uint32(bytes[6:])))
	if count < 0 || count*snapshotEntrySize != int64(len(bytes)-snapshotHeaderSize) {
		return fmt.Errorf("%w: %d producers in %d bytes", ErrSnapshot, count, len(bytes))
	}
	for e := bytes[snapshotHeaderSize:]; len(e) > 0; e = e[snapshotEntrySize:] {
		p := tb.get(kafka.ProducerID(binary.BigEndian.Uint64(e)))
		p.epoch = kafka.ProducerEpoch(binary.BigEndian.Uint16(e[8:]))
		p.lastTimestamp = kafka.Timestamp(binary.BigEndian.Uint64(e[26:]))
		last := CachedBatch{
			lastSequence: kafka.Sequence(binary.BigEndian.Uint32(e[10:])),
			LastOffset:   kafka.Offset(binary.BigEndian.Uint64(e[14:])),
			offsetDelta:  int32(binary.BigEndian.Uint32(e[22:])),
			Timestamp:    p.lastTimestamp,
		}
		if last.LastOffset >= 0 {
			p.add(p.epoch, last)
		}
		p.coordinatorEpoch = kafka.LeaderEpoch(binary.BigEndian.Uint32(e[34:]))
		tb.restoreTransaction(p, kafka.Offset(binary.BigEndian.Uint64(e[38:])))
	}
	return nil
}

// Contradicts reports whether snapshot cannot be the state at an offset of the log whose current
// state is tb. A snapshot file names neither its log nor its offset, so after a lost or misdirected
// write it can hold another snapshot with a valid CRC.
func (tb *Table) Contradicts(snapshot *Table, offset kafka.Offset) bool {
	for now := tb.oldest; now != nil; now = now.next {
		if then := snapshot.byID[now.id]; now.transactionStart >= 0 && now.transactionStart < offset &&
			(then == nil || then.transactionStart < 0) {
			return true
		}
	}
	for then := snapshot.oldest; then != nil; then = then.next {
		last := kafka.NoOffset
		if b := then.last(); b != nil {
			last = b.LastOffset
		}
		if last >= offset || then.transactionStart >= offset {
			return true
		}
		now := tb.byID[then.id]
		if now == nil {
			continue
		}
		for i := range now.count {
			if at := now.batch(i).LastOffset; last < at && at < offset {
				return true
			}
		}
	}
	return false
}

// ReadSnapshot returns the contents of a .snapshot file.
func ReadSnapshot(t *task.Task, disk env.Disk, name string) ([]byte, error) {
	return fileio.ReadAll(t, disk, name, snapshotBytesMax)
}

// LoadSnapshot returns the producer state in the snapshot at an offset. The state is empty if the
// file is missing or corrupt.
func LoadSnapshot(
	t *task.Task, disk env.Disk, dir string, offset kafka.Offset,
) (known Table, err error) {
	bytes, err := ReadSnapshot(t, disk, filename.Of(dir, offset, filename.SnapshotSuffix))
	if errors.Is(err, env.ErrNotExist) {
		return Table{}, nil
	}
	if err != nil {
		return Table{}, err
	}
	if err := known.DecodeSnapshot(bytes); err != nil {
		return Table{}, nil
	}
	return known, nil
}
