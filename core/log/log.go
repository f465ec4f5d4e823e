package log

import (
	"iter"
	"slices"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log/internal/batchfile"
	"odradek/core/log/internal/digest"
	"odradek/core/log/internal/index"
	"odradek/core/log/internal/leaderepoch"
	"odradek/core/log/internal/logstate"
	"odradek/core/log/internal/producer"
	"odradek/core/log/internal/segment"
	"odradek/core/task"
)

// otherMaintenance is what a task waits for in Log.maintenance.
const otherMaintenance = "the log's maintenance lock"

// Home holds the resources that a shard's logs in one log directory share.
type Home struct {
	Disk    env.Disk
	Loop    *task.Loop
	Clock   env.Clock
	Random  env.Random
	Journal *journal.Journal
	// OnWorker runs work on a worker thread, as env.World.OnWorker does.
	OnWorker func(t *task.Task, work func())
	// Recovered, if set, has begun the journal's run. It lets the journal forget deleted logs.
	Recovered *Recovered
	// OnFirstRecords, if set, is called whenever a log's end offset is about to rise above 0. It may
	// call HoldFlush, and must not block.
	OnFirstRecords func(*Log, kafka.TopicPartition)
	// OnTooFewFiles, if set, is called periodically while more logs are written continually than the
	// limit of LimitFiles. It must not block.
	OnTooFewFiles func(busyLogs, limit int)

	// files wraps Disk, and tracks and limits the open files.
	files       *segment.Pool
	writeBuffer segment.WriteBuffer
	writeBehind writeBehind
	writeback   segment.Writeback
	dirty       dirtyLogs
	busy        busyLogs
	trace       env.Trace
	// observer is nil in production.
	observer observer
	// flushQueue has the logs that flushAtTurnEnd was called for in this turn. spareQueue is the
	// previous list, kept for reuse.
	flushQueue, spareQueue []*Log
	// searching is held while a timestamp lookup searches a compressed batch.
	searching task.Lock
	// awaitsSpace is set while a task waits to retry the buffered writes on a full disk.
	awaitsSpace bool
	limits      limits
	// removingBytes is the result of RemovingBytes.
	removingBytes int64
	// newDirectories counts the directories created since the turn began or Pace last yielded.
	newDirectories int
	// verifyBuffer is reused by verifications. It is nil while in use.
	verifyBuffer []byte
	// readAheads counts the read-aheads in progress.
	readAheads int
	// watchedAt is when WatchSegments was last called.
	watchedAt kafka.Instant
	log       env.Log
	rebuilt   RebuiltFiles
}

// limits are step sizes and thresholds, which the simulator varies.
type limits struct {
	bufferedBytes, segmentsPerStep, producersPerStep             int
	cleanStepBytes, cleanWriteBytes, cleanedBytes, groupSegments int
	bypassedBytes, directoriesPerStep                            int
	unpackedProducers, recentAborts, cheapRollBytes              int
	trackedBytes, followerCachedBytes                            int
	chunkBytes, promptWrites                                     int
}

func limitsOf(w *env.World) limits {
	return limits{
		bufferedBytes:    w.Limit("gathered bytes", 256, segment.BufferBytesMax),
		chunkBytes:       w.Limit("bytes of a buffer chunk", 256, segment.ChunkBytesMax),
		segmentsPerStep:  w.Limit("segments per step", 1, segmentsPerStep),
		producersPerStep: w.Limit("producers per step", 1, producersPerStep),
		cleanStepBytes:   w.Limit("cleaned bytes per step", 1, cleanStepBytes),
		cleanWriteBytes:  w.Limit("cleaned bytes written at once", 1, cleanWriteBytes),
		cleanedBytes:     w.Limit("cleaned bytes behind the device", 1, segment.WritebackBytesMax),
		groupSegments:    w.Limit("segments cleaned together", 1, groupSegmentsMax),
		bypassedBytes:    w.Limit("bytes that bypass the journal", batch.HeaderSize, bypassedBytesMin),

		promptWrites:        w.Limit("prompt writes per second", 1, promptWritesMax),
		directoriesPerStep:  w.Limit("directories per step", 1, directoriesPerStep),
		trackedBytes:        w.Limit("bytes before a segment is tracked", 1, segment.TrackedBytesMin),
		followerCachedBytes: w.Limit("cached bytes of a follower", 2, followerCachedBytes),
		unpackedProducers:   w.Limit("unpacked producers in a State", 1, unpackedProducersMax),
		recentAborts:        w.Limit("aborts between checkpoints", 8, recentAbortsMax),
		cheapRollBytes:      w.Limit("bytes of a cheap roll", 32<<10, cheapRollBytes),
	}
}

