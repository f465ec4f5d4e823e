package log

import (
	"encoding/binary"
	"errors"
	"slices"

	"odradek/core/assert"
	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log/internal/digest"
	"odradek/core/log/internal/filename"
	"odradek/core/log/internal/leaderepoch"
	"odradek/core/log/internal/producer"
	"odradek/core/log/internal/segment"
	"odradek/core/task"
)

// A tiered log offloads old segments: it deletes their files, but keeps their offsets and leader
// epochs. Its owner copies them to remote storage first, and reads them from there.
//
//	LogStartOffset          LocalStartOffset                    LogEndOffset
//	      |    remote only         |          local segments         |
//	------+~~~~~~~~~~~~~~~~~~~~~~~~+=================================+
//
// While a log has offloaded records, RetentionStep deletes no segment and the log is not compacted.
// Source: KIP-405.

// LocalStartOffset returns the first offset that Read serves.
func (l *Log) LocalStartOffset() kafka.Offset { return max(l.logStartOffset, l.offloadedEnd) }

// HasOffloaded reports whether some records are only in remote storage.
func (l *Log) HasOffloaded() bool { return l.offloadedEnd > l.logStartOffset }

// Offload deletes the closed segments that end at or below an offset, without moving the log start
// offset. It reports whether it deleted any, and does not block.
func (l *Log) Offload(end kafka.Offset) bool {
	if !l.CanOffload(end) {
		return false
	}
	l.offloadedEnd = l.keptBase(end)
	l.dropSegments()
	if !l.hasMarker {
		l.writer.RequestCheckpoint()
	}
	return true
}

// PrepareOffload returns the offset at which Offload would start the local log, once that offset
// has a producer snapshot. A crash can have lost it, and it cannot be replayed afterwards.
func (l *Log) PrepareOffload(t *task.Task, end kafka.Offset) (kafka.Offset, error) {
	if !l.CanOffload(end) {
		return 0, ErrInterrupted
	}
	base := l.keptBase(end)
	kept := l.chain.Segments[l.chain.Find(base)]
	if _, intact, err := l.readSnapshot(t, kept); intact || err != nil {
		return base, err
	}
	known, err := l.producersAt(t, base)
	if err != nil {
		return 0, err
	}
	l.snapshots = slices.Insert(l.snapshots, 0, pendingSnapshot{base, *known})
	if err := l.Checkpoint(t); err != nil {
		return 0, l.writeFailed(err)
	}
	return base, nil
}

// CanOffload reports whether Offload would delete a segment.
func (l *Log) CanOffload(end kafka.Offset) bool {
	return l.isIdle() && !l.compaction.running && !l.isSwapping() &&
		l.keptBase(end) > l.LocalStartOffset()
}

// keptBase returns the base offset of the first segment that Offload keeps. It keeps unsynced ones,
// from which recovery may have to rebuild the leader epochs.
func (l *Log) keptBase(end kafka.Offset) kafka.Offset {
	return l.chain.Segments[l.chain.Find(min(end, l.SyncedEndOffset()))].Base
}

// isIdle reports whether segments may be rolled or deleted now.
func (l *Log) isIdle() bool { return l.Failed() == nil && !l.truncating && !l.move.frozen }

// Retention limits the age and the size of records. A negative value means no limit.
type Retention struct{ Ms, Bytes int64 }

// ExpiredLocally returns the end of the oldest closed segments that exceed a local retention. If
// the active segment exceeds it too, it is rolled first. The log must not have failed.
func (l *Log) ExpiredLocally(now kafka.Timestamp, limit Retention) (kafka.Offset, error) {
	excess := l.chain.SizeBytes() - limit.Bytes
	for i, s := range l.chain.Segments {
		age := ageOf(s, now)
		if i+1 < len(l.chain.Segments) && s.MaxTimestamp > l.chain.Segments[i+1].Created {
			age = int64(now - l.chain.Segments[i+1].Created) // a future timestamp must not fill the disk
		}
		expired := limit.Bytes >= 0 && excess >= s.Size || limit.Ms >= 0 && age > limit.Ms
		if !expired && s.Next > l.LocalStartOffset() {
			return s.Base, nil
		}
		excess -= s.Size
	}
	var err error
	if l.isIdle() {
		err = l.rollIfAffordable()
	}
	return l.chain.Active().Base, err
}

