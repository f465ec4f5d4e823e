package segment

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"

	"odradek/core/assert"
	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log/internal/batchfile"
	"odradek/core/log/internal/filename"
	"odradek/core/log/internal/index"
	"odradek/core/log/internal/tasklock"
	"odradek/core/task"
)

// Segment is a run of a log's batches in one file, with its two indexes.
//
//	00000000000000004711.log        | batch | batch | ... | batch |
//	00000000000000004711.index      one entry for about each 4096 bytes
//	00000000000000004711.timeindex  the same
//
// What is beyond size in the file is no part of the log.
type Segment struct {
	Base kafka.Offset
	Name string
	Pool *Pool
	// File is opened at the first use, and again after a rest: see openFiles. place is where it is
	// among the open ones, used is set when somebody needed it, and kept when it is about to lose its
	// name: then it stays open.
	File       env.File
	place      int
	used, kept bool
	// draining is set while the files are synced in order to be closed, Compacting while a
	// compaction writes them, and Obsolete once the segment was replaced or its log deleted.
	draining, Compacting, Obsolete bool
	// onlyCopy is set while the log file stays open because it has no name. detached are the handles
	// that a restored file has replaced: see unlinked.go.
	onlyCopy bool
	detached []env.File
	// overBound is set for a segment that a roll has created at the bound, until it is admitted.
	overBound bool
	// lent is set if a response may hold the log file. lentAt is when it was last lent.
	lent   bool
	lentAt kafka.Instant
	Size   int64
	// Next is the offset behind the last batch; base when there is none.
	Next kafka.Offset
	// reads decides which reads are verified.
	reads verifiedReads

	Offsets index.Offsets
	Times   index.Times
	Aborted index.Transactions
	// sinceEntry is how many bytes were written since the last index entry.
	sinceEntry int64
	// MaxTimestamp is the newest there is, and maxTimestampOffset the last
	// offset of the first batch that has it.
	MaxTimestamp       kafka.Timestamp
	MaxTimestampOffset kafka.Offset
	// FirstTimestamp is the first batch's maxTimestamp: rolling by time counts
	// from it. NoTimestamp when there is none.
	FirstTimestamp kafka.Timestamp
	// Created is the wall time at which the segment was made: rolling by time
	// counts from it when the records have no timestamps.
	Created kafka.Timestamp
	Jitter  int64

	unwritten
	// synced is how many bytes are known durable, -1 while the file's length is
	// not; written is how many were handed to write-behind. Neither is above
	// size.
	synced  int64
	written int64
	// syncing is held during a sync of the log file, and syncFailed is the error of one. The kernel
	// tells a failure once: of two syncs at a time, the other would succeed.
	syncing    tasklock.Lock
	syncFailed error
	// BypassedTo is, during a recovery, up to where the file has batches that the journal has not.
	BypassedTo int64
	// readers are tasks that wait for the disk on the segment; retired means
	// that the last of them closes the files.
	readers int
	Retired bool
	// blankTail is set if the device cannot hold truncated data after the end of the file, so a torn
	// append leaves zeros. Only then may a commit write its frame before the sync has finished.
	blankTail bool
	// corrupt are the ranges known to be corrupt, in order.
	corrupt []*Corruption
	// Rewrites counts the changes of the files other than appends.
	Rewrites int
}

// New returns an empty segment with the given base offset. It does no I/O.
func New(disk *Pool, dir string, base kafka.Offset) *Segment {
	return &Segment{
		Base: base, Next: base, Pool: disk, Name: filename.Of(dir, base, filename.LogSuffix),
		Offsets: index.NewOffsets(disk, dir, base), Times: index.NewTimes(disk, dir, base),
		Aborted:      index.NewTransactions(disk, dir, base),
		MaxTimestamp: kafka.NoTimestamp, MaxTimestampOffset: base,
		FirstTimestamp: kafka.NoTimestamp,
	}
}