// NewHome returns a Home for the logs on the world's disk that share a journal.
func NewHome(world *env.World, j *journal.Journal) *Home {
	h := &Home{
		Disk: world.Disk, Loop: world.Loop, Clock: world.Clock,
		Random: world.Random.Fork("segment jitter"), Journal: j, OnWorker: world.OnWorker,
		files: segment.NewPool(world.Disk,
			world.Limit("scanned bytes", batch.HeaderSize, batchfile.StepBytes)),
		limits: limitsOf(world), trace: world.Trace, log: world.Log,
		dirty: dirtyLogs{kept: world.Limit("dirty logs", 1, dirtyLogsKept),
			idleAfter: kafka.Milliseconds(int64(world.Limit("ms until a log is idle", 50, idleAfterMs)))},
		writeback: segment.NewWriteback(
			world.Limit("bytes of a writeback step", 4096, segment.WritebackBytesMax), world.Loop.Now()),
	}
	h.files.SpanBytes = int64(world.Limit("bytes of a span", 256, digest.SpanBytes))
	h.LimitBuffer(segment.BufferBytesMax)
	h.writeBehind = writeBehind{timer: h.Loop.NewTimer(h.onWriteTimer),
		delay: kafka.Milliseconds(int64(world.Limit("ms in the write buffer", 1, bufferedMsMax)))}
	h.observer, _ = world.Trace.(observer)
	h.Loop.AtTurnEnd(h.endTurn)
	h.Loop.AtTurnEnd(func() { h.newDirectories = 0 })
	return h
}

// sometimes records a coverage mark, if the world has a trace.
func (h *Home) sometimes(site string, hit bool) {
	if h.trace != nil {
		h.trace.Sometimes(site, hit)
	}
}

// Log is one partition's log. All of its methods are called on its shard.
type Log struct {
	home      *Home
	topic     string
	partition kafka.TopicPartition
	config    Config
	chain     segment.Chain
	writer    *journal.Writer
	// incarnation distinguishes successive logs of the same partition; see logstate.State.
	incarnation uint64
	// failed is the error that took the log offline, or nil.
	failed error

	// logStartOffset is the first readable offset. Invariant: logStartOffset <= logEndOffset. It may
	// be above flushedEndOffset.
	logStartOffset kafka.Offset
	// offloadedEnd is the offset below which records are only in remote storage; see tiered.go.
	offloadedEnd kafka.Offset
	// hasMarker is set once the file filename.Offloaded is known to exist and to have markedStart.
	hasMarker   bool
	markedStart kafka.Offset
	// replayed is the latest result of ProducerSnapshotAt that is within a segment, or nil.
	replayed *replayed
	// flushedStartOffset is the durable log start offset. Clients see this one, because a crash can
	// revert logStartOffset. pendingStarts are the uncommitted advances, in order. Invariant:
	// flushedStartOffset <= logStartOffset.
	flushedStartOffset kafka.Offset
	pendingStarts      []pendingStart
	// logEndOffset is the offset of the next record, and flushedEndOffset the first offset that is
	// not flushed. Invariant: flushedEndOffset <= logEndOffset.
	logEndOffset     kafka.Offset
	flushedEndOffset kafka.Offset
	hold             flushHold

	tail      index.Tail
	reads     index.RecentReads
	cold      coldRange
	epochs    leaderepoch.Cache
	producers producer.Table
	// hasEpochs is set once leader-epoch-checkpoint is known to match epochs, apart from the changes
	// that epochs.Dirty indicates.
	hasEpochs bool
	// lacksSpace tells Close that a retry would not help to write that file or a producer snapshot.
	lacksSpace bool

	// recentlyAborted are the aborted transactions that the .txnindex files may lack after a crash, in
	// the order of their markers. Each State includes them.
	recentlyAborted []AbortedTransaction

	// syncedSequence is the last journal entry whose effect is durable in the log's files. durable is
	// the end of the files at that time.
	syncedSequence journal.Sequence
	durable        logstate.DurablePoint
	bypass         bypass
	// maintenance serializes the operations that block while they change the log: checkpoints,
	// truncation, repair and closing. Appends and reads do not block, and do not need it.
	maintenance task.Lock
	// truncating forbids appends while a truncation is made durable.
	truncating bool
	// deferredStart is the highest offset that DeleteRecords was given during the truncation.
	deferredStart kafka.Offset
	closed        bool
	// snapshots are the producer snapshots that have not been written yet, one per roll. snapshotAt is
	// the offset of the newest written one. It starts at 0 for a new log, which needs no snapshot
	// there.
	snapshots  []pendingSnapshot
	snapshotAt kafka.Offset
	// obsolete are the segments that were deleted or replaced. Their files are removed once the
	// deletion or replacement is durable and file.delete.delay.ms has passed.
	obsolete  []obsoleteSegment
	sweeping  bool
	stateSize int
	// lastState is the State of a closed log.
	lastState *logstate.State
	// foundOffline is set if recovery found the log corrupt.
	foundOffline *Left
	// flushQueued is set while the log is in its home's flushQueue.
	flushQueued bool
	// listedDirty is set while the log is in its home's dirtyLogs.
	listedDirty bool
	appendedAt  kafka.Instant

	compaction compaction
	integrity  integrity
	move       moveState

	// admitsSegment is nil without LimitSegments.
	admitsSegment func(bytes int64) bool

	onChange  func()
	onFlushed []*flushSubscriber
	flushed   task.Signal
}

