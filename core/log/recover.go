package log

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/internal/fileio"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log/internal/filename"
	"odradek/core/log/internal/leaderepoch"
	"odradek/core/log/internal/logstate"
	"odradek/core/log/internal/segment"
	"odradek/core/order"
	"odradek/core/task"
)

// Recovered is the result of recovering a log directory.
type Recovered struct {
	// Journal summarizes the contents of the journals.
	Journal journal.Summary
	// Logs are the partitions, sorted by topic ID and partition.
	Logs []*RecoveredLog
	// Leftovers are the directories of unfinished deletions and creations. Pass them to
	// RemoveLeftover.
	Leftovers []string
	// Futures are the directories of Apache Kafka's future replicas, which are incomplete copies of
	// logs in other directories.
	Futures []string
	// Strays are directories with a partition's name whose topic ID is unknown, duplicated or
	// doubtful. Recovery does not change them.
	Strays []string
	// TornSegments has one file name for each shard whose last commit was discarded because a batch
	// in that file is incomplete.
	TornSegments []string
	// Missing are the logs that have a State in the journal but no directory. They stay missing in
	// later runs, because recreating them would hide the data loss.
	Missing []kafka.TopicPartition
	// missing has the States of the logs in Missing. They are carried over from run to run.
	missing                 []*RecoveredLog
	kafka                   checkpoints
	tailFiles, droppedTails []kafka.TopicPartition
	// inBase has the logs whose States Begin has written, in order.
	inBase []kafka.TopicPartition
	// metadataEnd is the end offset of the metadata log in a discarded State, or 0.
	metadataEnd kafka.Offset
	// FromKafka is set if the directory has logs that no run of this node has served.
	FromKafka bool
	// Clean is set after a clean shutdown of Kafka or Odradek. BrokerEpoch is then the broker's epoch
	// at that shutdown.
	Clean       bool
	BrokerEpoch kafka.BrokerEpoch
	// Corrected names the checkpoint and marker files in which a flipped bit was corrected.
	Corrected []string
	// Ignored names the malformed checkpoint and marker files that are not needed.
	Ignored []string
	// Restored counts the deferred logs whose directories were completed from the journal.
	Restored int
	// DeletedBytes is the known size of the oldest segments that were deleted by hand.
	DeletedBytes int64
	// Spent is the duration of the recovery.
	Spent Spent
}

// Spent breaks down the duration of a recovery.
type Spent struct {
	// Replay is the time for reading the journals and writing their entries to the segments.
	Replay time.Duration
	// Logs is the time for finding the logs, and for checking and syncing their files.
	Logs time.Duration
}

// RecoveredLog is one log, ready to be opened.
type RecoveredLog struct {
	Topic     string
	Partition kafka.TopicPartition
	Dir       string
	// Err is set if the log must stay offline. It wraps ErrCorrupt, and names the file and position.
	Err error
	// Shortened is set if the oldest segments were deleted by hand; see deleted_start.go.
	Shortened bool

	// state and recoveryNotes are nil after Release. The rest stays in memory for the whole run.
	state *logstate.State
	*recoveryNotes
	// known is set if the journal has a State of the log, either as an entry or among the States
	// written at the last startup or shutdown. deleted is set if the log was deleted after that State.
	known   bool
	deleted bool
}

