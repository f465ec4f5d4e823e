package storage

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"strings"

	"odradek/core/kafka"
	"odradek/sim/disk"
)

// abortedEntry is a .txnindex entry: an aborted transaction, the offset of its abort marker, and
// the last stable offset when the marker was written.
type abortedEntry struct {
	transaction        *transaction
	marker, lastStable kafka.Offset
}

// recoveryPoint returns the offset up to which Kafka synced the log, which is its end after a clean
// shutdown.
func (l *kafkaLog) recoveryPoint(clean bool) kafka.Offset {
	if clean {
		return l.end
	}
	return l.segments[len(l.segments)-1].base
}

// write writes the log's directory to a disk. If Kafka was killed, the last segment ends in a torn
// batch and lacks its .txnindex, and a .deleted file remains.
func (l *kafkaLog) write(to *disk.Disk, clean bool) {
	dir := fmt.Sprint(l.topic, "-", l.id.Partition)
	to.Put(dir+"/partition.metadata", fmt.Appendf(nil, "version: 0\ntopic_id: %s\n", l.id.Topic))
	epochs := fmt.Appendf(nil, "0\n%d\n", len(l.epochs))
	for epoch, start := range l.epochs {
		epochs = fmt.Appendf(epochs, "%d %d\n", epoch, start)
	}
	to.Put(dir+"/leader-epoch-checkpoint", epochs)
	for i, s := range l.segments {
		name := fmt.Sprintf("%s/%020d", dir, s.base)
		last := i == len(l.segments)-1
		bytes := s.bytes()
		if last && !clean {
			torn := s.batches[0].build()
			torn.SetBaseOffset(l.end)
			bytes = append(bytes, torn[:len(torn)/2]...)
			to.Put(name+".index", make([]byte, 4096)) // Kafka preallocates indexes
		}
		to.Put(name+".log", bytes)
		if clean || i == 0 {
			to.Put(name+".snapshot", snapshotOf(s.producers))
		}
		if len(s.aborted) > 0 && (clean || !last) {
			to.Put(name+".txnindex", indexOf(s.aborted))
		}
	}
	if !clean {
		deleted := fmt.Sprintf("%s/%020d.log.deleted", dir, l.end+1000)
		to.Put(deleted, []byte("what Kafka was about to remove"))
	}
}

// bytes returns the contents of the segment's .log file.
func (s *kafkaSegment) bytes() (all []byte) {
	for _, b := range s.batches {
		if !b.removed {
			all = append(all, b.build()...)
		}
	}
	return all
}

// indexOf returns the contents of a .txnindex file. Source: Kafka, AbortedTxn.
func indexOf(all []abortedEntry) []byte {
	var bytes []byte
	for _, a := range all {
		bytes = binary.BigEndian.AppendUint16(bytes, 0)
		bytes = binary.BigEndian.AppendUint64(bytes, uint64(a.transaction.producer))
		bytes = binary.BigEndian.AppendUint64(bytes, uint64(a.transaction.first))
		bytes = binary.BigEndian.AppendUint64(bytes, uint64(a.marker))
		bytes = binary.BigEndian.AppendUint64(bytes, uint64(a.lastStable))
	}
	return bytes
}

// snapshotOf returns the contents of a .snapshot file. Source: Kafka, ProducerStateManager.
func snapshotOf(all []kafkaProducer) []byte {
	var entries []byte
	count := uint32(0)
	for i := range all {
		p := &all[i]
		if p.last < 0 {
			continue
		}
		count++
		first := kafka.NoOffset
		if p.current != nil {
			first = p.current.first
		}
		entries = binary.BigEndian.AppendUint64(entries, uint64(p.id))
		entries = binary.BigEndian.AppendUint16(entries, uint16(p.epoch))
		entries = binary.BigEndian.AppendUint32(entries, uint32(p.sequence))
		entries = binary.BigEndian.AppendUint64(entries, uint64(p.last))
		entries = binary.BigEndian.AppendUint32(entries, uint32(p.delta))
		entries = binary.BigEndian.AppendUint64(entries, uint64(p.at))
		entries = binary.BigEndian.AppendUint32(entries, 1) // the coordinator's epoch
		entries = binary.BigEndian.AppendUint64(entries, uint64(first))
	}
	checked := append(binary.BigEndian.AppendUint32(nil, count), entries...)
	bytes := binary.BigEndian.AppendUint16(nil, 1)
	bytes = binary.BigEndian.AppendUint32(bytes,
		crc32.Checksum(checked, crc32.MakeTable(crc32.Castagnoli)))
	return append(bytes, checked...)
}

// addLines appends entries to a Kafka checkpoint file in the log directory.
func addLines(to *disk.Disk, name string, more []string) {
	text, _ := to.Contents(name)
	var lines []string
	if before := strings.Split(strings.TrimSuffix(string(text), "\n"), "\n"); len(before) > 2 {
		lines = before[2:] // after the version and the line count
	}
	lines = append(lines, more...)
	bytes := fmt.Appendf(nil, "0\n%d\n", len(lines))
	for _, line := range lines {
		bytes = fmt.Appendln(bytes, line)
	}
	to.Put(name, bytes)
}
