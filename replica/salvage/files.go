package salvage

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
)

// Files are the segment files in a partition's directory.
type Files struct {
	Disk env.Disk
	Dir  string
}

// ErrNoBatch means that the files have no intact batch where one was expected.
var ErrNoBatch = errors.New("no intact batch")

// Read returns a run of adjacent intact batches, starting with the first batch that ends after
// offset. It skips corrupt batches, so a gap in the offsets does not imply compaction. The caller
// must close the range's file.
func (f Files) Read(t *task.Task, offset kafka.Offset, bytesMax int64) (log.Range, error) {
	bases, err := f.basesFrom(offset)
	if err != nil {
		return log.Range{}, err
	}
	for _, base := range bases {
		s, err := f.open(t, base)
		if err != nil {
			return log.Range{}, err
		}
		found, err := s.read(offset, bytesMax)
		if err == nil && found.Length > 0 {
			return found, nil
		}
		if err = errors.Join(err, s.file.Close()); err != nil {
			return log.Range{}, err
		}
	}
	return log.Range{}, ErrNoBatch
}

// End finds the last segment that is not empty, and returns the end offset and the leader epoch of
// its last intact batch. The offset is 0 if all segments are empty.
func (f Files) End(t *task.Task) (end kafka.Offset, epoch kafka.LeaderEpoch, _ error) {
	bases, err := f.basesFrom(0)
	if err != nil || len(bases) == 0 {
		return 0, kafka.NoLeaderEpoch, err
	}
	s, err := f.open(t, bases[len(bases)-1])
	if err != nil {
		return 0, kafka.NoLeaderEpoch, err
	}
	defer s.file.Close()
	err = s.each(math.MaxInt64, func(_ int64, b batch.Batch) bool { // from the last index entry
		if b.NextOffset() > end {
			end, epoch = b.NextOffset(), b.LeaderEpoch()
		}
		return true
	})
	if err == nil && end == 0 {
		err = ErrNoBatch
	}
	return end, epoch, err
}

// Copy writes the intact batches that end after an offset to segment files in another directory of
// the disk, and syncs the files.
func (f Files) Copy(t *task.Task, offset kafka.Offset, dir string) error {
	bases, err := f.basesFrom(offset)
	for i := 0; i < len(bases) && err == nil; i++ {
		var s *segment
		if s, err = f.open(t, bases[i]); err == nil {
			err = errors.Join(s.copy(offset, dir), s.file.Close())
		}
	}
	return err
}

// basesFrom lists the segments that are not empty and may have records at or above an offset.
func (f Files) basesFrom(offset kafka.Offset) (bases []kafka.Offset, _ error) {
	entries, err := f.Disk.List(f.Dir)
	for _, e := range entries {
		digits, ok := strings.CutSuffix(e.Name, ".log")
		base, invalid := strconv.ParseInt(digits, 10, 64)
		if !ok || invalid != nil || e.Size == 0 {
			continue
		}
		if kafka.Offset(base) <= offset {
			bases = bases[:0]
		}
		bases = append(bases, kafka.Offset(base))
	}
	return bases, err
}

func fileName(dir string, base kafka.Offset, suffix string) string {
	return fmt.Sprintf("%s/%020d%s", dir, base, suffix)
}

const (
	// windowBytes is the size of one read.
	windowBytes = 256 << 10
	// batchBytesMax limits the allocation that a corrupt batch length can cause. It exceeds the
	// default request size.
	batchBytesMax = 128 << 20
)

// segment scans one file, of which any part may be corrupt.
type segment struct {
	Files
	task *task.Task
	base kafka.Offset
	file env.File
	// window holds the file's bytes from windowAt on.
	window   []byte
	windowAt int64
}

func (f Files) open(t *task.Task, base kafka.Offset) (*segment, error) {
	file, err := f.Disk.Open(fileName(f.Dir, base, ".log"))
	return &segment{Files: f, task: t, base: base, file: file}, err
}