// recoveryNotes is what recovery knows about a log until the log is opened.
type recoveryNotes struct {
	// stored is the memory of RecoveredLog.state. A separate allocation would alternate in the heap
	// with live, which is freed much earlier, and leave the heap fragmented.
	stored logstate.State
	// stateBytes is the size of the State that Begin wrote.
	stateBytes int
	// inherited is set if that State is from before the run.
	inherited bool
	// inheritedIncarnation is the incarnation from before the run.
	inheritedIncarnation uint64
	// stateSequence is the sequence of the last State. Only its producers are decoded.
	stateSequence journal.Sequence
	// newest is the sequence of the last journal entry that changed the log's files. The log needs
	// replay if newest is above state.SyncedSequence.
	newest journal.Sequence
	// bypassed is the sequence of the last entry for a batch that bypassed the journal (see
	// bypass.go), and bypassedTo is the end position of that batch in its segment.
	bypassed   journal.Sequence
	bypassedTo int64
	// bases are the base offsets of the segments, and start is the local start offset, as of the end
	// of the journal.
	bases []kafka.Offset
	start kafka.Offset
	// deletedEnd is the base offset of the first segment if older ones were deleted by hand, or 0.
	deletedEnd kafka.Offset
	// firstCRCs are the CRCs of the journaled batches that start a segment.
	firstCRCs []uint32
	// live is the log's State as of the journal entry being replayed. chain is nil until the files are
	// opened.
	live  *logstate.State
	chain *segment.Chain
	// listing has the directory's files as inspect found them, or is nil. Both listing and live are
	// set to nil after recovery.
	listing files
	// absent is set for a deferred log that has no directory and needs none.
	absent bool
	// shortIndex is set if a .txnindex is missing or too short.
	shortIndex bool
	// rebuilt names the files that were rebuilt. renamed is set if CorrectTopicIDs has changed the
	// topic ID, so that the log needs a new State.
	rebuilt []string
	renamed bool
	// replayedDeleted has the base offsets of deleted segments from which the producer state was
	// rebuilt. Their files stay until the log is opened, because a repeated recovery would need them
	// again.
	replayedDeleted []kafka.Offset
	// truncated is set if replay has repeated a truncation, whose batches the files may still have.
	truncated bool
	// touched is set if files were changed or may not be durable.
	touched bool
	// hasSnapshot is set if there is a producer snapshot at the log end offset.
	hasSnapshot bool
	// hasEpochs is set if leader-epoch-checkpoint matches the State.
	hasEpochs bool
	// offloadedEpochs are the entries of that file for a log that has neither a State nor a batch.
	offloadedEpochs []leaderepoch.Entry
	// checkpointed has the offsets that a scan expects, usually those of Kafka's checkpoints.
	checkpointed Left
	// tail has the last bytes of a missing log, up to tailEnd; see recover_tail.go.
	tail    []byte
	tailEnd logstate.Location
}

func newRecoveredLog(partition kafka.TopicPartition) *RecoveredLog {
	notes := &recoveryNotes{live: new(logstate.State)}
	return &RecoveredLog{Partition: partition, state: &notes.stored, recoveryNotes: notes}
}

// LogStartOffset returns the first local offset of the recovered log.
func (r *RecoveredLog) LogStartOffset() kafka.Offset { return r.state.LocalStartOffset() }

// LogEndOffset returns the end offset of the recovered log.
func (r *RecoveredLog) LogEndOffset() kafka.Offset { return r.state.End.Offset }

// Release frees the recovered state of a log that has been opened. Afterwards only the exported
// fields may be used, and Recovered.Left omits the log.
func (r *RecoveredLog) Release() { r.state, r.recoveryNotes = nil, nil }

func (r *RecoveredLog) pending() bool { return r.newest > r.state.SyncedSequence }

// Find returns a partition's log.
func (r *Recovered) Find(partition kafka.TopicPartition) (*RecoveredLog, bool) {
	i, ok := slices.BinarySearchFunc(r.Logs, partition,
		func(l *RecoveredLog, p kafka.TopicPartition) int { return l.Partition.Compare(p) })
	if !ok {
		return nil, false
	}
	return r.Logs[i], true
}

// Recover restores a log directory after a shutdown or crash. It replays the journals into the
// segments and syncs the result. Call it once at startup, before Begin and before any shard opens a
// log. It is idempotent, so a crash during recovery is safe. filesMax limits the open files of
// logs; 0 means no limit.
//
// It fails if a journal is corrupt, or if a log is too corrupt to replay its journal entries. The
// node must then not start, or it would lose acknowledged records. A corrupt metadata log is only
// left offline: the caller must not call Begin unless it can fetch that log again.
func Recover(t *task.Task, disk env.Disk, filesMax int) (*Recovered, error) {
	r := &recovery{
		disk: disk, files: segment.NewPool(disk, 0), task: t, found: &Recovered{},
		logs: order.NewMap[kafka.TopicPartition, *RecoveredLog](kafka.TopicPartition.Compare),
	}
	r.files.SetLimit((filesMax+1)/2, nil, nil)
	if err := r.run(); err != nil {
		return nil, fmt.Errorf("recover the log directory: %w", err)
	}
	return r.found, nil
}

