package producer

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"

	"odradek/core/env"
	"odradek/core/internal/fileio"
	"odradek/core/kafka"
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
)

// ErrSnapshot means that a producer snapshot is corrupt.
var ErrSnapshot = errors.New("corrupt producer snapshot")

// WriteSnapshot atomically writes a .snapshot file. The table must not change meanwhile.
func (tb *Table) WriteSnapshot(t *task.Task, disk env.Disk, name string) (SnapshotSum, error) {
	var sum SnapshotSum
	err := fileio.ReplaceChunked(t, disk, name, name+".tmp", func(w *fileio.ChunkWriter) error {
		header := tb.encodeSnapshot(w.Append)
		w.SetHeader(header)
		sum = sumOf(binary.BigEndian.Uint32(header[2:]))
		return nil
	})
	return sum, err
}

// EncodeSnapshot returns the contents of a .snapshot file. It may yield, and the table must not
// change meanwhile.
func (tb *Table) EncodeSnapshot(t *task.Task) []byte {
	bytes := make([]byte, 0, snapshotHeaderSize+snapshotEntrySize*tb.Len())
	header := tb.encodeSnapshot(func(piece []byte) {
		bytes = append(bytes, piece...)
		t.Pace(1)
	})
	copy(bytes, header)
	return bytes
}

// encodeSnapshot passes a snapshot without its checksum to write, and returns the complete header.
func (tb *Table) encodeSnapshot(write func([]byte)) (header []byte) {
	header = make([]byte, snapshotHeaderSize)
	binary.BigEndian.PutUint16(header, snapshotVersion)
	binary.BigEndian.PutUint32(header[6:], uint32(tb.Len()))
	write(header)
	sum := updateChecksum(0, header[6:])
	var bytes []byte
	for p := range tb.all {
		last := CachedBatch{kafka.NoSequence, kafka.NoOffset, 0, p.lastTimestamp}
		if known := p.last(); known != nil {
			last = *known
		}
		bytes = binary.BigEndian.AppendUint64(bytes[:0], uint64(p.id))
		bytes = binary.BigEndian.AppendUint16(bytes, uint16(p.epoch))
		bytes = binary.BigEndian.AppendUint32(bytes, uint32(last.lastSequence))
		bytes = binary.BigEndian.AppendUint64(bytes, uint64(last.LastOffset))
		bytes = binary.BigEndian.AppendUint32(bytes, uint32(last.offsetDelta))
		bytes = binary.BigEndian.AppendUint64(bytes, uint64(p.lastTimestamp))
		bytes = binary.BigEndian.AppendUint32(bytes, uint32(p.coordinatorEpoch))
		bytes = binary.BigEndian.AppendUint64(bytes, uint64(p.transactionStart))
		sum = updateChecksum(sum, bytes)
		write(bytes)
	}
	binary.BigEndian.PutUint32(header[2:], sum)
	return header
}

func updateChecksum(sum uint32, bytes []byte) uint32 {
	return crc32.Update(sum, crc32.MakeTable(crc32.Castagnoli), bytes)
}

// snapshotDecoder decodes a snapshot that arrives in chunks.
type snapshotDecoder struct {
	// into is nil if the snapshot is only verified.
	into   *Table
	header [snapshotHeaderSize]byte
	// partial is the start of an entry that continues in the next chunk.
	partial []byte
	size    int64
	sum     uint32
}

func (d *snapshotDecoder) add(chunk []byte) {
	if d.size == 0 {
		d.size = int64(copy(d.header[:], chunk))
		d.sum = updateChecksum(0, d.header[6:])
		chunk = chunk[d.size:]
	}
	d.size += int64(len(chunk))
	d.sum = updateChecksum(d.sum, chunk)
	for d.into != nil && len(chunk) > 0 {
		n := min(len(chunk), snapshotEntrySize-len(d.partial))
		d.partial = append(d.partial, chunk[:n]...)
		chunk = chunk[n:]
		if len(d.partial) == snapshotEntrySize {
			d.into.addSnapshotEntry(d.partial)
			d.partial = d.partial[:0]
		}
	}
}