// read implements Files.Read for this segment.
func (s *segment) read(offset kafka.Offset, bytesMax int64) (found log.Range, err error) {
	err = s.each(offset, func(position int64, b batch.Batch) bool {
		switch size := int64(len(b)); {
		case found.Length > 0 && b.BaseOffset() < found.NextOffset:
			// The offsets overlap, so one base offset is corrupt (the CRC does not cover it). Drop both.
			found = log.Range{}
		case b.NextOffset() <= offset:
		case found.Length == 0:
			found = log.Range{File: s.file, Position: kafka.Position(position), Length: size,
				BaseOffset: b.BaseOffset(), NextOffset: b.NextOffset(), SegmentEnd: b.NextOffset()}
		case position == int64(found.Position)+found.Length && found.Length+size <= bytesMax:
			found.Length += size
			found.NextOffset, found.SegmentEnd = b.NextOffset(), b.NextOffset()
		default:
			return false
		}
		return true
	})
	return found, err
}

// copy is Files.Copy for this segment.
func (s *segment) copy(offset kafka.Offset, dir string) error {
	to, err := s.Disk.Create(fileName(dir, s.base, ".log"))
	if err != nil {
		return err
	}
	var failed error
	err = s.each(offset, func(_ int64, b batch.Batch) bool {
		switch {
		case b.NextOffset() <= offset:
		case s.Disk.Full():
			failed = env.ErrNoSpace
		default:
			failed = to.WriteAt(b, kafka.Position(to.Size()))
		}
		return failed == nil
	})
	return errors.Join(err, failed, to.Sync(s.task), to.Close())
}

// each calls visit for the intact batches, starting at or before an offset, until visit returns
// false. After a corrupt batch it tries every byte position, because the batch length may be
// corrupt.
func (s *segment) each(offset kafka.Offset, visit func(position int64, b batch.Batch) bool) error {
	for position := s.indexed(offset); position+batch.HeaderSize <= s.file.Size(); {
		b, err := s.batchAt(position)
		if err != nil || b != nil && !visit(position, b) {
			return err
		}
		position += int64(max(len(b), 1))
	}
	return nil
}

// indexed returns the position from which to search for an offset. The index is only a hint.
func (s *segment) indexed(offset kafka.Offset) int64 {
	const entryBytes = 8
	index, err := s.Disk.Open(fileName(s.Dir, s.base, ".index"))
	if err != nil {
		return 0
	}
	defer index.Close()
	var position int64
	for low, high := int64(0), index.Size()/entryBytes; low < high; {
		var entry [entryBytes]byte
		middle := (low + high) / 2
		_, err := index.ReadAt(s.task, entry[:], kafka.Position(middle*entryBytes))
		at := int64(binary.BigEndian.Uint32(entry[4:]))
		// Apache Kafka preallocates the active index with zeros, so position 0 marks an unused entry.
		if err != nil || at == 0 || s.base+kafka.Offset(binary.BigEndian.Uint32(entry[:])) >= offset {
			high = middle
		} else {
			low, position = middle+1, at
		}
	}
	if b, _ := s.batchAt(position); b == nil || b.BaseOffset() > offset {
		return 0
	}
	return position
}

// batchAt returns the intact batch at a position, or nil. It is valid until the next call.
func (s *segment) batchAt(position int64) (batch.Batch, error) {
	b, err := s.bytesAt(position, batch.HeaderSize)
	if b == nil {
		return nil, err
	}
	size, base := b.SizeInHeader(), b.BaseOffset()
	if b.Magic() != batch.MagicV2 || size < batch.HeaderSize || size > batchBytesMax ||
		base < s.base || base-s.base > math.MaxInt32 {
		return nil, nil
	}
	if b, err = s.bytesAt(position, int(size)); b == nil || b.Check() != nil {
		return nil, err
	}
	return b, nil
}

// bytesAt returns a range of the file, or nil if the file ends before it.
func (s *segment) bytesAt(position int64, length int) (batch.Batch, error) {
	size, left := int64(length), s.file.Size()-position
	if size > left {
		return nil, nil
	}
	if in := position - s.windowAt; in < 0 || in+size > int64(len(s.window)) {
		s.task.Yield()
		want := int(min(max(size, windowBytes), left))
		s.window = slices.Grow(s.window[:0], want)
		n, err := s.file.ReadAt(s.task, s.window[:want], kafka.Position(position))
		if err != nil || int64(n) < size {
			return nil, err
		}
		s.window, s.windowAt = s.window[:n], position
	}
	return s.window[position-s.windowAt:][:size], nil
}