// recovery is the state of a Recover call.
type recovery struct {
	disk  env.Disk
	files *segment.Pool
	task  *task.Task
	found *Recovered
	last  lastCommits
	// lastUsed is the segment of this task's last call of recovery.use.
	lastUsed *segment.Segment
	// stopped is set if the last run shut down cleanly: see checkUnmodified.
	stopped bool
	// served is set if a run of this node has served the directory.
	served bool
	// marker is the text of the clean shutdown marker.
	marker string
	// statePath names the file or directory with the last run's States, for error messages.
	statePath string
	// transactional is set if the directory may contain transactions.
	transactional bool
	// stale has the States that are no longer trusted; see saveStaleStates.
	stale map[kafka.TopicPartition]*logstate.State
	logs  *order.Map[kafka.TopicPartition, *RecoveredLog]
	// byName is the index of logsNamed, built at its first call.
	byName map[string][]*RecoveredLog
}

func (r *recovery) run() (err error) {
	began := r.now()
	past, err := journal.Find(r.task, r.disk)
	if err != nil {
		return err
	}
	defer past.Close()
	if past, err = r.chooseCopy(past); err != nil {
		return err
	}
	r.stopped, r.served, r.statePath = past.Stopped(), past.Served(), past.Name()
	if err := r.readCleanShutdown(past); err != nil {
		return err
	}
	if r.found.Journal, err = past.Survey(r.task, r.survey); err != nil {
		return err
	}
	served := r.served && r.logs.Len() > 0
	surveyed := r.now()
	if err := r.findLogs(); err != nil {
		return err
	}
	r.found.FromKafka = !served && len(r.found.kafka.recovery) > 0
	found := r.now()
	if err := r.resolveCommits(); err != nil {
		return err
	}
	if err := r.skipDeletedSegments(); err != nil {
		return err
	}
	if err := r.restoreDeferred(); err != nil {
		return err
	}
	second, err := past.Visit(r.task, r.apply)
	if err != nil {
		return err
	}
	if !slices.Equal(second.Shards, r.found.Journal.Shards) {
		return fmt.Errorf("%w: two reads returned different contents", journal.ErrCorrupt)
	}
	applied := r.now()
	for partition, l := range r.logs.Entries() {
		if l.Dir != "" {
			r.found.Logs = append(r.found.Logs, l)
		} else if l.known && !l.deleted {
			l.Err = &MissingError{"its directory is missing, but the journal has records for it"}
			r.found.Missing = append(r.found.Missing, partition)
			r.found.missing = append(r.found.missing, l)
		}
	}
	if err := r.checkUnmodified(); err != nil {
		return err
	}
	if err := r.finishAll(); err != nil {
		return err
	}
	r.found.Spent = Spent{
		Replay: surveyed.Since(began) + applied.Since(found),
		Logs:   found.Since(surveyed) + r.now().Since(applied),
	}
	return nil
}

// now yields and returns the time, because the clock does not advance within a turn.
func (r *recovery) now() kafka.Instant {
	r.task.Yield()
	return r.task.Now()
}

// findLogs reads Kafka's checkpoints and finds the partition directories.
func (r *recovery) findLogs() (err error) {
	checkpoints := &r.found.kafka
	if checkpoints.recovery, err = r.readOffsets(filename.RecoveryPoints); err != nil {
		return err
	}
	if checkpoints.starts, err = r.readOffsets(filename.LogStartOffsets); err != nil {
		return err
	}
	if checkpoints.cleaned, err = r.readOffsets(filename.CleanerOffsets); err != nil {
		return err
	}
	if err := r.readDirectories(); err != nil {
		return err
	}
	return r.finishSwaps()
}

// finishAll calls finish for every log that was found, several at a time.
func (r *recovery) finishAll() error {
	errs := make([]error, len(r.found.Logs))
	task.Each(r.task, "recover a log", len(errs), r.concurrentLogs(), func(t *task.Task, i int) {
		own := *r
		own.task, own.lastUsed = t, nil
		l := r.found.Logs[i]
		errs[i] = own.finish(l)
		l.live, l.listing = nil, nil
	})
	for _, err := range errs {
		if err != nil {
			return err
		}
	}
	return nil
}

