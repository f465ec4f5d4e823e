package log

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/log/internal/filename"
	"odradek/core/log/internal/index"
	"odradek/core/log/internal/logstate"
	"odradek/core/log/internal/segment"
	"odradek/core/log/internal/textfile"
)

// readOffsets reads one of Kafka's checkpoints of the log directory. A malformed one matters only
// for logs without a State. The cleaner's never does: without it, compaction starts over.
func (r *recovery) readOffsets(name string) ([]PartitionOffset, error) {
	offsets, err := textfile.ReadOffsets(r.task, r.disk, name)
	if !errors.Is(err, ErrTextFile) {
		return offsets, err
	}
	if name == filename.CleanerOffsets || r.logs.Len() > 0 || r.hadOnlyMetadata() || r.isEmpty() {
		r.found.Ignored = append(r.found.Ignored, name)
		return nil, nil
	}
	return nil, fmt.Errorf("%w; correct the file, or delete it to do without its offsets", err)
}

// isEmpty reports whether this node has served the directory, and it has no partition other than
// the metadata log. That log has no State while it is being replaced.
func (r *recovery) isEmpty() bool {
	entries, err := r.disk.List("")
	return r.served && err == nil && !slices.ContainsFunc(entries, func(e env.Entry) bool {
		topic, _, isPartition := filename.ParseDir(e.Name)
		return e.Dir && isPartition && topic != kafka.MetadataTopic
	})
}

// files is what a log's directory holds, by name.
type files []env.Entry

func (r *recovery) listFiles(dir string) (files, error) {
	entries, err := r.disk.List(dir)
	return files(entries), err
}

// size returns a file's length, -1 when there is none of that name.
func (f files) size(name string) int64 {
	name = name[strings.LastIndexByte(name, '/')+1:]
	i, ok := slices.BinarySearchFunc(f, name,
		func(e env.Entry, n string) int { return strings.Compare(e.Name, n) })
	if !ok {
		return -1
	}
	return f[i].Size
}

// segments returns the base offsets of the log files, in order.
func (f files) segments() (bases []kafka.Offset) {
	for _, e := range f {
		if base, ok := filename.Parse(e.Name, filename.LogSuffix); ok {
			bases = append(bases, base)
		}
	}
	return bases
}

// beyond reports whether there is anything behind a point.
func (f files) beyond(at logstate.DurablePoint) bool {
	bases := f.segments()
	return len(bases) > 0 && bases[len(bases)-1] > at.Base ||
		f.size(filename.Of("", at.Base, filename.LogSuffix)) > at.Position
}

// needRepair reports whether a file of the log is not as long as it should be.
func (f files) needRepair(l *RecoveredLog) bool {
	for _, s := range l.state.Segments {
		if f.size(filename.Of("", s.Base, filename.LogSuffix)) != s.Size ||
			f.size(filename.Of("", s.Base,
				filename.IndexSuffix)) != int64(s.OffsetEntries*index.OffsetEntrySize) ||
			f.size(filename.Of("", s.Base,
				filename.TimeIndexSuffix)) != int64(s.TimeEntries*index.TimeEntrySize) ||
			s.Aborted.Entries > 0 && f.size(filename.Of("", s.Base, filename.TransactionIndexSuffix)) !=
				int64(s.Aborted.Entries*index.TransactionEntrySize) {
			return true
		}
	}
	return false
}

// openSegment opens a segment that has bytes known durable. What is behind them
// stays for now: it is scanned, or written over by what the journal has, which
// costs the file system less than if it had to find room for it again. settle
// cuts off what is then left. Indexes that are missing or too short are made
// again; recount has what is kept in memory worked out again.
func (r *recovery) openSegment(l *RecoveredLog, s *segment.Segment, recount bool) (err error) {
	err = r.use(s)
	if errors.Is(err, env.ErrNotExist) {
		return fmt.Errorf("%w: %s is missing", ErrCorrupt, s.Name)
	}
	if err != nil {
		return err
	}
	if s.File.Size() < s.Size {
		return fmt.Errorf("%w: %s has %d bytes, but %d were durably written",
			ErrCorrupt, s.Name, s.File.Size(), s.Size)
	}
	short, err := s.OpenIndexes()
	if err != nil {
		return err
	}
	if len(short) > 0 {
		if r.stopped { // a crash can leave an index short, or a full disk before it
			l.rebuilt = append(l.rebuilt, short...)
		}
		return s.RebuildIndexes(r.task, DefaultConfig().IndexIntervalBytes)
	}
	if recount {
		return s.Recount(r.task)
	}
	// Replay must not need more descriptors than the run that wrote the logs.
	return errors.Join(s.Offsets.CloseIfIdle(), s.Times.CloseIfIdle())
}

// mustEndAt refuses a batch of the journal that does not follow the last one of the files.
func mustEndAt(s *segment.Segment, dir string, at logstate.Location) error {
	if at.Base != s.Base || at.Position != s.Size || at.Offset < s.Next {
		return fmt.Errorf("%w: %s: the journal has offset %d at byte %d of segment %d, but the files"+
			" end at byte %d of segment %d with offset %d", ErrCorrupt, dir,
			at.Offset, at.Position, at.Base, s.Size, s.Base, s.Next)
	}
	return nil
}
