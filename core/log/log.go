package log

import (
	"slices"

	"odradek/core/batch"
	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log/internal/batchfile"
	"odradek/core/log/internal/index"
	"odradek/core/log/internal/leaderepoch"
	"odradek/core/log/internal/logstate"
	"odradek/core/log/internal/producer"
	"odradek/core/log/internal/segment"
	"odradek/core/log/internal/tasklock"
	"odradek/core/task"
)

// Home is where the logs of one shard live.
type Home struct {
	Disk    env.Disk
	Loop    *task.Loop
	Clock   env.Clock
	Random  env.Random
	Journal *journal.Journal
	// Beside is env.World's.
	Beside func(t *task.Task, work func())

	// files has Disk, with the files of segments that are open.
	files     *segment.Pool
	gathering segment.WriteBuffer
	writeback segment.Writeback
	dirty     dirtyLogs
	trace     env.Trace
	// moved are the logs that movesAtTurnEnd was called for in this turn;
	// movedBefore is the list of the turn before, to be used again.
	moved, movedBefore []*Log
	// searches is set while a compressed batch is searched; searched is notified afterwards.
	searches bool
	searched task.Signal
	// waitsForRoom is set while a task waits to end a turn again.
	waitsForRoom bool
	limits       limits
	// newDirectories counts the directories created since the turn began or Pace last yielded.
	newDirectories int
	// verifyBuffer is reused by verifications; nil while one has it.
	verifyBuffer []byte
	log          env.Log
	rebuilt      RebuiltFiles
}

// limits are how much is done at once.
type limits struct {
	gatheredBytes, segmentsPerStep, producersPerStep       int
	cleanStepBytes, cleanWriteBytes, cleanedBytes, grouped int
	bypassedBytes, directoriesPerStep                      int
}

func limitsOf(w *env.World) limits {
	return limits{
		gatheredBytes:    w.Limit("gathered bytes", segment.BufferedBatchMax, segment.BufferBytesMax),
		segmentsPerStep:  w.Limit("segments per step", 1, segmentsPerStep),
		producersPerStep: w.Limit("producers per step", 1, producersPerStep),
		cleanStepBytes:   w.Limit("cleaned bytes per step", 1, cleanStepBytes),
		cleanWriteBytes:  w.Limit("cleaned bytes written at once", 1, cleanWriteBytes),
		cleanedBytes:     w.Limit("cleaned bytes behind the device", 1, segment.WritebackBytesMax),
		grouped:          w.Limit("segments cleaned together", 1, groupSegmentsMax),
		bypassedBytes:    w.Limit("bytes that bypass the journal", batch.HeaderSize, bypassedBytesMin),

		directoriesPerStep: w.Limit("directories per step", 1, directoriesPerStep),
	}
}

// NewHome makes a home in a shard's world.
func NewHome(world *env.World, j *journal.Journal) *Home {
	h := &Home{
		Disk: world.Disk, Loop: world.Loop, Clock: world.Clock,
		Random: world.Random.Fork("segment jitter"), Journal: j, Beside: world.Beside,
		files: segment.NewPool(world.Disk,
			world.Limit("scanned bytes", batch.HeaderSize, batchfile.StepBytes)),
		limits: limitsOf(world), trace: world.Trace, log: world.Log,
		dirty: dirtyLogs{kept: world.Limit("dirty logs", 1, dirtyLogsKept),
			idleAfter: kafka.Milliseconds(int64(world.Limit("ms until a log is idle", 50, idleAfterMs)))},
		writeback: segment.NewWriteback(
			world.Limit("bytes of a writeback step", 4096, segment.WritebackBytesMax), world.Loop.Now()),
	}
	h.gathering = segment.NewWriteBuffer(h.limits.gatheredBytes,
		min(segment.BufferedBatchMax, h.limits.bypassedBytes))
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
	// incarnation is as in state.
	incarnation uint64
	// failed is why the log is offline, or nil.
	failed error

	// logStartOffset is the first offset that can be read; logEndOffset the one
	// the next record gets; flushedEndOffset the first one that is not flushed.
	// logStartOffset <= logEndOffset, flushedEndOffset <= logEndOffset.
	// logStartOffset may pass flushedEndOffset only up to what is appended.
	logStartOffset kafka.Offset
	// flushedStartOffset is where the log starts for good: what clients are told,
	// as a crash takes back what is not durable. Invariant: it is at or below
	// logStartOffset. movedStarts are the moves on their way, in order.
	flushedStartOffset kafka.Offset
	movedStarts        []movedStart
	logEndOffset       kafka.Offset
	flushedEndOffset   kafka.Offset

	tail      index.Tail
	reads     index.RecentReads
	cold      coldRange
	epochs    leaderepoch.Cache
	producers producer.Table
	// hasEpochs is set once leader-epoch-checkpoint is known to be as the epochs say, but for what has
	// changed since.
	hasEpochs bool

	// recentlyAborted are the aborted transactions that the .txnindex files may lack after a
	// crash, in the order of their end markers: a State names them.
	recentlyAborted []AbortedTransaction

	// syncedSequence and durable are as in state.
	syncedSequence journal.Sequence
	durable        logstate.DurablePoint
	bypass         bypass
	maintenance    tasklock.Lock
	// truncating forbids appends while a truncation is made durable.
	truncating bool
	closed     bool
	// snapshots wait to be written: one for each roll. snapshotAt is the offset of the newest that
	// there is; a new log needs none.
	snapshots  []pendingSnapshot
	snapshotAt kafka.Offset
	// doomed segments are no part of the log any more; their files go when the
	// move of the logStartOffset is durable and nobody should be reading them.
	doomed    []doomedSegment
	sweeping  bool
	stateSize int
	// lastState is the encoded state that the log was closed with.
	lastState []byte
	// foundOffline is not nil for a log that recovery has found to be damaged.
	foundOffline *Left
	// moves is set while the log is among its home's moved.
	moves bool
	// listedDirty is set while the log is in its home's dirtyLogs.
	listedDirty bool
	appendedAt  kafka.Instant

	compaction compaction
	integrity  integrity
	move       moveState

	onChange  func()
	onFlushed []*flushSubscriber
	flushed   task.Signal
}