// create makes the three files, empty.
func (s *Segment) create() error {
	file, err := s.Pool.Disk.Create(s.Name)
	if err := s.Pool.add(s, file, err); err != nil {
		return err
	}
	if err := s.Offsets.Create(); err != nil {
		return err
	}
	return s.Times.Create()
}

// CreateReplacing is like create, but replaces leftover files of the same names.
func (s *Segment) CreateReplacing() error {
	err := s.create()
	if errors.Is(err, env.ErrExist) {
		// If only an index existed, the log file is open.
		if err = errors.Join(s.CloseFiles(), s.Remove()); err == nil {
			err = s.create()
		}
	}
	return err
}

// Open opens the log file if it is not open.
func (s *Segment) Open() error {
	s.used = true
	if s.File != nil {
		return nil
	}
	file, err := s.Pool.Disk.Open(s.Name)
	return s.Pool.add(s, file, err)
}

// keepOpen has all files open until they are closed for good.
func (s *Segment) keepOpen() error {
	s.kept = true
	return errors.Join(s.Open(), s.Offsets.KeepOpen(), s.Times.KeepOpen(), s.Aborted.KeepOpen())
}

// Append puts a batch behind the last one: into the file or, if it is small and
// turn is not nil, among what the turn gathers. On an error the segment is as it
// was: half a batch in the file is beyond its size, and overwritten next time.
func (s *Segment) Append(b batch.Batch, indexIntervalBytes int64, turn *WriteBuffer) error {
	assert.That(b.BaseOffset() >= s.Next, "offsets increase within a segment")
	if err := s.Open(); err != nil {
		return err
	}
	if turn != nil && s.gather(b, turn) {
		s.Track(b, indexIntervalBytes)
		return nil
	}
	if err := s.Flush(); err != nil {
		return err
	}
	if len(b) >= reservedBatchMin {
		s.reserve(int64(len(b))) // without it the write finds out whether there is room
	}
	if err := s.File.WriteAt(b, kafka.Position(s.Size)); err != nil {
		if errors.Is(err, env.ErrNoSpace) {
			// This gives back the room; it only matters to the disk's usage.
			_ = s.File.Truncate(max(s.Size, s.BypassedTo))
			s.reserved, s.blankTail = s.Size, false
		}
		return fmt.Errorf("append to %s at %d: %w", s.Name, s.Size, err)
	}
	s.Track(b, indexIntervalBytes)
	return nil
}

// Track takes a batch into the sizes, indexes and timestamps. Its header is enough.
func (s *Segment) Track(b batch.Batch, indexIntervalBytes int64) {
	timestamp, size := batchfile.MaxTimestamp(b), b.SizeInHeader()
	if s.Size == 0 {
		s.FirstTimestamp = timestamp
	}
	if timestamp > s.MaxTimestamp {
		s.MaxTimestamp, s.MaxTimestampOffset = timestamp, b.LastOffset()
	}
	if s.sinceEntry > indexIntervalBytes {
		s.Offsets.Add(b.LastOffset(), s.Size)
		s.Times.Add(s.MaxTimestamp, s.MaxTimestampOffset)
		s.sinceEntry = 0
	}
	s.sinceEntry += size
	s.Size += size
	s.Next = b.NextOffset()
}

// Seal ends the segment's time as the active one: the time index gets its last
// entry, so that it tells the segment's newest timestamp.
func (s *Segment) Seal() {
	if s.Size > 0 {
		s.Times.Add(s.MaxTimestamp, s.MaxTimestampOffset)
	}
	s.giveBack()
}

