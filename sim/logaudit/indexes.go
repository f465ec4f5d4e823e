package logaudit

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"strings"

	"odradek/core/kafka"
)

// abortedEntryBytes is the size of an entry of a .txnindex file: a version, the producer ID, the
// first offset, the marker's offset and the last stable offset.
const abortedEntryBytes = 2 + 4*8

// CheckAborted compares the .txnindex files with the markers. The files must have every aborted
// transaction whose marker is below the offset written; later entries may still be in memory.
func (f *Files) CheckAborted(written kafka.Offset) error {
	replayed := f.replay()
	if len(replayed.ended) == 0 {
		return nil
	}
	listed := f.readAborted()
	for _, t := range replayed.ended {
		entry, isListed := listed[t.marker.base]
		isAborted := t.marker.kind == abort
		isRight := isAborted && entry.producer == t.marker.producer &&
			replayed.mayBegin(entry.first, t.first)
		if isListed && !isRight {
			return fmt.Errorf("the transaction index has %+v for the transaction from offset %d to %+v",
				entry, t.first, *t.marker)
		}
		if !isListed && isAborted && t.marker.base < written {
			return fmt.Errorf("the transaction index lacks the transaction from offset %d to %+v", t.first,
				*t.marker)
		}
	}
	return nil
}

type abortedEntry struct {
	producer kafka.ProducerID
	first    kafka.Offset
}

// readAborted returns the entries of all .txnindex files by the offsets of their markers.
func (f *Files) readAborted() map[kafka.Offset]abortedEntry {
	listed := map[kafka.Offset]abortedEntry{}
	for i := range f.segments {
		f.Work++
		data, _ := f.disk.ContentsFrom(f.segments[i].stem+".txnindex", 0)
		for ; len(data) >= abortedEntryBytes; data = data[abortedEntryBytes:] {
			field := func(n int) uint64 { return binary.BigEndian.Uint64(data[2+8*n:]) }
			listed[kafka.Offset(field(2))] = abortedEntry{kafka.ProducerID(field(0)), kafka.Offset(field(1))}
		}
	}
	return listed
}

// CheckClosed checks the files that Apache Kafka trusts after a clean shutdown, for the log in dir
// that starts at an offset.
func CheckClosed(disk Disk, dir string, start kafka.Offset) error {
	f := &Files{disk: disk, start: start}
	f.listSegments(dir)
	f.readListed()
	if len(f.segments) == 0 {
		return nil
	}
	if got := checkpointed(disk, "log-start-offset-checkpoint", dir); got != start {
		return fmt.Errorf("the log starts at offset %d, but its checkpoint is %d", start, got)
	}
	if got := checkpointed(disk, "recovery-point-offset-checkpoint", dir); got != f.end() {
		return fmt.Errorf("the log ends at offset %d, but its recovery point is %d", f.end(), got)
	}
	text, _ := disk.ContentsFrom(dir+"/leader-epoch-checkpoint", 0)
	return cmp.Or(f.CheckAborted(f.end()), f.checkEpochs(parseEpochs(string(text)), false))
}

// checkpointed returns a log's offset in one of Kafka's checkpoint files, or 0 if it has none.
func checkpointed(disk Disk, name, dir string) (offset kafka.Offset) {
	text, _ := disk.ContentsFrom(name, 0)
	dash := strings.LastIndexByte(dir, '-')
	_, rest, _ := strings.Cut(string(text), "\n"+dir[:dash]+" "+dir[dash+1:]+" ")
	_, _ = fmt.Sscan(rest, &offset) // fails if there is no entry
	return offset
}

// parseEpochs returns the leader epoch of each offset according to a leader-epoch-checkpoint.
func parseEpochs(text string) func(kafka.Offset) kafka.LeaderEpoch {
	var entries []header
	for line := range strings.Lines(text) {
		var entry header
		if _, err := fmt.Sscan(line, &entry.epoch, &entry.base); err == nil {
			entries = append(entries, entry)
		}
	}
	return func(offset kafka.Offset) kafka.LeaderEpoch {
		epoch := kafka.NoLeaderEpoch
		for _, entry := range entries {
			if entry.base <= offset {
				epoch = entry.epoch
			}
		}
		return epoch
	}
}