// Dir is the log's directory. That of a deferred log exists from its first append.
func (l *Log) Dir() string { return l.chain.Dir }

// Failed is why the log is offline, or nil: it wraps ErrCorrupt, ErrClosed or,
// when the whole log directory has failed, env.ErrIO.
func (l *Log) Failed() error {
	if l.failed != nil {
		return l.failed
	}
	return l.home.Journal.Failed()
}

// LogStartOffset is the first offset that can be read. Only StartAt moves it down.
func (l *Log) LogStartOffset() kafka.Offset { return l.logStartOffset }

// FlushedStartOffset is where the log starts for good: at or below LogStartOffset
// while a move of that is on its way to the disk. It is what clients are told.
func (l *Log) FlushedStartOffset() kafka.Offset { return l.flushedStartOffset }

// LogEndOffset is the offset that the next record will get.
func (l *Log) LogEndOffset() kafka.Offset { return l.logEndOffset }

// FlushedEndOffset is the first offset that is not flushed: everything below it
// survives what the FlushPolicy says. It moves down only by Truncate.
func (l *Log) FlushedEndOffset() kafka.Offset { return l.flushedEndOffset }

// SyncedEndOffset is the first offset that is not synced in the log's own files. Under Background
// nothing else keeps what is above: a recovery after a power loss may find that it was torn.
func (l *Log) SyncedEndOffset() kafka.Offset { return l.durable.Segment.Next }

// LastLeaderEpoch is the newest leader epoch in the log, or NoLeaderEpoch.
func (l *Log) LastLeaderEpoch() kafka.LeaderEpoch { return l.epochs.Latest() }

// EpochAt is the leader epoch under which an offset was written, or
// NoLeaderEpoch where that is not known.
func (l *Log) EpochAt(offset kafka.Offset) kafka.LeaderEpoch { return l.epochs.At(offset) }

// EndOffsetForEpoch returns the largest epoch of the log that is not above the
// one asked for, and the offset it ends before; NoLeaderEpoch and NoOffset if
// the epoch is newer than the log's. Source: KIP-101, KIP-279.
func (l *Log) EndOffsetForEpoch(epoch kafka.LeaderEpoch) (kafka.LeaderEpoch, kafka.Offset) {
	return l.epochs.EndOffsetFor(epoch, l.logEndOffset)
}

// SizeBytes is the size of the log's segments.
func (l *Log) SizeBytes() int64 {
	if l.failed != nil {
		return 0
	}
	return l.chain.SizeBytes()
}

// Producers lists what the log knows of idempotent producers.
func (l *Log) Producers() []ProducerSnapshot { return l.producers.Snapshots() }

