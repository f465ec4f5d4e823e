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
	"odradek/core/log/internal/digest"
	"odradek/core/log/internal/filename"
	"odradek/core/log/internal/index"
	"odradek/core/log/internal/producer"
	"odradek/core/task"
)

// runningSync is what a task waits for in a syncing lock.
const runningSync = "another sync"

// Segment is a file of consecutive batches of a log, with its indexes.
//
//	00000000000000004711.log        | batch | batch | ... | batch |
//	00000000000000004711.index      one entry for about every 4096 bytes
//	00000000000000004711.timeindex  the same
//	00000000000000004711.txnindex   only if a marker aborts a transaction
//
// Bytes of the file beyond Size are not part of the log.
type Segment struct {
	Base kafka.Offset
	Name string
	Pool *Pool
	// File is nil until Open, and after the pool has closed it. poolIndex is the segment's index in
	// Pool.segments. used marks the segment as recently used, for the clock algorithm that picks files
	// to close. kept is set if the file is about to be removed or replaced, and so must stay open.
	File       env.File
	poolIndex  int
	used, kept bool
	// draining is set while the files are synced in order to be closed, Compacting while a
	// compaction writes them, and Obsolete once the segment was replaced or its log deleted.
	draining, Compacting, Obsolete bool
	// onlyCopy is set while the log file stays open because it was unlinked. detached has the old
	// handles that Relink has replaced; see unlinked.go.
	onlyCopy bool
	detached []env.File
	// overBound is set if a roll created the segment while the pool was at its bound on open files.
	// The next append must then wait in Pool.Await, which clears the flag.
	overBound bool
	// lent is set if a fetch response may be holding the log file open. lentAt is when a response last
	// got the file.
	lent   bool
	lentAt kafka.Instant
	Size   int64
	// Next is the offset after the last batch, or Base if there is none.
	Next kafka.Offset
	// Spans identifies the batches. Invariant: it ends at Size.
	Spans digest.Spans
	// Snapshot identifies the producer snapshot at Base.
	Snapshot producer.SnapshotSum
	// reads decides which reads are verified.
	reads verifiedReads
	// ReadingAhead is set while a task loads data for a sequential reader. Evicted is the position up
	// to which the log has dropped the file from the page cache.
	ReadingAhead bool
	Evicted      int64

	Offsets index.Offsets
	Times   index.Times
	Aborted index.Transactions
	// sinceEntry counts the bytes appended since the last index entry.
	sinceEntry int64
	// MaxTimestamp is the highest timestamp, and MaxTimestampOffset the last offset of the first batch
	// that has it.
	MaxTimestamp       kafka.Timestamp
	MaxTimestampOffset kafka.Offset
	// FirstTimestamp is the maximum timestamp of the first batch, or NoTimestamp. segment.ms counts
	// from it.
	FirstTimestamp kafka.Timestamp
	// Created is the wall time of the segment's creation. segment.ms counts from it if the records
	// have no timestamps.
	Created kafka.Timestamp
	Jitter  int64

	unwritten
	reservation
	// synced is the number of durable bytes, or -1 while the file's length is not durable. written is
	// the position up to which writeback was started. Invariant: synced <= Size and written <= Size.
	synced  int64
	written int64
	// syncing is held during a sync of the log file, and syncFailed is the error of a failed sync.
	// Syncs must not overlap: the kernel reports a failure only once, so one of two concurrent syncs
	// would wrongly succeed.
	syncing    task.Lock
	syncFailed error
	// BypassedTo is, during recovery, the end position of the batches that bypassed the journal.
	BypassedTo int64
	// readers counts the Acquire calls in effect. If Retired is set, the last Release closes the
	// files.
	readers int
	Retired bool
	// blankTail is set if no previously truncated data can remain on the device after the end of the
	// file, so that a torn append leaves zeros rather than old batches.
	//
	// For a batch that bypasses the journal, the journal stores only a description. If blankTail is
	// set, it may write that description while the segment is still being synced. Otherwise it must
	// wait for the sync.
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

// create creates the empty log file and its offset and time indexes.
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
		// Close before removing: if only an index file was left over, create has already opened the log
		// file.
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

// keepOpen keeps all files open until CloseFiles.
func (s *Segment) keepOpen() error {
	s.kept = true
	return errors.Join(s.Open(), s.Offsets.KeepOpen(), s.Times.KeepOpen(), s.Aborted.KeepOpen())
}

// Append appends a batch. It buffers a small batch if buffer is not nil, and otherwise writes it.
// An error leaves the segment unchanged: a partial write is beyond Size, and the next append
// overwrites it.
func (s *Segment) Append(b batch.Batch, indexIntervalBytes int64, buffer *WriteBuffer) error {
	assert.That(b.BaseOffset() >= s.Next, "offsets increase within a segment")
	if err := s.Open(); err != nil {
		return err
	}
	// An index file must not point beyond the end of the log file.
	storesEntries := s.sinceEntry > indexIntervalBytes &&
		(s.Offsets.StoresAtNextEntry() || s.Times.StoresAtNextEntry())
	if buffer != nil && !storesEntries && s.tryBuffer(b, buffer) {
		s.Track(b, indexIntervalBytes)
		return nil
	}
	if err := s.Flush(); err != nil {
		return err
	}
	if len(b) >= reservedBatchMin {
		s.reserve(int64(len(b))) // if this fails, the write reports a full disk
	}
	if err := s.File.WriteAt(b, kafka.Position(s.Size)); err != nil {
		if errors.Is(err, env.ErrNoSpace) {
			// Free the space of the partial write. A failure only wastes disk space.
			_ = s.File.Truncate(max(s.Size, s.BypassedTo))
			s.reserved, s.blankTail = s.Size, false
		}
		return fmt.Errorf("append to %s at %d: %w", s.Name, s.Size, err)
	}
	s.Track(b, indexIntervalBytes)
	return nil
}

// Track updates the size, indexes and timestamps for the next batch, without writing it. It needs
// only the batch's header.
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
	s.Spans.Add(batchfile.ReadHeader(b), s.Pool.SpanBytes)
}

