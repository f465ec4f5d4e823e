package log

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/internal/fileio"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log/internal/filename"
	"odradek/core/log/internal/segment"
	"odradek/core/task"
)

// After kill -9, the journal has the only copy of the batches that were in the write buffer. If
// their directory is missing at the next startup, Begin saves the log's last batches in a tail
// file in the log directory. When the directory returns, they complete its last segment:
//
//	segment     | ... written before the kill   |
//	tail file                       | a | b | c | d | e |
//
// A tail file does not depend on the log's State, which an operator may delete. Its fields are
// little-endian:
//
//	 0 crc       uint32  CRC-32C of the rest
//	 4 base      int64   base offset of the segment
//	12 position  int64   of the first byte in that segment
//	20 bytes

const (
	tailPrefix     = "odradek.tail."
	tailHeaderSize = 20
	// tailBytesMax is the most that the write buffer holds of one segment.
	tailBytesMax = segment.SegmentBufferedMax + segment.BufferedBatchMax
)

func tailName(partition kafka.TopicPartition) string {
	return fmt.Sprintf("%s%v-%d", tailPrefix, partition.Topic, partition.Partition)
}

// collectTail keeps the last consecutive bytes that the journal has of a missing log.
func (r *RecoveredLog) collectTail(e *journal.Entry) {
	if e.Kind != journal.Data || e.Sequence <= r.state.SyncedSequence ||
		len(e.Data) < batch.HeaderSize {
		return
	}
	end := &r.tailEnd
	if e.Base != end.Base || int64(e.Position) != end.Position {
		r.tail = r.tail[:0] // a roll, a truncation or a large batch has emptied the write buffer
	}
	r.tail = append(r.tail, e.Data...)
	if excess := len(r.tail) - tailBytesMax; excess > tailBytesMax {
		r.tail = slices.Delete(r.tail, 0, excess)
	}
	end.Base, end.Position = e.Base, int64(e.Position)+int64(len(e.Data))
	end.Offset = batch.Batch(e.Data).NextOffset()
}

// saveTails writes the tail files of the missing logs.
func (r *Recovered) saveTails(t *task.Task, disk env.Disk) error {
	saved := false
	for _, l := range r.missing {
		if len(l.tail) == 0 || l.tailEnd != l.state.End {
			continue
		}
		if err := fileio.Replace(t, disk, tailName(l.Partition), l.encodeTail()); err != nil {
			return err
		}
		l.tail, saved = nil, true
	}
	if !saved {
		return nil
	}
	return disk.SyncDir(t, "")
}

func tailChecksum(b []byte) uint32 { return crc32.Checksum(b, crc32.MakeTable(crc32.Castagnoli)) }

// encodeTail returns the contents of the log's tail file.
func (r *RecoveredLog) encodeTail() []byte {
	b := make([]byte, tailHeaderSize, tailHeaderSize+len(r.tail))
	binary.LittleEndian.PutUint64(b[4:], uint64(r.tailEnd.Base))
	binary.LittleEndian.PutUint64(b[12:], uint64(r.tailEnd.Position)-uint64(len(r.tail)))
	b = append(b, r.tail...)
	binary.LittleEndian.PutUint32(b, tailChecksum(b[4:]))
	return b
}

// restoreTail completes a log from its tail file, if it has one. Call it before the log is scanned.
func (r *recovery) restoreTail(l *RecoveredLog) error {
	if len(r.found.tailFiles) == 0 {
		return nil
	}
	name := tailName(l.Partition)
	b, err := fileio.ReadAll(r.task, r.disk, name, tailHeaderSize+2*tailBytesMax)
	if errors.Is(err, env.ErrNotExist) {
		return nil
	}
	if fileio.IsDiskError(err) {
		return err
	}
	if len(b) < tailHeaderSize || binary.LittleEndian.Uint32(b) != tailChecksum(b[4:]) {
		return fmt.Errorf("%w: %s, which has the last records of %s, is corrupt; remove it to "+
			"continue without them", ErrCorrupt, name, l.Dir)
	}
	base := kafka.Offset(binary.LittleEndian.Uint64(b[4:]))
	file, err := r.disk.Open(filename.Of(l.Dir, base, filename.LogSuffix))
	if errors.Is(err, env.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	l.listing = nil
	start := kafka.Position(binary.LittleEndian.Uint64(b[12:]))
	return errors.Join(completeSegment(r.task, file, start, b[tailHeaderSize:]), file.Close())
}

// completeSegment appends what a segment lacks of the bytes that belong at a position. It changes
// nothing unless the file ends within those bytes and agrees with them.
func completeSegment(t *task.Task, file env.File, start kafka.Position, tail []byte) error {
	present := file.Size() - int64(start)
	if present < 0 || present >= int64(len(tail)) {
		return nil
	}
	written := make([]byte, present)
	if _, err := file.ReadAt(t, written, start); err != nil || !bytes.HasPrefix(tail, written) {
		return err
	}
	if err := file.WriteAt(tail[present:], kafka.Position(file.Size())); err != nil {
		return err
	}
	return file.Sync(t)
}

// removeUnusedTails removes the tail files of the logs that have been recovered, and of the
// partitions that DropMissing has dropped.
func (r *Recovered) removeUnusedTails(disk env.Disk) (err error) {
	for _, partition := range r.tailFiles {
		l, found := r.Find(partition)
		if found && l.Err == nil || !found && slices.Contains(r.droppedTails, partition) {
			err = errors.Join(err, fileio.RemoveIfExists(disk, tailName(partition)))
		}
	}
	return err
}

// noteTailFile records a file of the log directory if it is a tail file.
func (r *Recovered) noteTailFile(name string) {
	rest, isTail := strings.CutPrefix(name, tailPrefix)
	topic, partition, ok := filename.ParseDir(rest)
	if id, err := kafka.ParseTopicID(topic); isTail && ok && err == nil {
		r.tailFiles = append(r.tailFiles, kafka.TopicPartition{Topic: id, Partition: partition})
	}
}