// survey is the first pass over the journals. It finds each log's last State and final segments.
func (r *recovery) survey(e journal.Entry) error {
	if e.InDoubt {
		r.last.hold(e)
		return nil
	}
	if e = unhide(e); e.Kind == journal.Nothing {
		return nil
	}
	l, _ := r.logs.Get(e.Log)
	if l == nil {
		l = newRecoveredLog(e.Log)
		r.logs.Put(e.Log, l)
	}
	if e.Kind == journal.Delete {
		// The Delete entry applies if it names the log's current incarnation. It also applies if no State
		// has been seen so far: had the log been recreated, it would have a State. A reset changes the
		// incarnation, and the States since then may be gone with their journal files.
		l.deleted = l.deleted || !l.known || uint64(e.Base) == l.state.Incarnation ||
			l.inherited && uint64(e.Base) > l.state.Incarnation
		return nil
	}
	switch e.Kind {
	case journal.State:
		s, err := logstate.DecodeWithoutProducers(e.Data)
		if err != nil {
			return fmt.Errorf("%w: log %v: %w", journal.ErrCorrupt, e.Log, err)
		}
		if e.Sequence == 0 {
			l.inheritedIncarnation = s.Incarnation
		} else if s.Incarnation == l.inheritedIncarnation && s.Incarnation != l.state.Incarnation {
			// Shard 0 dropped this log at startup, and the journal of its successor was read first.
			return nil
		}
		if s.Incarnation != l.state.Incarnation {
			l.start = 0
		}
		*l.state, l.known, l.deleted, l.inherited = s, true, false, e.Sequence == 0
		l.stateSequence = e.Sequence
		if s.Truncated {
			l.newest = e.Sequence
		}
		l.start, l.bases = max(l.start, s.LocalStartOffset()), l.bases[:0]
		for _, known := range s.Segments {
			if len(l.bases) == 1 && known.Base <= l.start {
				l.bases = l.bases[:0] // the previous segment is entirely below the log start offset
			}
			l.bases = append(l.bases, known.Base)
		}
	case journal.Header, journal.UnsyncedHeader:
		_, size, err := headerOf(&e)
		if err != nil {
			return err
		}
		l.newest, l.bypassed, l.bypassedTo = e.Sequence, e.Sequence, int64(e.Position)+size
	case journal.Data:
		l.newest = e.Sequence
		if e.Position == 0 && len(e.Data) >= batch.HeaderSize {
			l.firstCRCs = append(l.firstCRCs, batch.Batch(e.Data).CRC())
		}
		if n := len(l.bases); n == 0 || l.bases[n-1] < e.Base {
			l.bases = append(l.bases, e.Base)
		}
	case journal.LogStart:
		l.newest = e.Sequence
		l.start = max(l.start, e.Base, offloadedEndOf(&e))
		first := kafka.Offset(e.Position)
		l.bases = slices.DeleteFunc(l.bases, func(b kafka.Offset) bool { return b < first })
		if len(l.bases) == 0 {
			l.bases = append(l.bases, first)
		}
	default:
		return fmt.Errorf("%w: log %v: entry %d has type %d, which this version does not support",
			journal.ErrCorrupt, e.Log, e.Sequence, e.Kind)
	}
	return nil
}