// Dir returns the log's directory. A deferred log creates it at its first append.
func (l *Log) Dir() string { return l.chain.Dir }

// Failed returns the error that took the log offline, or nil. It wraps ErrCorrupt, ErrClosed or, if
// the whole log directory has failed, env.ErrIO.
func (l *Log) Failed() error {
	if l.failed != nil {
		return l.failed
	}
	return l.home.Journal.Failed()
}

// LogStartOffset returns the first offset of the log, which may be in remote storage; see
// LocalStartOffset. Only StartAt and ContinueAt decrease it.
func (l *Log) LogStartOffset() kafka.Offset { return l.logStartOffset }

// FlushedStartOffset returns the durable log start offset, which is the one to report to clients.
// It is below LogStartOffset while a deletion is not yet committed.
func (l *Log) FlushedStartOffset() kafka.Offset { return l.flushedStartOffset }

// LogEndOffset returns the offset of the next record.
func (l *Log) LogEndOffset() kafka.Offset { return l.logEndOffset }

// FlushedEndOffset returns the first offset that is not flushed, as defined by the FlushPolicy.
// Only a truncation decreases it.
func (l *Log) FlushedEndOffset() kafka.Offset { return l.flushedEndOffset }

// SyncedEndOffset returns the first offset that is not synced in the log's own files. Under
// Background, a power loss may lose or tear the records from there on.
func (l *Log) SyncedEndOffset() kafka.Offset { return l.durable.Segment.Next }

// LastLeaderEpoch returns the latest leader epoch in the log, or NoLeaderEpoch.
func (l *Log) LastLeaderEpoch() kafka.LeaderEpoch { return l.epochs.Latest() }

// EpochAt returns the leader epoch of an offset, or NoLeaderEpoch if it is unknown.
func (l *Log) EpochAt(offset kafka.Offset) kafka.LeaderEpoch { return l.epochs.At(offset) }

// EndOffsetForEpoch returns the log's largest epoch that is not above the given one, and its end
// offset. It returns NoLeaderEpoch and NoOffset if the given epoch is above the log's latest.
// Source: KIP-101, KIP-279.
func (l *Log) EndOffsetForEpoch(epoch kafka.LeaderEpoch) (kafka.LeaderEpoch, kafka.Offset) {
	return l.epochs.EndOffsetFor(epoch, l.logEndOffset)
}

// SizeBytes returns the total size of the log's segments.
func (l *Log) SizeBytes() int64 {
	if l.failed != nil {
		return 0
	}
	return l.chain.SizeBytes()
}

// Producers returns the state of the log's idempotent and transactional producers.
func (l *Log) Producers() []ProducerSnapshot {
	list := make([]ProducerSnapshot, 0, l.producers.Len())
	return slices.AppendSeq(list, l.producers.Summaries)
}

// AllProducers returns the number of producers, and an iterator over their state at the time of the
// call. It does not copy that state, and the caller may wait while it iterates.
func (l *Log) AllProducers() (int, iter.Seq[ProducerSnapshot]) {
	frozen := l.producers.Clone()
	return frozen.Len(), frozen.Summaries
}

// ProducerBytes estimates the memory that the log needs for producers and their transactions. The
// function passed to OnChange is called after it grows.
func (l *Log) ProducerBytes() int64 {
	return l.producers.MemoryBytes() + abortedBytes*int64(len(l.recentlyAborted))
}

// SetConfig changes the configuration, except for the FlushPolicy.
func (l *Log) SetConfig(config Config) {
	config.FlushPolicy = l.config.FlushPolicy
	l.config = config
	l.notifyChange()
	if l.failed == nil {
		l.chain.Active().Jitter = l.randomJitter()
	}
}

