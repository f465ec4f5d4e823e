package journal

import (
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"time"

	"odradek/core/assert"
	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/task"
)

// Errors returned by Ready.
var (
	// ErrCongested means that too much data is staged, or that the files are full. Wait with
	// AwaitReady.
	ErrCongested = errors.New("the journal is congested")
	// ErrTooLarge means that the entry exceeds the maximum size; see Options.FileBytes.
	ErrTooLarge = errors.New("the entry is too large for the journal")
)

// ErrNoSpace means that the disk is too full to create a shard's journal.
var ErrNoSpace = errors.New("not enough disk space for the journal of another shard")

// ErrCorrupt means that durable journal data is corrupt. Replay does not repair it.
var ErrCorrupt = errors.New("corrupt journal")

// Journal is a shard's write-ahead log. Its methods must be called on the shard's loop.
type Journal struct {
	disk    env.Disk
	options Options
	shard   uint32
	table   *crc32.Table

	// filling accepts new entries. full holds the frames that wait for the committer, oldest first.
	// idle frames are kept for reuse, because their buffers cannot be freed.
	filling *frame
	full    []*frame
	idle    []*frame
	frames  uint64
	// endFrame is the buffer for the empty frame that ends a file.
	endFrame *frame
	// stagedBytes is the padded size of the frames that are not yet committed.
	stagedBytes int64
	// bypassedBytes is the size of the bypassed batches in those frames.
	bypassedBytes int64
	stats         Stats

	// appended is the last staged sequence, and committed is the last durable one. Invariant:
	// committed <= appended.
	appended  Sequence
	committed Sequence
	failed    error
	// unsealed is set if the last commit has entries other than Nothing, and so needs a following
	// frame to prove that it completed.
	unsealed bool
	// sealDelay is the idle time after which the frame that follows an unsealed commit is written.
	sealDelay time.Duration

	current *journalFile
	// used files are full and still needed, oldest first. ready files are free.
	used  []*journalFile
	ready []*journalFile
	// large holds free files for States that do not fit in a regular file; see large.go.
	large          []*journalFile
	generation     uint64
	lastFileNumber int
	// noSpace is set if a full disk prevented creating a file. It is cleared when a file is released,
	// or after fileRetryInterval.
	noSpace bool
	// longStates counts the logs whose next State may need a large file, even those that have not
	// written yet. longestState is the largest space reserved for a State since that count was 0.
	longStates   int
	longestState int64
	// returnedBytes is the reserved space that deleted logs have returned since the last shrink.
	returnedBytes int64
	// rollNext is set if the next frame must go into a new file, even if it fits in the current one.
	rollNext bool
	// corruptUpTo is the newest generation with a corrupt file, or 0: see scrub.go.
	corruptUpTo uint64
	// hasBaseCopy is set once ScrubBase has written the copy of the base file. writesBase is set while
	// ScrubBase writes either file.
	hasBaseCopy, writesBase bool
	closed                  bool
	// queue holds the tickets of the tasks in AwaitReady, oldest first. granted is the size of the
	// entry that was just admitted from the queue, which Ready accepts ahead of the remaining waiters.
	queue   []uint64
	tickets uint64
	granted int64
	// rejectedBytes is the size of the largest entry that was rejected for lack of file space.
	// janitorLoop releases files until such an entry fits, and then resets the field to 0.
	rejectedBytes int64
	// releasing is set while the janitor task (janitorLoop) waits for a commit in order to release a
	// file.
	releasing bool

	writers         writers
	checkpointQueue []*Writer
	tombstones      tombstones
	// spreadBytes is the size of the commits that no checkpoint has matched yet; see spread.go.
	spreadBytes int64

	unique uint64

	onFailure []func(error)

	// work wakes the committer, and janitor wakes the janitor. changed wakes tasks that wait for a
	// commit, and files wakes tasks that wait for a file or for free space.
	work    task.Signal
	changed task.Signal
	janitor task.Signal
	files   task.Signal
	tasks   []task.Handle
}