// apply is the second pass over the journals. It updates each log's live State, and writes to the
// log's files the entries that are not known to be synced there.
func (r *recovery) apply(e journal.Entry) error {
	if e = unhide(e); e.Kind == journal.Nothing || r.last.discards(&e) {
		return nil
	}
	l, _ := r.logs.Get(e.Log)
	if e.Kind == journal.State && e.Sequence == l.stateSequence && !l.deleted {
		// Even a log that stays offline keeps its producers.
		s, err := logstate.Decode(e.Data)
		if err != nil {
			return fmt.Errorf("%w: log %v: %w", journal.ErrCorrupt, e.Log, err)
		}
		l.state.Producers = s.Producers
	}
	if l.Dir == "" {
		l.skipEntry(&e)
		l.collectTail(&e)
	}
	if l.Dir == "" || l.deleted || l.Err != nil {
		return nil
	}
	pending := e.Sequence > l.state.SyncedSequence
	switch e.Kind {
	case journal.State:
		s, err := logstate.DecodeWithoutProducers(e.Data)
		if err != nil {
			return fmt.Errorf("%w: log %v: %w", journal.ErrCorrupt, e.Log, err)
		}
		if s.Incarnation == l.live.Incarnation {
			s.LogStartOffset = max(s.LogStartOffset, l.live.LogStartOffset)
			s.OffloadedEnd = max(s.OffloadedEnd, l.live.OffloadedEnd)
		}
		s.Swapping = nil // finishSwaps has completed the last swap
		s.Producers = l.state.Producers.Clone()
		*l.live = s
		if pending && s.Truncated && FlushPolicy(s.Policy) == Durable {
			l.Err = r.applyTruncate(l, s.End)
		}
	case journal.LogStart:
		l.live.LogStartOffset = max(l.live.LogStartOffset, e.Base)
		l.live.OffloadedEnd = max(l.live.OffloadedEnd, offloadedEndOf(&e))
	case journal.Data:
		b := batch.Batch(e.Data)
		if err := b.Check(); err != nil {
			return fmt.Errorf("%w: %s: %w", journal.ErrCorrupt, l.Dir, err)
		}
		l.applyBatch(e.Sequence, b)
		if pending && e.Base >= l.bases[0] {
			l.Err = r.applyData(l, b,
				logstate.Location{Base: e.Base, Position: int64(e.Position), Offset: b.BaseOffset()})
		}
		l.live.End = logstate.Location{Base: e.Base, Position: int64(e.Position) + int64(len(b)),
			Offset: b.NextOffset()}
	case journal.Header, journal.UnsyncedHeader:
		header, size, err := headerOf(&e)
		if err != nil {
			return err
		}
		l.applyBatch(e.Sequence, header)
		if pending && e.Base >= l.bases[0] {
			l.Err = r.applyHeader(l, header, logstate.Location{Base: e.Base, Position: int64(e.Position),
				Offset: header.BaseOffset()})
		}
		l.live.End = logstate.Location{Base: e.Base, Position: int64(e.Position) + size,
			Offset: header.NextOffset()}
	}
	if l.Err != nil && fileio.IsDiskError(l.Err) {
		return l.Err
	}
	return r.files.Trim(r.task)
}

// applyBatch updates the live State for a batch, unless a later State includes it.
func (r *RecoveredLog) applyBatch(sequence journal.Sequence, b batch.Batch) {
	if sequence > r.stateSequence {
		r.live.Apply(b, r.live.End.Offset)
	}
}

// open opens a log's segments as of its durable point.
func (r *recovery) open(l *RecoveredLog) (*segment.Chain, error) {
	if l.chain != nil {
		return l.chain, l.chain.Active().Open()
	}
	c := segment.NewChain(r.files, l.Dir)
	if l.state.Deferred {
		c.MarkUnsynced()
	}
	at := l.state.Durable
	for _, known := range l.state.Segments {
		if known.Base > at.Base || known.Base < l.bases[0] {
			continue // replay recreates it, or it was deleted
		}
		s := segment.New(r.files, l.Dir, known.Base)
		if known.Base == at.Base {
			at.Segment.Aborted = known.Aborted
			at.Segment.Snapshot = known.Snapshot
			known = at.Segment
			if l.bypassed > l.state.SyncedSequence {
				s.BypassedTo = l.bypassedTo
			}
		}
		s.Restore(known)
		c.Segments = append(c.Segments, s)
		if err := r.openSegment(l, s, at.Recount && known.Base == at.Base); err != nil {
			return nil, errors.Join(err, c.Close())
		}
		whole, err := s.Aborted.OpenRestored()
		if err != nil {
			return nil, errors.Join(err, c.Close())
		}
		l.shortIndex = l.shortIndex || !whole
	}
	if at.Base < l.bases[0] {
		// The segment with the durable point was deleted later.
		if err := r.openFirst(l, &c); err != nil {
			return nil, err
		}
	}
	if len(c.Segments) == 0 {
		return nil, fmt.Errorf("%w: %s: segment %d is not in the log's state",
			ErrCorrupt, l.Dir, at.Base)
	}
	l.chain = &c
	return l.chain, nil
}