// Seal is called when the segment stops being the active one. It adds a final time index entry with
// the maximum timestamp, and frees the reserved space.
func (s *Segment) Seal() {
	if s.Size > 0 {
		s.Times.Add(s.MaxTimestamp, s.MaxTimestampOffset)
	}
	s.releaseReservation()
}

// truncate removes the batches from a file position on. offset is the first offset that is removed.
// It then rereads the batches after the last remaining index entry, to recompute the timestamps.
func (s *Segment) truncate(
	t *task.Task, position int64, offset kafka.Offset, scratch []byte,
) error {
	assert.That(position <= s.Size, "truncation does not grow a segment")
	s.Rewrites++
	defer func() { s.Rewrites++ }()
	s.Acquire()
	defer s.Release()
	s.syncing.Acquire(t, runningSync) // wait for a running sync, which does not cover this truncation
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
	s.Evicted = min(s.Evicted, position)
	s.dropCorruption(position)
	s.Spans = s.Spans.Resized(position, offset, digest.Digest{})
	s.synced, s.written = -1, min(s.written, position) // the truncation must be synced too
	return s.reload(t, position, offset, scratch)
}

// reload recomputes the in-memory state of a segment that ends at position, from its indexes and
// the batches after their last entries.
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
			at = c.After().Position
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

// loadFirstTimestamp sets FirstTimestamp from the first batch's header.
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

// SyncAll flushes the buffered appends, and syncs the log file and all indexes.
func (s *Segment) SyncAll(t *task.Task) error {
	if err := s.Flush(); err != nil {
		return err
	}
	if err := s.SyncBatches(t); err != nil {
		return err
	}
	for _, x := range []*index.Index{&s.Offsets.Index, &s.Times.Index} {
		if err := s.Flush(); err != nil { // the index may have entries for appends during a sync
			return err
		}
		if err := x.Sync(t); err != nil {
			return err
		}
	}
	return s.Aborted.Sync(t)
}

// SyncBatches syncs the log file. It does not flush buffered appends.
func (s *Segment) SyncBatches(t *task.Task) error {
	s.syncing.Acquire(t, runningSync)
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

// DiscardPendingEntries drops the index entries that did not fit on a full disk, so that State
// matches the files. A sparser index is only slower.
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

// dirty reports whether SyncAll has work to do.
func (s *Segment) dirty() bool {
	return s.synced < s.Size || s.Offsets.Durable() < s.Offsets.Count() ||
		s.Times.Durable() < s.Times.Count() || s.Aborted.Durable() < s.Aborted.Count()
}

// Acquire keeps the files open until Release, for a task that may block.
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
		s.CloseIfIdle() // during recovery no background task closes files
	default:
		f.wakeCloser()
	}
}

// Retire closes the files permanently, after the last Release if the segment is acquired.
func (s *Segment) Retire() error {
	s.Retired = true
	if s.readers > 0 {
		_ = s.keepOpen() // if a file cannot be opened, the reader that needs it gets the error itself
		return nil
	}
	return s.CloseFiles()
}

// CloseFiles closes all files immediately, and discards buffered appends.
func (s *Segment) CloseFiles() error {
	s.clearBuffered()
	return errors.Join(s.Offsets.Close(), s.Times.Close(), s.Aborted.Close(), s.closeFile())
}

// Remove deletes the files. Open handles stay readable.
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
	// This sync makes any earlier truncation durable. It finishes before the journal writes entries
	// for later batches, so blankTail can be set already.
	s.blankTail = true
	return s.SyncBatches(t)
}

// Bypassed returns the description that the journal stores in place of a batch that is written only
// to the segment.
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

// IsSuspect reports whether an index was found to be corrupt or outdated and should be rebuilt. It
// returns false while the segment has a known corrupt batch, which must be repaired first.
func (s *Segment) IsSuspect() bool {
	return (s.Offsets.Suspect || s.Times.Suspect || s.Aborted.Suspect || s.Aborted.Outdated) &&
		!s.IsCorrupt()
}
