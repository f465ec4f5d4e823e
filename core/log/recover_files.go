package log

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"odradek/core/env"
	"odradek/core/kafka"
)

// isDisk reports whether an error is the disk's and not that of what is on it.
func isDisk(err error) bool {
	return errors.Is(err, env.ErrIO) || errors.Is(err, env.ErrNoSpace)
}

// readOffsets reads one of Kafka's checkpoints of the log directory. A malformed one matters only
// for logs without a State. The cleaner's never does: without it, compaction starts over.
func (r *recovery) readOffsets(name string) ([]PartitionOffset, error) {
	offsets, err := readOffsets(r.task, r.disk, name)
	if !errors.Is(err, ErrTextFile) {
		return offsets, err
	}
	if name == cleanedToName || r.logs.Len() > 0 || r.hadOnlyMetadata() || r.isEmpty() {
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
		topic, _, isPartition := parseDirName(e.Name)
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
		if base, ok := parseName(e.Name, logSuffix); ok {
			bases = append(bases, base)
		}
	}
	return bases
}

// beyond reports whether there is anything behind a point.
func (f files) beyond(at point) bool {
	bases := f.segments()
	return len(bases) > 0 && bases[len(bases)-1] > at.base ||
		f.size(fileName("", at.base, logSuffix)) > at.position
}

// needRepair reports whether a file of the log is not as long as it should be.
func (f files) needRepair(l *RecoveredLog) bool {
	for _, s := range l.state.segments {
		if f.size(fileName("", s.base, logSuffix)) != s.size ||
			f.size(fileName("", s.base, indexSuffix)) != int64(s.offsetEntries*offsetEntrySize) ||
			f.size(fileName("", s.base, timeIndexSuffix)) != int64(s.timeEntries*timeEntrySize) ||
			s.aborted.entries > 0 && f.size(fileName("", s.base, transactionIndexSuffix)) !=
				int64(s.aborted.entries*transactionEntrySize) {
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
func (r *recovery) openSegment(l *RecoveredLog, s *segment, recount bool) (err error) {
	err = r.use(s)
	if errors.Is(err, env.ErrNotExist) {
		return fmt.Errorf("%w: %s is missing", ErrCorrupt, s.name)
	}
	if err != nil {
		return err
	}
	if s.file.Size() < s.size {
		return fmt.Errorf("%w: %s has %d bytes, but %d were durably written",
			ErrCorrupt, s.name, s.file.Size(), s.size)
	}
	short, err := openIndexes(s)
	if err != nil {
		return err
	}
	if len(short) > 0 {
		if r.stopped { // a crash can leave an index short, or a full disk before it
			l.rebuilt = append(l.rebuilt, short...)
		}
		return s.rebuild(r.task)
	}
	if recount {
		return s.reload(r.task, s.size, s.next, make([]byte, scratchBytes))
	}
	// Replay must not need more descriptors than the run that wrote the logs.
	return errors.Join(s.offsets.rest(), s.times.rest())
}

// openIndexes opens a segment's indexes and cuts them to the entries they
// should have. It returns the names of those that have fewer.
func openIndexes(s *segment) (short []string, err error) {
	for _, x := range []*index{&s.offsets.index, &s.times.index} {
		x.file, err = x.disk.Open(x.name)
		if errors.Is(err, env.ErrNotExist) {
			x.file, err = x.disk.Create(x.name)
		}
		if err != nil {
			return nil, err
		}
		want := int64(x.stored) * int64(x.entrySize)
		if x.file.Size() < want {
			short = append(short, x.name)
		}
		if x.file.Size() > want {
			if err := x.file.Truncate(want); err != nil {
				return nil, err
			}
		}
	}
	return short, nil
}

// mustEndAt refuses a batch of the journal that does not follow the last one of the files.
func (s *segment) mustEndAt(dir string, at place) error {
	if at.base != s.base || at.position != s.size || at.offset < s.next {
		return fmt.Errorf("%w: %s: the journal has offset %d at byte %d of segment %d, but the files"+
			" end at byte %d of segment %d with offset %d", ErrCorrupt, dir,
			at.offset, at.position, at.base, s.size, s.base, s.next)
	}
	return nil
}