// DueEndAfter returns the base offset of the first segment that ends after an offset and is not yet
// due for upload. A closed segment is due once its age or the size of the later segments reaches
// the lag. A future timestamp does not delay it. Source: Kafka 4.4, RemoteLogManager.
func (l *Log) DueEndAfter(offset kafka.Offset, now kafka.Timestamp, lag Retention) kafka.Offset {
	later := l.chain.SizeBytes()
	for _, s := range l.chain.Segments {
		later -= s.Size
		age := ageOf(s, now)
		due := lag.Bytes >= 0 && later >= lag.Bytes || lag.Ms >= 0 && (age < 0 || age >= lag.Ms)
		if !due && s.Next > offset && s.Size > 0 {
			return s.Base
		}
	}
	return l.chain.Active().Base
}

// RollIfOld rolls the active segment once it is older than segment.ms, so that it can be uploaded
// even if no more records arrive.
func (l *Log) RollIfOld(now kafka.Timestamp) error {
	if !l.isIdle() {
		return nil
	}
	if s := l.chain.Active(); int64(now-s.Created) <= l.config.SegmentMs-s.Jitter {
		return nil
	}
	return l.rollIfAffordable()
}

// ClosedEndAfter returns the end of the last batch in the first closed segment that has a batch at
// or after an offset. It returns NoOffset if there is no such segment.
func (l *Log) ClosedEndAfter(offset kafka.Offset) kafka.Offset {
	if l.failed != nil {
		return kafka.NoOffset
	}
	s := l.chain.BatchesFrom(offset)
	if s == nil || s == l.chain.Active() {
		return kafka.NoOffset
	}
	return s.Next
}

// ClosedAfter returns the number and the size of the closed segments that end after an offset.
func (l *Log) ClosedAfter(offset kafka.Offset) (segments, bytes int64) {
	for _, s := range l.chain.Segments {
		if s.Next > offset && s != l.chain.Active() {
			segments, bytes = segments+1, bytes+s.Size
		}
	}
	return segments, bytes
}

// DropOffloaded advances the log start offset to the local one, if the log is no longer tiered. If
// the log is busy, a later RetentionStep does so.
func (l *Log) DropOffloaded() {
	if !l.config.Tiered && l.HasOffloaded() && l.isIdle() {
		l.advanceStart(l.offloadedEnd)
	}
}

// DurableEndOffset returns the first offset that a power loss may take away.
func (l *Log) DurableEndOffset() kafka.Offset {
	if l.config.FlushPolicy == Background {
		return l.SyncedEndOffset()
	}
	return l.flushedEndOffset
}

// BytesFrom returns the size of the local batches from an offset on.
func (l *Log) BytesFrom(t *task.Task, offset kafka.Offset) (int64, error) {
	r, err := l.ReadCold(t, max(offset, l.LocalStartOffset()), l.logEndOffset, 1, true)
	if err != nil || r.Length == 0 {
		return 0, err
	}
	bytes := -int64(r.Position)
	for _, s := range l.chain.Segments[l.chain.Find(r.segment.Base):] {
		bytes += s.Size
	}
	return bytes, nil
}

// MaxTimestamp returns the largest timestamp in the local segments, or NoTimestamp.
func (l *Log) MaxTimestamp() kafka.Timestamp {
	newest := kafka.NoTimestamp
	for _, s := range l.chain.Segments {
		newest = max(newest, s.MaxTimestamp)
	}
	return newest
}

// Rewrites returns a number that changes whenever compaction, truncation or repair changes existing
// batches.
func (l *Log) Rewrites() int64 {
	return l.compaction.swaps + int64(l.compaction.generation)
}

// ProducerSnapshotAt returns the producer state at a batch boundary, in the format of a .snapshot
// file. It returns ErrInterrupted if the log changed meanwhile.
func (l *Log) ProducerSnapshotAt(t *task.Task, end kafka.Offset) ([]byte, error) {
	known, err := l.producersAt(t, end)
	if err != nil {
		return nil, err
	}
	rewrites := l.Rewrites()
	encoded := known.EncodeSnapshot(t)
	return encoded, interruptedIf(rewrites != l.Rewrites())
}

func (l *Log) producersAt(t *task.Task, end kafka.Offset) (*producer.Table, error) {
	l.maintenance.Acquire(t, otherMaintenance) // no snapshot is then between memory and its file
	defer l.maintenance.Release()
	if l.Failed() != nil || end <= l.LocalStartOffset() || end > l.logEndOffset {
		return nil, ErrInterrupted
	}
	segments, rewrites := slices.Clone(l.chain.Segments), l.Rewrites()
	var known producer.Table
	from := l.chain.Find(end)
	position := l.replayed.resume(segments[from], end, rewrites, &known)
	if position == 0 {
		var err error
		from, known, err = l.loadSnapshot(t, segments[:from+1], l.canReplayFrom)
		if err != nil {
			return nil, err
		}
	}
	for _, s := range segments[from:] {
		if s.Base >= end {
			break
		} else if s.Retired {
			return nil, ErrInterrupted
		}
		reached, err := replayProducers(t, s, position, &known, end)
		if err == nil {
			err = l.compareDigests(t, s, digest.Range{From: position, End: reached})
		}
		if err != nil {
			return nil, err
		}
		if s == l.chain.Active() {
			known.MarkReplicated()
			l.replayed = &replayed{s, reached, end, rewrites, known.Clone()}
		}
		position = 0
	}
	return &known, interruptedIf(rewrites != l.Rewrites())
}