// SetConfig gives the log another configuration; the FlushPolicy stays as it
// was when the log was opened.
func (l *Log) SetConfig(config Config) {
	config.FlushPolicy = l.config.FlushPolicy
	l.config = config
	l.notifyChange()
	if l.failed == nil {
		l.chain.Active().Jitter = l.drawJitter()
	}
}

// flushSubscriber is a function that OnFlushed was given; nil once that was stopped.
type flushSubscriber struct{ fn func() }

// OnFlushed has a function called whenever flushedEndOffset or flushedStartOffset has moved up,
// until stop is called, and when the log went offline: then they never will again.
// Under Durable it is called between tasks; under Background at the end of the turn, or by
// FlushWritten. It must not wait. It may stop itself or others, who are not called any more.
func (l *Log) OnFlushed(fn func()) (stop func()) {
	one := &flushSubscriber{fn}
	l.onFlushed = append(l.onFlushed, one)
	return func() {
		one.fn = nil
		// The list may be in use: it is not changed but replaced.
		l.onFlushed = slices.DeleteFunc(slices.Clone(l.onFlushed),
			func(other *flushSubscriber) bool { return other == one })
	}
}

// AwaitFlushed waits until everything below end is flushed, but for what is cut off
// meanwhile. It returns the log's failure, or task.ErrDeadline.
func (l *Log) AwaitFlushed(t *task.Task, end kafka.Offset, deadline kafka.Instant) error {
	for l.flushedEndOffset < min(end, l.logEndOffset) {
		if err := l.Failed(); err != nil {
			return err
		}
		if l.config.FlushPolicy == Durable {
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
	for len(l.movedStarts) > 0 && l.movedStarts[0].after <= l.home.Journal.Committed() {
		l.flushedStartOffset = l.movedStarts[0].to
		l.movedStarts = l.movedStarts[1:]
	}
	// A commit that was under way when the log was cut may speak of more.
	if !l.moveFlushed(min(end, l.logEndOffset)) && l.flushedStartOffset > started {
		l.tellFlushed()
	}
}

func (l *Log) moveFlushed(end kafka.Offset) (moved bool) {
	l.sweepSoon()
	if end <= l.flushedEndOffset {
		return false
	}
	l.flushedEndOffset = end
	l.flushed.Broadcast()
	l.tellFlushed()
	return true
}

func (l *Log) tellFlushed() {
	for _, one := range l.onFlushed {
		if one.fn != nil {
			one.fn()
		}
	}
}

// goOffline stops the log for good, keeping its files as they are.
func (l *Log) goOffline(reason error) {
	if l.failed == nil {
		l.failed = reason
	}
	l.flushed.Broadcast()
	l.tellFlushed()
}

// drawJitter draws how much earlier than segment.ms the active segment rolls.
func (l *Log) drawJitter() int64 {
	limit := min(l.config.SegmentJitterMs, l.config.SegmentMs)
	if limit <= 0 {
		return 0
	}
	return int64(l.home.Random.Uint64() % uint64(limit))
}

// state is the log as it is now.
func (l *Log) state() logstate.State {
	active := l.chain.Active()
	s := logstate.State{
		Policy: uint8(l.config.FlushPolicy), Topic: l.topic, Incarnation: l.incarnation,
		SyncedSequence: l.syncedSequence, Durable: l.durable,
		LogStartOffset: l.logStartOffset, Epochs: l.epochs.Entries, Producers: l.producers,
		End:        logstate.Location{Base: active.Base, Position: active.Size, Offset: l.logEndOffset},
		FirstDirty: l.compaction.firstDirty, Swaps: l.compaction.swaps,
		Swapping: l.compaction.swapping, Aborted: l.recentlyAborted,
		Deferred: l.chain.Status != segment.DirDurable,
		Segments: make([]segment.State, 0, len(l.chain.Segments)),
	}
	for i, one := range l.chain.Segments {
		known := one.State()
		known.Aborted.Exclude(s.Aborted, one.Base, l.chain.EndOf(i))
		s.Segments = append(s.Segments, known)
	}
	return s
}

// journalState appends a State entry.
func (l *Log) journalState(s logstate.State) journal.Sequence {
	return l.journalEncoded(s.Encode(make([]byte, 0, l.stateSize)))
}

func (l *Log) journalEncoded(bytes []byte) journal.Sequence {
	l.stateSize = len(bytes) + len(bytes)/8
	l.allowBypass()
	return l.writer.Append(journal.State, 0, 0, bytes, l.logEndOffset)
}

// ProducerSnapshot is a log's state of one producer.
type ProducerSnapshot = producer.ProducerSnapshot
