package index

import (
	"encoding/binary"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log/internal/filename"
	"odradek/core/task"
)

// TimeEntrySize is the size of an entry of a .timeindex file:
//
//	0                      8             12
//	+----------------------+-------------+
//	| maximum timestamp up | offset of   |   big-endian int64 and int32; the offset is
//	| to the offset        | its batch   |   relative to the base offset; both increase
//	+----------------------+-------------+
const TimeEntrySize = 12

// Times is a segment's sparse index from timestamps to offsets.
type Times struct {
	Index
	base kafka.Offset
	// Last is the timestamp of the last entry, or NoTimestamp.
	Last kafka.Timestamp
}

// NewTimes returns the empty time index of a segment. It does no I/O.
func NewTimes(disk env.Disk, dir string, base kafka.Offset) Times {
	name := filename.Of(dir, base, filename.TimeIndexSuffix)
	index := Index{disk: disk, Name: name, entrySize: TimeEntrySize}
	return Times{index, base, kafka.NoTimestamp}
}

// Add appends an entry if its timestamp is above Last.
func (x *Times) Add(timestamp kafka.Timestamp, offset kafka.Offset) {
	if timestamp <= x.Last {
		return
	}
	x.Last = timestamp
	entry := x.Encode(timestamp, offset)
	x.append(entry[:])
}

// Encode returns the entry for a timestamp and the last offset of its batch.
func (x *Times) Encode(at kafka.Timestamp, offset kafka.Offset) (entry [TimeEntrySize]byte) {
	binary.BigEndian.PutUint64(entry[0:], uint64(at))
	binary.BigEndian.PutUint32(entry[8:], uint32(offset-x.base))
	return entry
}

func (x *Times) decode(entry []byte) (kafka.Timestamp, kafka.Offset) {
	return kafka.Timestamp(binary.BigEndian.Uint64(entry)),
		x.base + kafka.Offset(binary.BigEndian.Uint32(entry[8:]))
}

// At returns entry i.
func (x *Times) At(t *task.Task, i int) (kafka.Timestamp, kafka.Offset, error) {
	entry, err := x.entry(t, i)
	if err != nil {
		return 0, 0, err
	}
	timestamp, offset := x.decode(entry)
	return timestamp, offset, nil
}

// CountUpTo returns the number of entries at or below a timestamp.
func (x *Times) CountUpTo(t *task.Task, timestamp kafka.Timestamp) (int, error) {
	return x.search(t, func(entry []byte) bool {
		at, _ := x.decode(entry)
		return at > timestamp
	})
}

// CountBelow returns the number of entries below an offset.
func (x *Times) CountBelow(t *task.Task, offset kafka.Offset) (int, error) {
	return x.search(t, func(entry []byte) bool {
		_, at := x.decode(entry)
		return at >= offset
	})
}

// Truncate removes the entries from an offset on.
func (x *Times) Truncate(t *task.Task, offset kafka.Offset) error {
	n, err := x.CountBelow(t, offset)
	if err != nil {
		return err
	}
	if err := x.TruncateEntries(n); err != nil {
		return err
	}
	return x.ReloadLast(t)
}

// ReloadLast sets Last from the last entry.
func (x *Times) ReloadLast(t *task.Task) (err error) {
	x.Last = kafka.NoTimestamp
	if n := x.Count(); n > 0 {
		x.Last, _, err = x.At(t, n-1)
	}
	return err
}