// truncate cuts the segment to the batches before position, where the batch
// with offset begins. It reads what follows the last index entry left.
func (s *Segment) truncate(
	t *task.Task, position int64, offset kafka.Offset, scratch []byte,
) error {
	assert.That(position <= s.Size, "truncation does not grow a segment")
	s.Rewrites++
	defer func() { s.Rewrites++ }()
	s.Acquire()
	defer s.Release()
	s.syncing.Acquire(t) // a drain in flight must not count for the truncated files
	s.syncing.Release()
	if err := errors.Join(s.Open(), s.Flush()); err != nil {
		return err
	}
	if err := s.Offsets.Truncate(t, offset); err != nil {
		return err
	}
	if err := s.Times.Truncate(t, offset); err != nil {
		return err
	}
	if err := s.Aborted.Truncate(t, offset); err != nil {
		return err
	}
	if err := s.File.Truncate(position); err != nil {
		return fmt.Errorf("truncate %s to %d: %w", s.Name, position, err)
	}
	s.reserved, s.blankTail = position, false
	s.dropCorruption(position)
	s.synced, s.written = -1, min(s.written, position) // the cut itself must be synced, too
	return s.reload(t, position, offset, scratch)
}

// reload works out again what is kept in memory of a segment that ends at
// position, from its indexes and the batches behind their last entries.
func (s *Segment) reload(t *task.Task, position int64, next kafka.Offset, scratch []byte) error {
	s.Size, s.Next, s.sinceEntry = position, next, position
	s.MaxTimestamp, s.MaxTimestampOffset = kafka.NoTimestamp, s.Base
	if err := s.Times.ReloadLast(t); err != nil {
		return err
	}
	w := Walker{segment: s, task: t, scratch: scratch}
	from, err := s.PositionBeforeTime(&w, math.MaxInt64)
	if err != nil {
		return err
	}
	if n := s.Offsets.Count(); n > 0 {
		_, last, err := s.Offsets.At(t, n-1)
		if err != nil {
			return err
		}
		s.sinceEntry = max(position-last, 0)
	}
	for at := from; at < position; {
		if c := s.CorruptionAt(at); c != nil {
			at = c.after().Position
			continue
		}
		h, err := w.At(at)
		if errors.Is(err, batchfile.ErrCorrupt) {
			at++ // search for the next header; a read or the scrub reports the corruption
			continue
		} else if err != nil {
			return err
		}
		if h.Timestamp > s.MaxTimestamp {
			s.MaxTimestamp, s.MaxTimestampOffset = h.Timestamp, h.Next-1
		}
		at += h.Size
	}
	return s.loadFirstTimestamp(t, scratch)
}

// Recount recomputes the timestamps of a segment that was restored after a truncation.
func (s *Segment) Recount(t *task.Task) error {
	return s.reload(t, s.Size, s.Next, make([]byte, scratchBytes))
}

// loadFirstTimestamp reads the first batch's header for it.
func (s *Segment) loadFirstTimestamp(t *task.Task, scratch []byte) error {
	s.FirstTimestamp = kafka.NoTimestamp
	if s.Size == 0 {
		return nil
	}
	w := Walker{segment: s, task: t, scratch: scratch}
	h, err := w.At(0)
	if errors.Is(err, batchfile.ErrCorrupt) {
		return nil
	}
	s.FirstTimestamp = h.Timestamp
	return err
}

// SyncAll makes everything durable that is in the files now.
func (s *Segment) SyncAll(t *task.Task) error {
	if err := s.Flush(); err != nil {
		return err
	}
	if err := s.SyncBatches(t); err != nil {
		return err
	}
	if err := s.Offsets.Sync(t); err != nil {
		return err
	}
	if err := s.Times.Sync(t); err != nil {
		return err
	}
	return s.Aborted.Sync(t)
}

// SyncBatches makes the log file durable as far as it was written.
func (s *Segment) SyncBatches(t *task.Task) error {
	s.syncing.Acquire(t)
	defer s.syncing.Release()
	return s.syncLocked(t)
}

func (s *Segment) syncLocked(t *task.Task) error {
	size := s.Size - s.BufferedBytes
	if s.syncFailed != nil || s.synced >= size {
		return s.syncFailed
	}
	if err := s.File.Sync(t); err != nil {
		s.syncFailed = fmt.Errorf("sync %s: %w", s.Name, err)
		return s.syncFailed
	}
	s.synced = max(s.synced, min(size, s.Size))
	return nil
}

