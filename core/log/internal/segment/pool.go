package segment

import (
	"math"
	"odradek/core/assert"
	"odradek/core/env"
	"odradek/core/journal"
	"odradek/core/kafka"
	"odradek/core/log/internal/digest"
	"odradek/core/task"
)

// A process may have a few thousand files open, and a broker a hundred thousand partitions. A pool
// therefore has a budget of descriptors, which all readers and writers of its logs share:
//
//	0            limit/2              limit         bound
//	| lent to responses |  cached      |  in transit  |
//	  (lend.go)                        ^              ^
//	    closer.go closes files above this             opening another one waits, in FIFO order
//
// The limit may be exceeded briefly, up to the bound. At the bound, a caller that cannot block gets
// env.ErrCold or journal.ErrCongested, and then waits in the log's ReadCold or AwaitReady. Only
// fetch responses hold files for long, and they may hold only half of the limit, so every waiting
// task eventually gets a descriptor. A file stays open at least until the task that uses it blocks.
// To keep the file open for longer, the task acquires the segment or pins the file.

// Pool is an env.Disk that tracks and limits its open files.
type Pool struct {
	env.Disk
	// limit is the number of files that stay open. 0 means no limit, in which case the segments list
	// is not maintained.
	limit int
	// segments lists the segments whose log file is open. others counts all other open files.
	segments []*Segment
	others   int
	// onlyCopies counts the segments that stay open because their file was unlinked.
	onlyCopies int
	// loop and journal are nil during recovery, which closes files itself.
	loop    *task.Loop
	journal *journal.Journal
	// queue has the tasks that wait for a descriptor at the bound. admitted is the segment that the
	// most recently woken task may open.
	queue    task.Signal
	admitted *Segment
	// syncers admits the tasks between BeginSync and EndSync.
	syncers task.Semaphore
	closer
	loans
	// scanBytes is the size of the reads of a scan.
	scanBytes int
	// SpanBytes is the length at which a segment starts a new digest.Span.
	SpanBytes int64
	scratch   []byte
	root      rootSync
}

// AtBoundError means that a read has to wait for a descriptor. It wraps env.ErrCold.
type AtBoundError struct{}

// Error implements error.
func (AtBoundError) Error() string { return "too many segments are open" }

// Unwrap returns env.ErrCold.
func (AtBoundError) Unwrap() error { return env.ErrCold }

// NewPool returns a pool without a limit. Scans of its segments read scanBytes at a time, or
// the default if that is 0.
func NewPool(disk env.Disk, scanBytes int) *Pool {
	p := &Pool{Disk: disk, scanBytes: scanBytes, SpanBytes: digest.SpanBytes}
	p.SetLimit(0, nil, nil)
	return p
}

// SetLimit sets the number of files that stay open. Call it before any file is opened. loop runs
// the task that closes excess files. If one of that task's syncs fails, it marks the journal j as
// failed. loop and j are nil during recovery.
func (p *Pool) SetLimit(limit int, loop *task.Loop, j *journal.Journal) {
	p.limit, p.loop, p.journal = limit, loop, j
	syncersMax := math.MaxInt
	if limit > 0 {
		syncersMax = max(limit/8, 2)
	}
	p.syncers.SetLimit(syncersMax)
}

// Limit returns the number of files that stay open, or 0 if there is no limit.
func (p *Pool) Limit() int { return p.limit }

func (p *Pool) count() int { return len(p.segments) + p.others + len(p.orphans) }

// OverLimit reports whether more files are open than the limit.
func (p *Pool) OverLimit() bool { return p.limit > 0 && p.count() > p.limit }

// UnderLimit reports whether another file can be opened within the limit.
func (p *Pool) UnderLimit() bool { return p.limit == 0 || p.count() < p.limit }

