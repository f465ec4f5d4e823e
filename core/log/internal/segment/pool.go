package segment

import (
	"odradek/core/assert"
	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/task"
)

// A process may have a few thousand files open, and a broker a hundred thousand partitions. So each
// home has a budget of descriptors, which all readers and writers of its logs share:
//
//	0            most/2               most          bound
//	| lent to responses |  cached      |  in transit  |
//	  (lend.go)                        ^              ^
//	    close_files.go closes files above this        opening another one waits, in FIFO order
//
// A caller that cannot block gets env.ErrCold or journal.ErrCongested at the bound, and then calls
// ReadCold or AwaitReady. Only responses hold files for long, so the queue always advances. A file
// stays open until its user blocks, and longer if that user acquires the segment or pins the file.

// Pool is a home's disk, with the accounts of the files that are open on it.
type Pool struct {
	env.Disk
	// most is the number of files that stay open. 0 means no limit, and no segments are listed.
	most int
	// segments are those whose log file is open. others counts the remaining handles.
	segments []*Segment
	others   int
	// onlyCopies counts the segments that stay open because their file has no name.
	onlyCopies int
	// loop and journal are nil during recovery, which closes files itself.
	loop    *task.Loop
	journal *journal.Journal
	// queue has the tasks that wait at the bound. admitted is the segment of the last one to leave.
	queue    task.Signal
	admitted *Segment
	// syncers counts the tasks that write and sync a log's small files; syncerDone wakes the next.
	syncers    int
	syncerDone task.Signal
	closer
	loans
	// scanBytes is how much of a segment is read at a time by those who read all of it.
	scanBytes int
	scratch   []byte
	root      rootSync
}

// AtBoundError is env.ErrCold for a read that has to wait for a descriptor.
type AtBoundError struct{}

// Error implements error.
func (AtBoundError) Error() string { return "too many segments are open" }

// Unwrap returns env.ErrCold.
func (AtBoundError) Unwrap() error { return env.ErrCold }

// NewPool returns a pool without a limit. Scans of its segments read scanBytes at a time, or
// the default if that is 0.
func NewPool(disk env.Disk, scanBytes int) *Pool {
	return &Pool{Disk: disk, scanBytes: scanBytes}
}

// SetLimit sets the number of files that stay open, before any is opened. loop runs the task that
// closes the others, and a failed sync fails j. Both are nil during recovery.
func (f *Pool) SetLimit(most int, loop *task.Loop, j *journal.Journal) {
	f.most, f.loop, f.journal = most, loop, j
}

// Limit returns the number of files that stay open, or 0 if there is no limit.
func (f *Pool) Limit() int { return f.most }

func (f *Pool) count() int { return len(f.segments) + f.others + len(f.orphans) }

// OverLimit reports whether more files are open than the limit.
func (f *Pool) OverLimit() bool { return f.most > 0 && f.count() > f.most }

// UnderLimit reports whether another file can be opened within the limit.
func (f *Pool) UnderLimit() bool { return f.most == 0 || f.count() < f.most }

// atBound reports whether opening a segment must wait. Two segments beyond the lent ones are always
// allowed, so that files which cannot be closed do not stop the queue.
func (f *Pool) atBound() bool {
	return f.most > 0 && f.count() >= f.most+max(f.most/4, 2) && len(f.segments) >= f.lent+2
}

// Open implements env.Disk for any file but a segment's log file.
func (f *Pool) Open(name string) (env.File, error) { return f.counted(f.Disk.Open(name)) }

// Create implements env.Disk for any file but a segment's log file.
func (f *Pool) Create(name string) (env.File, error) { return f.counted(f.Disk.Create(name)) }

func (f *Pool) counted(file env.File, err error) (env.File, error) {
	if err != nil || f.most == 0 {
		return file, f.noteError(err)
	}
	f.others++
	f.wakeCloser()
	return &countedFile{File: file, files: f}, nil
}

// countedFile is a handle that counts in openFiles.others.
type countedFile struct {
	env.File
	files *Pool
}

// Close implements env.File.
func (c *countedFile) Close() error {
	c.files.others--
	return c.File.Close()
}

// add gives a segment the result of opening its log file.
func (f *Pool) add(s *Segment, file env.File, err error) error {
	if err != nil {
		return f.noteError(err)
	}
	if s.File = file; f.most > 0 {
		s.place = len(f.segments)
		f.segments = append(f.segments, s)
		f.wakeCloser()
	}
	return nil
}

// closeFile closes the log file if it is open.
func (s *Segment) closeFile() error {
	f, file := s.Pool, s.File
	if file == nil {
		return nil
	}
	if f.most > 0 {
		assert.That(f.segments[s.place] == s, "an open segment's list index is correct")
		last := len(f.segments) - 1
		f.segments[s.place], f.segments[last].place = f.segments[last], s.place
		f.segments[last] = nil
		f.segments = f.segments[:last]
		f.endLoan(s)
		s.forgetOnlyCopy()
	}
	s.File = nil
	return file.Close()
}

// MayOpen reports whether the segment is open, or may be opened without waiting.
func (s *Segment) MayOpen() bool {
	f := s.Pool
	return s.File != nil || f.most == 0 || f.admitted == s || !f.queue.Waiting() && !f.atBound()
}

// MayAppend is MayOpen for the active segment. Appends also wait while it is drained, or busy
// partitions would never release their descriptors, and after a roll at the bound.
func (s *Segment) MayAppend() bool {
	if s.draining || s.overBound {
		return s.Pool.admitted == s
	}
	return s.MayOpen()
}

// NoteRoll makes the next append to a new segment wait if creating it has reached the bound.
func (s *Segment) NoteRoll() { s.overBound = s.Pool.atBound() }

// Await waits in the queue, and then admits a segment.
func (f *Pool) Await(t *task.Task, s *Segment, deadline kafka.Instant) error {
	if f.journal.Failed() == nil {
		f.startCloser()
		defer f.startCloser() // it admits the next task
		if err := f.queue.Wait(t, deadline, "a file descriptor"); err != nil {
			return err
		}
	}
	f.admitted, s.overBound = s, false
	return nil
}

// Pace lets the closer run. Tasks that read one segment after the other call it.
func (f *Pool) Pace(t *task.Task) {
	if f.closing && f.OverLimit() {
		t.Yield()
	}
}

// BeginSync limits the tasks that write and sync a log's small files. endSync must follow.
func (f *Pool) BeginSync(t *task.Task) {
	for f.most > 0 && f.syncers >= max(f.most/8, 2) {
		_ = f.syncerDone.Wait(t, kafka.Never, "other logs to be synced") // no deadline
	}
	f.syncers++
}

// EndSync ends a BeginSync.
func (f *Pool) EndSync() {
	f.syncers--
	f.syncerDone.Broadcast()
}
