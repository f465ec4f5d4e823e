package index

import (
	"encoding/binary"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log/internal/filename"
	"odradek/core/task"
)

// OffsetEntrySize is the size of an entry of an .index file:
//
//	0             4            8
//	+-------------+------------+
//	| last offset | position   |   big-endian int32; the offset is relative to the
//	| of a batch  | of a batch |   segment's base offset; both increase strictly
//	+-------------+------------+
const OffsetEntrySize = 8

// Offsets is a segment's sparse index from offsets to file positions.
type Offsets struct {
	Index
	base kafka.Offset
}

// NewOffsets returns the empty offset index of a segment. It does no I/O.
func NewOffsets(disk env.Disk, dir string, base kafka.Offset) Offsets {
	name := filename.Of(dir, base, filename.IndexSuffix)
	return Offsets{Index{disk: disk, Name: name, entrySize: OffsetEntrySize}, base}
}

// Add appends the entry of a batch.
func (x *Offsets) Add(lastOffset kafka.Offset, position int64) {
	entry := x.Encode(lastOffset, position)
	x.append(entry[:])
}

// Encode returns the entry of a batch.
func (x *Offsets) Encode(last kafka.Offset, position int64) (entry [OffsetEntrySize]byte) {
	binary.BigEndian.PutUint32(entry[0:], uint32(last-x.base))
	binary.BigEndian.PutUint32(entry[4:], uint32(position))
	return entry
}

func (x *Offsets) decode(entry []byte) (lastOffset kafka.Offset, position int64) {
	return x.base + kafka.Offset(binary.BigEndian.Uint32(entry)),
		int64(binary.BigEndian.Uint32(entry[4:]))
}

// At returns entry i.
func (x *Offsets) At(t *task.Task, i int) (kafka.Offset, int64, error) {
	entry, err := x.entry(t, i)
	if err != nil {
		return 0, 0, err
	}
	lastOffset, position := x.decode(entry)
	return lastOffset, position, nil
}

// Before returns the position of the last entry whose offset is not above the given one, or 0. A
// scan from there finds the offset.
func (x *Offsets) Before(t *task.Task, offset kafka.Offset) (int64, error) {
	i, err := x.search(t, func(entry []byte) bool {
		lastOffset, _ := x.decode(entry)
		return lastOffset > offset
	})
	if err != nil || i == 0 {
		return 0, err
	}
	_, position, err := x.At(t, i-1)
	return position, err
}

// Floor returns the position of the last entry with a position <= limit and an offset < upTo, or 0
// if there is none.
func (x *Offsets) Floor(t *task.Task, limit int64, upTo kafka.Offset) (int64, error) {
	i, err := x.CountWithin(t, limit, upTo)
	if err != nil || i == 0 {
		return 0, err
	}
	_, position, err := x.At(t, i-1)
	return position, err
}

// CountWithin returns the number of entries up to and including the one that Floor finds.
func (x *Offsets) CountWithin(t *task.Task, limit int64, upTo kafka.Offset) (int, error) {
	return x.search(t, func(entry []byte) bool {
		lastOffset, position := x.decode(entry)
		return position > limit || lastOffset >= upTo
	})
}

// CountBelow returns the number of entries whose offset is below the given one.
func (x *Offsets) CountBelow(t *task.Task, offset kafka.Offset) (int, error) {
	return x.search(t, func(entry []byte) bool {
		lastOffset, _ := x.decode(entry)
		return lastOffset >= offset
	})
}

// Truncate removes the entries from an offset on.
func (x *Offsets) Truncate(t *task.Task, offset kafka.Offset) error {
	n, err := x.CountBelow(t, offset)
	if err != nil {
		return err
	}
	return x.TruncateEntries(n)
}

// After returns the first indexed position above the given one, or 0. It does not block.
func (x *Offsets) After(position int64) (int64, error) {
	i, err := x.search(nil, func(entry []byte) bool {
		_, at := x.decode(entry)
		return at > position
	})
	if err != nil || i == x.Count() {
		return 0, err
	}
	_, position, err = x.At(nil, i)
	return position, err
}