// Options configures a journal. Zero values select the defaults.
type Options struct {
	// Run is the result of Begin. All shards use the same one.
	Run Run
	// FileBytes is the size of a journal file, a multiple of env.BlockSize. No
	// entry may be larger than half of it.
	FileBytes int64
	// FilesMax limits the number of a shard's files, unless its logs' States need more; see space.go.
	// At the limit, or on a full disk, appends are rejected until a file is released.
	FilesMax int
	// CommitBytes is the size of a staging buffer, and thus the maximum size of a commit, unless a
	// single entry is larger.
	CommitBytes int
	// StagedBytesMax limits the uncommitted bytes, including batches that bypass the journal.
	StagedBytesMax int64
	// SpreadLogs is the number of logs from which checkpoints are spread over several files.
	SpreadLogs int
}

const (
	// defaultFileBytes holds a few hundred commits under load. That makes releasing a file, which
	// syncs every log that wrote to it, a rare event.
	defaultFileBytes = 64 << 20
	// defaultFilesMax allows 512 MiB to be journaled before the segments must be synced.
	defaultFilesMax = 8
	// defaultCommitBytes is large enough to saturate the device.
	defaultCommitBytes = 4 << 20
	// defaultStagedBytesMax lets several commits queue up while one is being written.
	defaultStagedBytesMax = 64 << 20
	// filesMin is the minimum number of files after Open: the current one and the next.
	filesMin = 2
	// filesSpare is the number of surplus files to keep, so that a fluctuating load does not
	// constantly create and remove files.
	filesSpare = 2
)

func (o Options) withDefaults() Options {
	if o.FileBytes == 0 {
		o.FileBytes = defaultFileBytes
	}
	if o.FilesMax == 0 {
		o.FilesMax = defaultFilesMax
	}
	if o.SpreadLogs == 0 {
		o.SpreadLogs = DefaultSpreadLogs
	}
	if o.CommitBytes == 0 {
		o.CommitBytes = int(min(defaultCommitBytes, o.FileBytes/4))
	}
	if o.StagedBytesMax == 0 {
		o.StagedBytesMax = max(min(defaultStagedBytesMax, o.FileBytes), int64(2*o.CommitBytes))
	}
	return o
}

// check asserts that the options are valid. They come from the broker's code, not from users.
func (o Options) check() {
	assert.That(o.FileBytes%env.BlockSize == 0 && o.FileBytes >= 8*env.BlockSize,
		"a journal file is at least 8 whole blocks")
	assert.That(o.CommitBytes%env.BlockSize == 0 && o.CommitBytes > 0,
		"the staging buffer size is a multiple of BlockSize")
	assert.That(int64(o.CommitBytes) <= o.FileBytes/2, "a commit takes at most half a file")
	assert.That(o.FilesMax > filesMin, "FilesMax allows a current, a full and a releasing file")
}

// Open opens a shard's journal for the run started by Begin. It reuses the shard's existing files,
// creates more if needed, and starts the committer and the janitor.
func Open(
	t *task.Task, disk env.Disk, loop *task.Loop, shard int, options Options,
) (*Journal, error) {
	options = options.withDefaults()
	options.check()
	assert.That(options.Run.Number > 0, "Begin is called before a journal is opened")
	j := &Journal{
		disk: disk, options: options, shard: uint32(shard), table: castagnoli(),
		writers: writers{regularMax: options.FileBytes - 2*env.BlockSize},
	}
	err := j.openFiles(t)
	if isFull(err) {
		err = fmt.Errorf("%w: %w", ErrNoSpace, err)
	}
	if err != nil {
		return nil, fmt.Errorf("open the journal of shard %d: %w", shard, err)
	}
	for range 2 {
		j.idle = append(j.idle, &frame{bytes: disk.Buffer(options.CommitBytes)})
	}
	j.endFrame = &frame{bytes: disk.Buffer(env.BlockSize)}
	j.filling = j.takeFrame(0)
	j.tasks = append(j.tasks,
		loop.SpawnIn(task.Priority, fmt.Sprintf("journal %d: commit", shard), j.commitLoop),
		loop.Spawn(fmt.Sprintf("journal %d: files", shard), j.janitorLoop))
	return j, nil
}