// DiscardPendingEntries drops the index entries that a full disk had no room for: whoever
// opens the segment anew finds what is in the files. An index with fewer entries
// is as good, and only slower.
func (s *Segment) DiscardPendingEntries(t *task.Task) error {
	s.Offsets.DiscardPending()
	if !s.Times.DiscardPending() {
		return nil
	}
	return s.Times.ReloadLast(t)
}

// UnsyncedBytes returns how much of the log file may not be durable.
func (s *Segment) UnsyncedBytes() int64 { return s.Size - s.synced }

// MarkUnsynced forces the next sync of the log file.
func (s *Segment) MarkUnsynced() { s.synced = -1 }

// dirty reports whether sync has something to do.
func (s *Segment) dirty() bool {
	return s.synced < s.Size || s.Offsets.Durable() < s.Offsets.Count() ||
		s.Times.Durable() < s.Times.Count() || s.Aborted.Durable() < s.Aborted.Count()
}

// Acquire keeps the files open for a task that waits.
func (s *Segment) Acquire() { s.readers++ }

// Release ends an Acquire. The last call closes the files of a retired segment.
func (s *Segment) Release() {
	s.readers--
	assert.That(s.readers >= 0, "a segment is released as often as it was acquired")
	if s.detached != nil && s.readers == 0 {
		s.closeDetached()
	}
	switch f := s.Pool; {
	case s.readers > 0:
	case s.Retired:
		_ = s.CloseFiles() // nothing is written to a retired segment
	case f.loop == nil && f.OverLimit():
		s.CloseIfIdle() // recovery has no closer
	default:
		f.wakeCloser()
	}
}

// Retire gives the files up, once the last reader has.
func (s *Segment) Retire() error {
	s.Retired = true
	if s.readers > 0 {
		_ = s.keepOpen() // who then misses a file is told
		return nil
	}
	return s.CloseFiles()
}

// CloseFiles closes all files immediately, and discards buffered appends.
func (s *Segment) CloseFiles() error {
	s.forgetUnwritten()
	return errors.Join(s.Offsets.Close(), s.Times.Close(), s.Aborted.Close(), s.closeFile())
}

// Remove deletes the files. They stay readable for those who have them open.
func (s *Segment) Remove() error {
	names := []string{s.Offsets.Name, s.Times.Name, s.Name}
	if s.Aborted.HasFile() {
		names = append(names, s.Aborted.Name)
	}
	for _, name := range names {
		if err := s.Pool.Remove(name); err != nil && !errors.Is(err, env.ErrNotExist) {
			return fmt.Errorf("remove %s: %w", name, err)
		}
	}
	return nil
}

// IndexesInUse reports whether a task is blocked in a read of an index file.
func (s *Segment) IndexesInUse() bool {
	return s.Offsets.IsBeingRead() || s.Times.IsBeingRead() || s.Aborted.IsBeingRead()
}

// Sync implements journal.Syncer.
func (s *Segment) Sync(t *task.Task) error {
	assert.That(!s.Retired, "a segment is retired only after its entries are committed")
	s.Acquire()
	defer s.Release()
	s.blankTail = true // later batches go into later frames, which are written after this sync
	return s.SyncBatches(t)
}

// Bypassed describes a batch of the segment for the journal.
func (s *Segment) Bypassed(position kafka.Position, b batch.Batch) journal.Bypassed {
	header := b[:batch.HeaderSize:batch.HeaderSize]
	if s.blankTail {
		header = binary.LittleEndian.AppendUint32(header, batchfile.BlankSectors(b, position))
	}
	return journal.Bypassed{
		Segment: s, Base: s.Base, Position: position,
		Header: header, Bytes: len(b), Unsynced: s.blankTail,
	}
}

// IsSuspect reports whether the use of an index has shown it to be corrupt. A known corrupt batch
// has to be repaired first.
func (s *Segment) IsSuspect() bool {
	return (s.Offsets.Suspect || s.Times.Suspect || s.Aborted.Suspect || s.Aborted.Outdated) &&
		!s.IsCorrupt()
}