// flushSubscriber is a callback of OnFlushed. fn is nil once it was stopped.
type flushSubscriber struct{ fn func() }

// OnFlushed registers fn as a callback until stop is called. fn runs whenever FlushedEndOffset or
// FlushedStartOffset advances, and when the log goes offline. Under the Durable flush policy it
// runs between tasks, and under Background at the end of the turn or in FlushWritten. fn must not
// block. It may stop any callback, including itself, with immediate effect.
func (l *Log) OnFlushed(fn func()) (stop func()) {
	one := &flushSubscriber{fn}
	l.onFlushed = append(l.onFlushed, one)
	return func() {
		one.fn = nil
		// Copy the list, because notifyFlushed may be iterating over it.
		l.onFlushed = slices.DeleteFunc(slices.Clone(l.onFlushed),
			func(other *flushSubscriber) bool { return other == one })
	}
}

// AwaitFlushed waits until all records below end are flushed or truncated. It returns the error of
// Failed, or task.ErrDeadline.
func (l *Log) AwaitFlushed(t *task.Task, end kafka.Offset, deadline kafka.Instant) error {
	for l.flushedEndOffset < min(end, l.logEndOffset) {
		if err := l.Failed(); err != nil {
			return err
		}
		if l.config.FlushPolicy == Durable && l.hold.count == 0 {
			if err := l.home.Journal.Await(t, l.home.Journal.Appended(), deadline); err != nil {
				return err
			}
			continue
		}
		if err := l.flushed.Wait(t, deadline, "the log to be flushed"); err != nil {
			return err
		}
	}
	return nil
}

// Flushed implements journal.Owner.
func (l *Log) Flushed(end kafka.Offset) {
	started := l.flushedStartOffset
	for len(l.pendingStarts) > 0 && l.pendingStarts[0].after <= l.home.Journal.Committed() {
		l.flushedStartOffset = l.pendingStarts[0].to
		l.pendingStarts = l.pendingStarts[1:]
	}
	// Cap end at the log end offset: a commit that was in flight during a truncation may report a
	// higher one.
	if !l.advanceFlushed(min(end, l.logEndOffset)) && l.flushedStartOffset > started {
		l.notifyFlushed()
	}
}

func (l *Log) advanceFlushed(end kafka.Offset) (moved bool) {
	l.sweepSoon()
	if end <= l.flushedEndOffset {
		return false
	}
	if l.hold.count > 0 {
		l.hold.end = max(l.hold.end, end)
		return false
	}
	l.flushedEndOffset = end
	l.flushed.Broadcast()
	l.notifyFlushed()
	return true
}

func (l *Log) notifyFlushed() {
	for _, one := range l.onFlushed {
		if one.fn != nil {
			one.fn()
		}
	}
}

// goOffline takes the log offline permanently. It does not change the files.
func (l *Log) goOffline(reason error) {
	if l.failed == nil {
		l.failed = reason
	}
	l.flushed.Broadcast()
	l.notifyFlushed()
}

// randomJitter returns how many milliseconds before segment.ms the active segment rolls.
func (l *Log) randomJitter() int64 {
	limit := min(l.config.SegmentJitterMs, l.config.SegmentMs)
	if limit <= 0 {
		return 0
	}
	return int64(l.home.Random.Uint64() % uint64(limit))
}

// state returns the log's current State. It shares memory with the log.
func (l *Log) state() logstate.State {
	active := l.chain.Active()
	s := logstate.State{
		Policy: uint8(l.config.FlushPolicy), Topic: l.topic, Incarnation: l.incarnation,
		SyncedSequence: l.syncedSequence, Durable: l.durable,
		LogStartOffset: l.logStartOffset, Epochs: l.epochs.Entries, Producers: l.producers,
		End:        logstate.Location{Base: active.Base, Position: active.Size, Offset: l.logEndOffset},
		FirstDirty: l.compaction.firstDirty, Swaps: l.compaction.swaps,
		Swapping: l.compaction.swapping, Aborted: l.recentlyAborted,
		Deferred: l.chain.Status != segment.DirDurable, OffloadedEnd: l.offloadedEnd,
		Segments: make([]segment.State, 0, len(l.chain.Segments)),
	}
	for i, one := range l.chain.Segments {
		known := one.State()
		known.Aborted.Exclude(s.Aborted, one.Base, l.chain.EndOf(i))
		s.Segments = append(s.Segments, known)
	}
	return s
}

// ProducerSnapshot is the state of one producer in a log.
type ProducerSnapshot = producer.Summary
