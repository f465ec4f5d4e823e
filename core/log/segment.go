package log

import (
	"errors"
	"fmt"
	"math"

	"odradek/core/assert"
	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// segment is a run of a log's batches in one file, with its two indexes.
//
//	00000000000000004711.log        | batch | batch | ... | batch |
//	00000000000000004711.index      one entry for about each 4096 bytes
//	00000000000000004711.timeindex  the same
//
// What is beyond size in the file is no part of the log.
type segment struct {
	base kafka.Offset
	name string
	disk *openFiles
	// file is opened at the first use, and again after a rest: see openFiles. place is where it is
	// among the open ones, used is set when somebody needed it, and kept when it is about to lose its
	// name: then it stays open.
	file       env.File
	place      int
	used, kept bool
	// draining is set while the files are synced in order to be closed, compacting while a
	// compaction writes them, and obsolete once the segment was replaced or its log deleted.
	draining, compacting, obsolete bool
	// onlyCopy is set while the log file stays open because it has no name. detached are the handles
	// that a restored file has replaced: see unlinked.go.
	onlyCopy bool
	detached []env.File
	// overBound is set for a segment that a roll has created at the bound, until it is admitted.
	overBound bool
	// lent is set if a response may hold the log file. lentAt is when it was last lent.
	lent   bool
	lentAt kafka.Instant
	size   int64
	// next is the offset behind the last batch; base when there is none.
	next kafka.Offset
	// reads decides which reads are verified.
	reads verifiedReads

	offsets offsetIndex
	times   timeIndex
	aborted transactionIndex
	// sinceEntry is how many bytes were written since the last index entry.
	sinceEntry int64
	// maxTimestamp is the newest there is, and maxTimestampOffset the last
	// offset of the first batch that has it.
	maxTimestamp       kafka.Timestamp
	maxTimestampOffset kafka.Offset
	// firstTimestamp is the first batch's maxTimestamp: rolling by time counts
	// from it. NoTimestamp when there is none.
	firstTimestamp kafka.Timestamp
	// created is the wall time at which the segment was made: rolling by time
	// counts from it when the records have no timestamps.
	created kafka.Timestamp
	jitter  int64

	unwritten
	// synced is how many bytes are known durable, -1 while the file's length is
	// not; written is how many were handed to write-behind. Neither is above
	// size.
	synced  int64
	written int64
	// syncing is held during a sync of the log file, and syncFailed is the error of one. The kernel
	// tells a failure once: of two syncs at a time, the other would succeed.
	syncing    lock
	syncFailed error
	// bypassedTo is, during a recovery, up to where the file has batches that the journal has not.
	bypassedTo int64
	// readers are tasks that wait for the disk on the segment; retired means
	// that the last of them closes the files.
	readers int
	retired bool
	// blankTail is set if the device cannot hold truncated data after the end of the file, so a torn
	// append leaves zeros. Only then may a commit write its frame before the sync has finished.
	blankTail bool
	// corrupt are the ranges known to be corrupt, in order.
	corrupt []*Corruption
	// rewrites counts the changes of the files other than appends.
	rewrites int
}

func newSegment(disk *openFiles, dir string, base kafka.Offset) *segment {
	return &segment{
		base: base, next: base, disk: disk, name: fileName(dir, base, logSuffix),
		offsets: newOffsetIndex(disk, dir, base), times: newTimeIndex(disk, dir, base),
		aborted:      newTransactionIndex(disk, dir, base),
		maxTimestamp: kafka.NoTimestamp, maxTimestampOffset: base,
		firstTimestamp: kafka.NoTimestamp,
	}
}

// create makes the three files, empty.
func (s *segment) create() error {
	file, err := s.disk.Disk.Create(s.name)
	if err := s.disk.add(s, file, err); err != nil {
		return err
	}
	if err := s.offsets.create(); err != nil {
		return err
	}
	return s.times.create()
}

// open opens the log file if it is not open.
func (s *segment) open() error {
	s.used = true
	if s.file != nil {
		return nil
	}
	file, err := s.disk.Disk.Open(s.name)
	return s.disk.add(s, file, err)
}

// keepOpen has all files open until they are closed for good.
func (s *segment) keepOpen() error {
	s.kept = true
	return errors.Join(s.open(), s.offsets.keep(), s.times.keep(), s.aborted.keep())
}

// append puts a batch behind the last one: into the file or, if it is small and
// turn is not nil, among what the turn gathers. On an error the segment is as it
// was: half a batch in the file is beyond its size, and overwritten next time.
func (s *segment) append(b batch.Batch, indexIntervalBytes int64, turn *gathering) error {
	assert.That(b.BaseOffset() >= s.next, "offsets increase within a segment")
	if err := s.open(); err != nil {
		return err
	}
	if turn != nil && s.gather(b, turn) {
		s.note(b, indexIntervalBytes)
		return nil
	}
	if err := s.writeOut(); err != nil {
		return err
	}
	if len(b) >= reservedBatchMin {
		s.reserve(int64(len(b))) // without it the write finds out whether there is room
	}
	if err := s.file.WriteAt(b, kafka.Position(s.size)); err != nil {
		if errors.Is(err, env.ErrNoSpace) {
			// This gives back the room; it only matters to the disk's usage.
			_ = s.file.Truncate(max(s.size, s.bypassedTo))
			s.reserved, s.blankTail = s.size, false
		}
		return fmt.Errorf("append to %s at %d: %w", s.name, s.size, err)
	}
	s.note(b, indexIntervalBytes)
	return nil
}

// note takes a batch into the sizes, indexes and timestamps. Its header is enough.
func (s *segment) note(b batch.Batch, indexIntervalBytes int64) {
	timestamp, size := newestOf(b), b.SizeInHeader()
	if s.size == 0 {
		s.firstTimestamp = timestamp
	}
	if timestamp > s.maxTimestamp {
		s.maxTimestamp, s.maxTimestampOffset = timestamp, b.LastOffset()
	}
	if s.sinceEntry > indexIntervalBytes {
		s.offsets.add(b.LastOffset(), s.size)
		s.times.add(s.maxTimestamp, s.maxTimestampOffset)
		s.sinceEntry = 0
	}
	s.sinceEntry += size
	s.size += size
	s.next = b.NextOffset()
}

// newestOf is the newest timestamp of a batch's records: a batch that compaction left
// without records keeps one in its header that is nobody's any more.
func newestOf(b batch.Batch) kafka.Timestamp {
	if b.RecordCount() == 0 {
		return kafka.NoTimestamp
	}
	return b.MaxTimestamp()
}

// seal ends the segment's time as the active one: the time index gets its last
// entry, so that it tells the segment's newest timestamp.
func (s *segment) seal() {
	if s.size > 0 {
		s.times.add(s.maxTimestamp, s.maxTimestampOffset)
	}
	s.giveBack()
}

// truncate cuts the segment to the batches before position, where the batch
// with offset begins. It reads what follows the last index entry left.
func (s *segment) truncate(
	t *task.Task, position int64, offset kafka.Offset, scratch []byte,
) error {
	assert.That(position <= s.size, "truncation does not grow a segment")
	s.rewrites++
	defer func() { s.rewrites++ }()
	s.acquire()
	defer s.release()
	s.syncing.acquire(t) // a drain in flight must not count for the truncated files
	s.syncing.release()
	if err := errors.Join(s.open(), s.writeOut()); err != nil {
		return err
	}
	if err := s.offsets.cut(t, offset); err != nil {
		return err
	}
	if err := s.times.cut(t, offset); err != nil {
		return err
	}
	if err := s.aborted.cut(t, offset); err != nil {
		return err
	}
	if err := s.file.Truncate(position); err != nil {
		return fmt.Errorf("truncate %s to %d: %w", s.name, position, err)
	}
	s.reserved, s.blankTail = position, false
	s.dropCorruption(position)
	s.synced, s.written = -1, min(s.written, position) // the cut itself must be synced, too
	return s.reload(t, position, offset, scratch)
}

// reload works out again what is kept in memory of a segment that ends at
// position, from its indexes and the batches behind their last entries.
func (s *segment) reload(t *task.Task, position int64, next kafka.Offset, scratch []byte) error {
	s.size, s.next, s.sinceEntry = position, next, position
	s.maxTimestamp, s.maxTimestampOffset = kafka.NoTimestamp, s.base
	if err := s.times.reloadLast(t); err != nil {
		return err
	}
	w := walker{segment: s, task: t, scratch: scratch}
	from, err := s.positionOlder(&w, math.MaxInt64)
	if err != nil {
		return err
	}
	if n := s.offsets.count(); n > 0 {
		_, last, err := s.offsets.at(t, n-1)
		if err != nil {
			return err
		}
		s.sinceEntry = max(position-last, 0)
	}
	for at := from; at < position; {
		if c := s.corruptionAt(at); c != nil {
			at = c.after().position
			continue
		}
		h, err := w.at(at)
		if errors.Is(err, ErrCorrupt) {
			at++ // search for the next header; a read or the scrub reports the corruption
			continue
		} else if err != nil {
			return err
		}
		if h.timestamp > s.maxTimestamp {
			s.maxTimestamp, s.maxTimestampOffset = h.timestamp, h.next-1
		}
		at += h.size
	}
	return s.loadFirstTimestamp(t, scratch)
}

// loadFirstTimestamp reads the first batch's header for it.
func (s *segment) loadFirstTimestamp(t *task.Task, scratch []byte) error {
	s.firstTimestamp = kafka.NoTimestamp
	if s.size == 0 {
		return nil
	}
	w := walker{segment: s, task: t, scratch: scratch}
	h, err := w.at(0)
	if errors.Is(err, ErrCorrupt) {
		return nil
	}
	s.firstTimestamp = h.timestamp
	return err
}

// sync makes everything durable that is in the files now.
func (s *segment) sync(t *task.Task) error {
	if err := s.writeOut(); err != nil {
		return err
	}
	if err := s.syncBatches(t); err != nil {
		return err
	}
	if err := s.offsets.sync(t); err != nil {
		return err
	}
	if err := s.times.sync(t); err != nil {
		return err
	}
	return s.aborted.sync(t)
}

// syncBatches makes the log file durable as far as it was written.
func (s *segment) syncBatches(t *task.Task) error {
	s.syncing.acquire(t)
	defer s.syncing.release()
	return s.syncLocked(t)
}

func (s *segment) syncLocked(t *task.Task) error {
	size := s.size - s.waiting
	if s.syncFailed != nil || s.synced >= size {
		return s.syncFailed
	}
	if err := s.file.Sync(t); err != nil {
		s.syncFailed = fmt.Errorf("sync %s: %w", s.name, err)
		return s.syncFailed
	}
	s.synced = max(s.synced, min(size, s.size))
	return nil
}

// forgetUnstored drops the index entries that a full disk had no room for: whoever
// opens the segment anew finds what is in the files. An index with fewer entries
// is as good, and only slower.
func (s *segment) forgetUnstored(t *task.Task) error {
	s.offsets.forgetUnstored()
	if !s.times.forgetUnstored() {
		return nil
	}
	return s.times.reloadLast(t)
}

// dirty reports whether sync has something to do.
func (s *segment) dirty() bool {
	return s.synced < s.size || s.offsets.synced < s.offsets.count() ||
		s.times.synced < s.times.count() || s.aborted.synced < s.aborted.count()
}

// acquire keeps the files open for a task that waits.
func (s *segment) acquire() { s.readers++ }

func (s *segment) release() {
	s.readers--
	assert.That(s.readers >= 0, "a segment is released as often as it was acquired")
	if s.detached != nil && s.readers == 0 {
		s.closeDetached()
	}
	switch f := s.disk; {
	case s.readers > 0:
	case s.retired:
		_ = s.closeFiles() // nothing is written to a retired segment
	case f.loop == nil && f.tooMany():
		s.rest() // recovery has no closer
	default:
		f.wakeCloser()
	}
}

// retire gives the files up, once the last reader has.
func (s *segment) retire() error {
	s.retired = true
	if s.readers > 0 {
		_ = s.keepOpen() // who then misses a file is told
		return nil
	}
	return s.closeFiles()
}

func (s *segment) closeFiles() error {
	s.forgetUnwritten()
	return errors.Join(s.offsets.close(), s.times.close(), s.aborted.close(), s.closeFile())
}

// remove deletes the files. They stay readable for those who have them open.
func (s *segment) remove() error {
	names := []string{s.offsets.name, s.times.name, s.name}
	if s.aborted.exists || s.aborted.stored > 0 {
		names = append(names, s.aborted.name)
	}
	for _, name := range names {
		if err := s.disk.Remove(name); err != nil && !errors.Is(err, env.ErrNotExist) {
			return fmt.Errorf("remove %s: %w", name, err)
		}
	}
	return nil
}
