package storage

import (
	"bufio"
	"encoding/binary"
	"io"
	"os"
	"strings"

	"odradek/core/base/units"
	"odradek/core/batch"
)

// entries calls visit for each fixed-size entry of a file. It stops at an all-zero entry, because
// the index of an active segment is preallocated.
func (d *dump) entries(
	in *os.File, size int64, entrySize int64, visit func(at int64, entry []byte),
) (count int64, err error) {
	reader := bufio.NewReaderSize(io.NewSectionReader(in, 0, size), 256<<10)
	entry := make([]byte, entrySize)
	for at := int64(0); at+entrySize <= size; at += entrySize {
		if _, err := io.ReadFull(reader, entry); err != nil {
			return count, err
		}
		if at > 0 && isZero(entry) {
			return count, d.checkPadding(reader, at)
		}
		if at == 0 && isZero(entry) && size > entrySize {
			if rest, _ := onlyZeros(io.NewSectionReader(in, 0, size)); rest {
				return 0, nil
			}
		}
		visit(at, entry)
		count++
	}
	if rest := size % entrySize; rest != 0 {
		d.problem(size-rest, "incomplete last entry: %d of %d bytes", rest, entrySize)
	}
	return count, nil
}

// checkPadding verifies that the rest of the file is zero.
func (d *dump) checkPadding(reader io.Reader, at int64) error {
	zeros, err := onlyZeros(reader)
	if err == nil && !zeros {
		d.problem(at, "data follows an all-zero entry")
	}
	return err
}

func isZero(bytes []byte) bool {
	for _, b := range bytes {
		if b != 0 {
			return false
		}
	}
	return true
}

// offsetIndex prints a .index file, which maps offsets to batch positions:
//
//	relativeOffset  int32  last offset of the batch, relative to the segment's base offset
//	position        int32  byte position of the batch in the segment
func (d *dump) offsetIndex(in *os.File, size int64) error {
	base := int64(baseOffsetOf(in.Name()))
	log, err := os.Open(strings.TrimSuffix(in.Name(), ".index") + ".log")
	if err == nil {
		defer log.Close()
	}
	lastOffset, lastPosition := int64(-1), int64(-1)
	n, err := d.entries(in, size, 8, func(at int64, entry []byte) {
		offset := base + int64(int32(binary.BigEndian.Uint32(entry)))
		position := int64(int32(binary.BigEndian.Uint32(entry[4:])))
		if offset <= lastOffset || position <= lastPosition {
			d.problem(at, "offset %d at %d does not follow offset %d at %d",
				offset, position, lastOffset, lastPosition)
		}
		lastOffset, lastPosition = offset, position
		d.checkIndexEntry(log, at, offset, position)
		d.row("index", []int{12, 12}, rowField{"offset", offset}, rowField{"position", position})
	})
	d.summary("%s", units.Plural(n, "entry"))
	return err
}

// checkIndexEntry verifies that the batch at position in log contains offset. at is the entry's
// position in the index file. It does nothing if log is nil.
func (d *dump) checkIndexEntry(log *os.File, at, offset, position int64) {
	if log == nil {
		return
	}
	var header [batch.HeaderSize]byte
	if _, err := log.ReadAt(header[:], position); err != nil {
		d.problem(at, "offset %d points at byte %d, past the end of the segment", offset, position)
		return
	}
	first := int64(binary.BigEndian.Uint64(header[:]))
	last := first + int64(int32(binary.BigEndian.Uint32(header[23:])))
	if offset < first || offset > last && last >= first && header[16] == batch.MagicV2 {
		d.problem(at, "offset %d points at byte %d, but that batch contains offsets %d to %d",
			offset, position, first, last)
	}
}

// timeIndex prints a .timeindex file. Each entry holds the largest timestamp up to an offset:
//
//	timestamp       int64  in milliseconds
//	relativeOffset  int32  relative to the segment's base offset
func (d *dump) timeIndex(in *os.File, size int64) error {
	base := int64(baseOffsetOf(in.Name()))
	lastTime, lastOffset := int64(-1), int64(-1)
	n, err := d.entries(in, size, 12, func(at int64, entry []byte) {
		when := int64(binary.BigEndian.Uint64(entry))
		offset := base + int64(int32(binary.BigEndian.Uint32(entry[8:])))
		if when < lastTime || offset < lastOffset {
			d.problem(at, "timestamp %d of offset %d does not follow %d of offset %d",
				when, offset, lastTime, lastOffset)
		}
		lastTime, lastOffset = when, offset
		d.row("timeindex", []int{24, 12}, rowField{"timestamp", units.Timestamp(when)},
			rowField{"offset", offset})
	})
	d.summary("%s", units.Plural(n, "entry"))
	return err
}

// transactionIndex shows a .txnindex file. Each entry is an aborted transaction:
//
//	version           int16  0
//	producerID        int64
//	firstOffset       int64
//	lastOffset        int64  of its marker
//	lastStableOffset  int64  when it was aborted
func (d *dump) transactionIndex(in *os.File, size int64) error {
	n, err := d.entries(in, size, 34, func(at int64, entry []byte) {
		number := func(i int) int64 { return int64(binary.BigEndian.Uint64(entry[2+8*i:])) }
		if version := int16(binary.BigEndian.Uint16(entry)); version != 0 {
			d.problem(at, "unsupported entry version %d", version)
		}
		d.row("txnindex", []int{10, 12, 12, 18},
			rowField{"producer id", number(0)}, rowField{"first offset", number(1)},
			rowField{"last offset", number(2)}, rowField{"last stable offset", number(3)})
	})
	d.summary("%s", units.Plural(n, "aborted transaction"))
	return err
}
