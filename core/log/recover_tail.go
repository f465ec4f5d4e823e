package log

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log/internal/fileio"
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
//	                                                    ^ the end of the log in its State

const (
	tailPrefix = "odradek.tail."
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
		if err := fileio.Replace(t, disk, tailName(l.Partition), l.tail); err != nil {
			return err
		}
		l.tail, saved = nil, true
	}
	if !saved {
		return nil
	}
	return disk.SyncDir(t, "")
}

// restoreTail appends what a returned log lacks of its tail file. It changes nothing unless the
// segment ends within those bytes and agrees with them. The scan that follows checks the batches.
func (r *recovery) restoreTail(l *RecoveredLog) error {
	tail, err := fileio.ReadAll(r.task, r.disk, tailName(l.Partition), 2*tailBytesMax)
	var file env.File
	if err == nil {
		file, err = r.disk.Open(filename.Of(l.Dir, l.state.End.Base, filename.LogSuffix))
	}
	if err != nil {
		return diskErrorOnly(err)
	}
	defer func() { _ = file.Close() }() // it is unchanged or synced
	start := l.state.End.Position - int64(len(tail))
	if start < 0 || file.Size() < start || file.Size() >= l.state.End.Position {
		return nil
	}
	written := make([]byte, file.Size()-start)
	_, err = file.ReadAt(r.task, written, kafka.Position(start))
	if err != nil || !bytes.HasPrefix(tail, written) {
		return err
	}
	if err := file.WriteAt(tail[len(written):], kafka.Position(file.Size())); err != nil {
		return err
	}
	l.listing = nil
	return file.Sync(r.task)
}

func diskErrorOnly(err error) error {
	if fileio.IsDiskError(err) {
		return err
	}
	return nil
}

// removeUnusedTails removes the tail files of logs that have been recovered or deleted.
func (r *Recovered) removeUnusedTails(disk env.Disk) error {
	if len(r.tailFiles) == 0 {
		return nil
	}
	needed := map[string]bool{}
	for _, l := range slices.Concat(r.Logs, r.missing) {
		needed[tailName(l.Partition)] = l.Err != nil
	}
	var err error
	for _, name := range r.tailFiles {
		if !needed[name] {
			err = errors.Join(err, fileio.RemoveIfExists(disk, name))
		}
	}
	return err
}

// noteTailFile records a file of the log directory if it is a tail file.
func (r *Recovered) noteTailFile(name string) {
	if strings.HasPrefix(name, tailPrefix) {
		r.tailFiles = append(r.tailFiles, name)
	}
}