// atBound reports whether the pool is so far above its limit that opening a segment must wait. Two
// segments may always be open in addition to those lent to fetch responses, so that files which
// cannot be closed do not block the queue forever.
func (p *Pool) atBound() bool {
	return p.limit > 0 && p.count() >= p.limit+max(p.limit/4, 2) && len(p.segments) >= p.lent+2
}

// Open implements env.Disk for any file but a segment's log file.
func (p *Pool) Open(name string) (env.File, error) { return p.counted(p.Disk.Open(name)) }

// Create implements env.Disk for any file but a segment's log file.
func (p *Pool) Create(name string) (env.File, error) { return p.counted(p.Disk.Create(name)) }

func (p *Pool) counted(file env.File, err error) (env.File, error) {
	if err != nil || p.limit == 0 {
		return file, p.noteError(err)
	}
	p.others++
	p.wakeCloser()
	return &countedFile{File: file, files: p}, nil
}

// countedFile is a handle that is counted in Pool.others.
type countedFile struct {
	env.File
	files *Pool
}

// Close implements env.File.
func (c *countedFile) Close() error {
	c.files.others--
	return c.File.Close()
}

// add registers a segment's newly opened log file, or handles the error of opening it.
func (p *Pool) add(s *Segment, file env.File, err error) error {
	if err != nil {
		return p.noteError(err)
	}
	if s.File = file; p.limit > 0 {
		s.poolIndex = len(p.segments)
		p.segments = append(p.segments, s)
		p.wakeCloser()
	}
	return nil
}

// closeFile closes the log file if it is open.
func (s *Segment) closeFile() error {
	f, file := s.Pool, s.File
	if file == nil {
		return nil
	}
	if f.limit > 0 {
		assert.That(f.segments[s.poolIndex] == s, "an open segment's list index is correct")
		last := len(f.segments) - 1
		f.segments[s.poolIndex], f.segments[last].poolIndex = f.segments[last], s.poolIndex
		f.segments[last] = nil
		f.segments = f.segments[:last]
		f.endLoan(s)
		s.dropOnlyCopy()
	}
	s.File = nil
	return file.Close()
}

// MayOpen reports whether the segment is open, or may be opened without waiting.
func (s *Segment) MayOpen() bool {
	f := s.Pool
	return s.File != nil || f.limit == 0 || f.admitted == s || !f.queue.Waiting() && !f.atBound()
}

// MayAppend is like MayOpen for the active segment. An append must also wait in the queue if the
// segment is being synced in order to be closed, or was created by a roll while the pool was at its
// bound. Otherwise busy partitions would never release their descriptors.
func (s *Segment) MayAppend() bool {
	if s.draining || s.overBound {
		return s.Pool.admitted == s
	}
	return s.MayOpen()
}

// NoteRoll is called for the new segment after a roll. If the pool is now at its bound, the next
// append has to wait.
func (s *Segment) NoteRoll() { s.overBound = s.Pool.atBound() }

// Await waits in the queue for a descriptor, and then allows s to be opened.
func (p *Pool) Await(t *task.Task, s *Segment, deadline kafka.Instant) error {
	if p.journal.Failed() == nil {
		p.startCloser()
		defer p.startCloser() // wake the closer, which admits the next waiting task
		if err := p.queue.Wait(t, deadline, "a file descriptor"); err != nil {
			return err
		}
	}
	p.admitted, s.overBound = s, false
	return nil
}

// Pace yields if too many files are open, so that the task that closes them can run. Tasks that
// read one segment after another call it.
func (p *Pool) Pace(t *task.Task) {
	if p.closing && p.OverLimit() {
		t.Yield()
	}
}

// BeginSync limits how many tasks write and sync the small files of logs at once, because each
// needs descriptors. It blocks until the caller may start. Call EndSync afterwards.
func (p *Pool) BeginSync(t *task.Task) { p.syncers.Acquire(t, "other logs to be synced") }

// EndSync ends a BeginSync.
func (p *Pool) EndSync() { p.syncers.Release() }