// Append stages an entry that belongs to no Writer. The journal may release the entry's file
// without a checkpoint, so the caller must keep another copy of any data that it needs.
func (j *Journal) Append(e Entry) Sequence {
	if j.failed != nil {
		return never
	}
	return j.stage(&e)
}

// Ready returns nil if an entry with dataBytes of data may be staged now. Otherwise it returns
// ErrCongested, ErrTooLarge or the journal's failure. Tasks in AwaitReady have priority.
func (j *Journal) Ready(dataBytes int) error {
	size := sizeOf(dataBytes)
	if len(j.queue) > 0 && size > j.granted && j.failed == nil {
		return ErrCongested
	}
	return j.checkSpace(size)
}

// Fits reports whether an entry with dataBytes of data is within the maximum size. If it is not,
// Ready and AwaitReady never succeed for it.
func (j *Journal) Fits(dataBytes int) bool { return sizeOf(dataBytes) <= j.options.FileBytes/2 }

// sizeOf returns the size of a frame that holds a single entry with dataBytes of data.
func sizeOf(dataBytes int) int64 {
	return int64(padded(frameHeaderSize + entryHeaderSize + dataBytes))
}

// checkSpace is like Ready, but ignores the queue. size is the result of sizeOf.
func (j *Journal) checkSpace(size int64) error {
	if j.failed != nil {
		return j.failed
	}
	if size > j.options.FileBytes/2 {
		return ErrTooLarge
	}
	// An entry that exceeds the limit by itself is staged alone.
	if held := j.stagedBytes + j.bypassedBytes; held > 0 && held+size > j.options.StagedBytesMax {
		return ErrCongested
	}
	if j.freeBytes(size) < j.stagedBytes+size+j.reserve() {
		j.rejectedBytes = max(j.rejectedBytes, size)
		j.janitor.Broadcast()
		return ErrCongested
	}
	return nil
}

// AwaitReady waits until Ready returns something other than ErrCongested, or returns
// task.ErrDeadline. Waiters are admitted in FIFO order, so that small entries cannot starve a large
// one. The caller must stage the entry before it blocks again.
func (j *Journal) AwaitReady(t *task.Task, dataBytes int, deadline kafka.Instant) error {
	if err := j.Ready(dataBytes); !errors.Is(err, ErrCongested) {
		return err
	}
	j.tickets++
	ticket := j.tickets
	j.queue = append(j.queue, ticket)
	defer j.leaveQueue(ticket)
	for {
		if err := j.files.Wait(t, deadline, "free space in the journal"); err != nil {
			return err
		}
		if j.queue[0] != ticket && j.failed == nil {
			continue
		}
		if err := j.checkSpace(sizeOf(dataBytes)); !errors.Is(err, ErrCongested) {
			j.granted = sizeOf(dataBytes)
			return err
		}
	}
}

// leaveQueue removes a ticket and wakes the remaining waiters.
func (j *Journal) leaveQueue(ticket uint64) {
	j.queue = slices.DeleteFunc(j.queue, func(t uint64) bool { return t == ticket })
	j.files.Broadcast()
}

// Run returns the run that the journal was opened in.
func (j *Journal) Run() Run { return j.options.Run }

// Unique returns a number that is unique across all shards and runs of the log directory: 24 bits
// of run number, 10 of shard and 30 of a counter. It avoids random numbers, which a simulated node
// may repeat after a restart.
func (j *Journal) Unique() uint64 {
	j.unique++
	assert.That(j.unique < 1<<30 && j.shard < 1<<10, "unique numbers are not exhausted")
	return j.options.Run.Number<<40 | uint64(j.shard)<<30 | j.unique
}