func (d *snapshotDecoder) finish() error {
	count := int64(binary.BigEndian.Uint32(d.header[6:]))
	switch {
	case binary.BigEndian.Uint16(d.header[:]) != snapshotVersion:
		return fmt.Errorf("%w: expected version %d", ErrSnapshot, snapshotVersion)
	case binary.BigEndian.Uint32(d.header[2:]) != d.sum:
		return fmt.Errorf("%w: checksum mismatch", ErrSnapshot)
	case snapshotHeaderSize+count*snapshotEntrySize != d.size:
		return fmt.Errorf("%w: %d producers in %d bytes", ErrSnapshot, count, d.size)
	}
	if d.into != nil {
		d.into.transactions.sort()
	}
	return nil
}

func (tb *Table) addSnapshotEntry(e []byte) {
	p := newEntry(kafka.ProducerID(binary.BigEndian.Uint64(e)))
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
	p.transactionStart = kafka.Offset(binary.BigEndian.Uint64(e[38:]))
	tb.restore(&p)
}

// DecodeSnapshot fills an empty table with the contents of a snapshot file. It may yield. Discard
// the table after an error.
func (tb *Table) DecodeSnapshot(t *task.Task, bytes []byte) error {
	d := snapshotDecoder{into: tb}
	for chunk := range slices.Chunk(bytes, fileio.ChunkBytes) {
		d.add(chunk)
		t.Pace(len(chunk) / snapshotEntrySize)
	}
	return d.finish()
}

// SnapshotFile describes a file that was read.
type SnapshotFile struct {
	Size int64
	Sum  SnapshotSum
}

// ReadSnapshot is DecodeSnapshot for a file. If into is nil, it only verifies the file.
func ReadSnapshot(t *task.Task, disk env.Disk, name string, into *Table) (SnapshotFile, error) {
	file, err := disk.Open(name)
	if err != nil {
		return SnapshotFile{}, err
	}
	defer func() { _ = file.Close() }() // it was only read
	d := snapshotDecoder{into: into}
	if err := fileio.ReadChunked(t, file, d.add); err != nil {
		return SnapshotFile{}, err
	}
	return SnapshotFile{d.size, sumOf(d.sum)}, d.finish()
}

// Contradicts reports whether snapshot cannot be the state at an offset of the log whose current
// state is tb. It exposes some wrong snapshots whose SnapshotSum was not recorded at their write.
// Contradicts may yield, and uses the state of tb at the time of the call.
func (tb *Table) Contradicts(t *task.Task, snapshot *Table, offset kafka.Offset) bool {
	current := tb.Clone()
	var scratch entry
	for _, open := range current.transactions.open {
		t.Pace(1)
		then := snapshot.find(open.producer, &scratch)
		if open.first < offset && (then == nil || then.transactionStart < 0) {
			return true
		}
	}
	for then := range snapshot.all {
		t.Pace(1)
		last := kafka.NoOffset
		if b := then.last(); b != nil {
			last = b.LastOffset
		}
		if last >= offset || then.transactionStart >= offset {
			return true
		}
		now := current.find(then.id, &scratch)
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

// LoadSnapshot returns the producer state in the snapshot at an offset. If the file is missing or
// corrupt, or has batches from that offset on, the state is empty and found is false.
func LoadSnapshot(
	t *task.Task, disk env.Disk, dir string, offset kafka.Offset,
) (known Table, found bool, err error) {
	_, err = ReadSnapshot(t, disk, filename.Of(dir, offset, filename.SnapshotSuffix), &known)
	if errors.Is(err, env.ErrNotExist) || errors.Is(err, ErrSnapshot) {
		return Table{}, false, nil
	}
	if err != nil {
		return Table{}, false, err
	}
	if new(Table).Contradicts(t, &known, offset) {
		return Table{}, false, nil
	}
	return known, true, nil
}