// replayed is the producer state at a position of a segment. It lets successive uploads from the
// active segment read each batch once.
type replayed struct {
	segment   *segment.Segment
	position  int64
	end       kafka.Offset
	rewrites  int64
	producers producer.Table
}

// resume loads the state and returns its position, or returns 0 if it does not apply.
func (r *replayed) resume(s *segment.Segment, end kafka.Offset, rewrites int64,
	into *producer.Table) int64 {
	if r == nil || r.segment != s || r.end > end || r.rewrites != rewrites {
		return 0
	}
	*into = r.producers.Clone()
	return r.position
}

// replayProducers applies a segment's batches from a position up to end to a producer state. It
// returns the position after them.
func replayProducers(t *task.Task, s *segment.Segment, position int64, to *producer.Table,
	end kafka.Offset) (int64, error) {
	err := s.Scan(t, position, func(b segment.Scanned) error {
		if b.Batch.NextOffset() > end {
			return errStop
		}
		_, _ = to.Apply(b.Batch) // the .txnindex files have the aborts
		position = b.Position + int64(len(b.Batch))
		return nil
	})
	if err == errStop {
		err = nil
	}
	return position, err
}

// EpochStart is a leader epoch and its first offset.
type EpochStart struct {
	Epoch kafka.LeaderEpoch
	Start kafka.Offset
}

// RemotePrefix describes the records [Start, End) in remote storage.
type RemotePrefix struct {
	Start, End kafka.Offset
	// Epochs are in ascending order.
	Epochs []EpochStart
	// Producers is the result of ProducerSnapshotAt for End, or nil.
	Producers []byte
}

// ContinueAt deletes all local records and continues the log after a remote prefix. It blocks and
// fails as StartAt does. A crash leaves an earlier part of the old log, an empty log at offset 0,
// or the result.
func (l *Log) ContinueAt(t *task.Task, prefix RemotePrefix) error {
	assert.That(0 <= prefix.Start && prefix.Start <= prefix.End, "a prefix is a range of offsets")
	var known producer.Table
	if prefix.Producers != nil {
		if err := known.DecodeSnapshot(t, prefix.Producers); err != nil {
			return err
		}
	}
	l.prepareStart(t, prefix.End)
	// A log that started at End without its prefix would look as if the records had been deleted.
	if err := l.StartAt(t, 0); err != nil || prefix.End == 0 {
		return err
	}
	l.forbidSwaps(t)
	defer l.allowSwaps()
	l.truncating = true
	defer l.endTruncation()
	l.acquireToTruncate(t, 0)
	defer l.maintenance.Release()
	if err := l.Failed(); err != nil {
		return err
	}
	if err := l.ensureDirectory(); err != nil {
		return l.writeFailed(err)
	}
	// A truncation rebuilds the producer state from this file, so it must be durable with the segment.
	name := filename.Of(l.chain.Dir, prefix.End, filename.SnapshotSuffix)
	var s *segment.Segment
	sum, err := l.writeSnapshot(t, name, &known)
	if err == nil {
		s, err = l.chain.AddUnordered(prefix.End)
	}
	if errors.Is(err, env.ErrNoSpace) {
		return err
	}
	if err == nil {
		s.Snapshot = sum
		err = l.startWith(t, s, func() { l.installPrefix(&prefix, known) })
	}
	return l.startFailed(prefix.End, err)
}

func (l *Log) installPrefix(prefix *RemotePrefix, known producer.Table) {
	l.logStartOffset, l.flushedStartOffset, l.offloadedEnd = prefix.Start, prefix.Start, prefix.End
	for _, e := range prefix.Epochs {
		l.epochs.Entries = append(l.epochs.Entries, leaderepoch.Entry(e))
	}
	l.epochs.TruncateFromEnd(prefix.End)
	l.epochs.TruncateFromStart(prefix.Start)
	l.producers = known
	l.writer.RequestCheckpoint()
}

// offloadedEndOf returns the offloadedEnd in a LogStart entry, or 0.
func offloadedEndOf(e *journal.Entry) kafka.Offset {
	if len(e.Data) != 8 {
		return 0
	}
	return kafka.Offset(binary.LittleEndian.Uint64(e.Data))
}