// Appended returns the last staged sequence.
func (j *Journal) Appended() Sequence { return j.appended }

// Committed returns the last durable sequence.
func (j *Journal) Committed() Sequence { return j.committed }

// Await waits until sequence is durable. It returns the journal's failure, or task.ErrDeadline.
func (j *Journal) Await(t *task.Task, sequence Sequence, deadline kafka.Instant) error {
	for j.committed < sequence {
		if j.failed != nil {
			return j.failed
		}
		if err := j.changed.Wait(t, deadline, "a journal commit"); err != nil {
			return err
		}
	}
	return nil
}

// OnFailure registers a function to be called once when the journal fails.
func (j *Journal) OnFailure(fn func(error)) { j.onFailure = append(j.onFailure, fn) }

// Failed returns the error that permanently stopped the journal, or nil. It wraps env.ErrIO.
func (j *Journal) Failed() error { return j.failed }

// Fail stops the journal permanently, so that nothing more is committed or acknowledged. A log
// calls it when a segment sync fails: the dirty pages may be lost, and a retry would succeed
// without writing them. Only the first reason is kept.
func (j *Journal) Fail(reason error) {
	if j.failed != nil {
		return
	}
	if !errors.Is(reason, env.ErrIO) {
		reason = fmt.Errorf("%w: %w", env.ErrIO, reason)
	}
	j.failed = reason
	j.changed.Broadcast()
	j.files.Broadcast()
	j.work.Broadcast()
	j.janitor.Broadcast()
	for _, fn := range j.onFailure {
		fn(reason)
	}
}

// Close waits until all staged entries are durable and sealed, then stops the journal's tasks.
// Close the logs first.
func (j *Journal) Close(t *task.Task) error {
	for j.closed = true; j.writesBase && j.failed == nil; {
		_ = j.files.Wait(t, kafka.Never, "the repair of the journal's base") // cannot time out
	}
	err := j.Await(t, j.appended, kafka.Never)
	if err == nil && j.unsealed {
		err = j.Await(t, j.stage(&Entry{Kind: Nothing}), kafka.Never)
	}
	for _, handle := range j.tasks {
		handle.Cancel()
	}
	j.closeFiles()
	return err
}

// stage adds an entry to the filling frame, starting a new frame if it does not fit.
func (j *Journal) stage(e *Entry) Sequence {
	j.granted = 0
	size := e.DataBytes()
	if len(e.Pieces) > 0 && sizeOf(size) > int64(j.options.CommitBytes) {
		j.stageStreamed(e)
		j.appended++
		return j.appended
	}
	if !j.filling.fits(size) {
		if j.filling.entries > 0 {
			j.full = append(j.full, j.filling)
		} else {
			j.idle = append(j.idle, j.filling)
		}
		j.filling = j.takeFrame(size)
	}
	before := padded(j.filling.used)
	if j.filling.entries == 0 {
		before = 0
		j.work.Notify()
	}
	j.filling.add(e, j.table)
	j.stagedBytes += int64(padded(j.filling.used) - before)
	j.appended++
	return j.appended
}

// takeFrame returns an idle or new frame with space for dataBytes of data. An idle frame may have a
// very large buffer, left from a State that was too large for a regular file. The frame's limit is
// then lowered so that the frame fits in a regular file, unless dataBytes itself needs more.
func (j *Journal) takeFrame(dataBytes int) *frame {
	need := padded(frameHeaderSize + entryHeaderSize + dataBytes)
	j.frames++
	at := len(j.idle) - 1
	for at >= 0 && len(j.idle[at].bytes) < need {
		at--
	}
	var f *frame
	if at >= 0 {
		f = j.idle[at]
		j.idle = slices.Delete(j.idle, at, at+1)
	} else {
		f = &frame{bytes: j.disk.Buffer(max(need, j.options.CommitBytes))}
	}
	f.begin(j.frames, j.appended+1, max(need, min(len(f.bytes), int(j.writers.regularMax))))
	return f
}
