package log

import (
	"errors"
	"time"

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

// openFiles is a home's disk, with the accounts of the files that are open on it.
type openFiles struct {
	env.Disk
	// most is the number of files that stay open. 0 means no limit, and no segments are listed.
	most int
	// segments are those whose log file is open. others counts the remaining handles.
	segments []*segment
	others   int
	// onlyCopies counts the segments that stay open because their file has no name.
	onlyCopies int
	// loop and journal are nil during recovery, which closes files itself.
	loop    *task.Loop
	journal *journal.Journal
	// queue has the tasks that wait at the bound. admitted is the segment of the last one to leave.
	queue    task.Signal
	admitted *segment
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

// atBoundError is env.ErrCold for a read that has to wait for a descriptor.
type atBoundError struct{}

// Error implements error.
func (atBoundError) Error() string { return "too many segments are open" }

// Unwrap returns env.ErrCold.
func (atBoundError) Unwrap() error { return env.ErrCold }

// LimitFiles sets how many files the home keeps open. It may briefly have a quarter more, and the
// files of running checkpoints and of a compaction. Call it before there are logs.
func (h *Home) LimitFiles(most int) {
	f := h.files
	if f.most, f.loop, f.journal = most, h.Loop, h.Journal; most > 0 {
		h.dirty.kept = min(h.dirty.kept, most)
		h.limits.grouped = min(h.limits.grouped, max(most/16, 2)) // a swap opens 4 files for each
	}
}

func (f *openFiles) count() int { return len(f.segments) + f.others + len(f.orphans) }

func (f *openFiles) tooMany() bool { return f.most > 0 && f.count() > f.most }

func (f *openFiles) hasRoom() bool { return f.most == 0 || f.count() < f.most }

// atBound reports whether opening a segment must wait. Two segments beyond the lent ones are always
// allowed, so that files which cannot be closed do not stop the queue.
func (f *openFiles) atBound() bool {
	return f.most > 0 && f.count() >= f.most+max(f.most/4, 2) && len(f.segments) >= f.lent+2
}

// Open implements env.Disk for any file but a segment's log file.
func (f *openFiles) Open(name string) (env.File, error) { return f.counted(f.Disk.Open(name)) }

// Create implements env.Disk for any file but a segment's log file.
func (f *openFiles) Create(name string) (env.File, error) { return f.counted(f.Disk.Create(name)) }

func (f *openFiles) counted(file env.File, err error) (env.File, error) {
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
	files *openFiles
}

// Close implements env.File.
func (c *countedFile) Close() error {
	c.files.others--
	return c.File.Close()
}

// add gives a segment the result of opening its log file.
func (f *openFiles) add(s *segment, file env.File, err error) error {
	if err != nil {
		return f.noteError(err)
	}
	if s.file = file; f.most > 0 {
		s.place = len(f.segments)
		f.segments = append(f.segments, s)
		f.wakeCloser()
	}
	return nil
}

// closeFile closes the log file if it is open.
func (s *segment) closeFile() error {
	f, file := s.disk, s.file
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
	s.file = nil
	return file.Close()
}

// mayOpen reports whether a segment is open, or may be opened without waiting. The metadata log
// never waits: the node's membership depends on it.
func (l *Log) mayOpen(s *segment) bool {
	f := s.disk
	return s.file != nil || f.most == 0 || f.admitted == s || l.topic == kafka.MetadataTopic ||
		!f.queue.Waiting() && !f.atBound()
}

// mayAppend is mayOpen for the active segment. Appends also wait while it is synced in order to be
// closed, or busy partitions would never give up their descriptors, and after a roll at the bound.
func (l *Log) mayAppend() bool {
	if l.failed != nil {
		return true // it may have no segments, and the append reports the failure
	}
	s := l.chain.active()
	if s.draining || s.overBound {
		return s.disk.admitted == s || l.topic == kafka.MetadataTopic
	}
	return l.mayOpen(s)
}

// awaitFile waits until a segment, which may be nil, may be opened. The caller must hold no other
// file, apart from lent ones.
func (l *Log) awaitFile(t *task.Task, s *segment) {
	if s != nil && !l.mayOpen(s) {
		_ = s.disk.await(t, s, kafka.Never) // cannot fail without a deadline
	}
}

// await waits in the queue, and then admits a segment.
func (f *openFiles) await(t *task.Task, s *segment, deadline kafka.Instant) error {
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

// pace lets the closer run. Tasks that read one segment after the other call it.
func (f *openFiles) pace(t *task.Task) {
	if f.closing && f.tooMany() {
		t.Yield()
	}
}

// beginSync limits the tasks that write and sync a log's small files. endSync must follow.
func (f *openFiles) beginSync(t *task.Task) {
	for f.most > 0 && f.syncers >= max(f.most/8, 2) {
		_ = f.syncerDone.Wait(t, kafka.Never, "other logs to be synced") // no deadline
	}
	f.syncers++
}

func (f *openFiles) endSync() {
	f.syncers--
	f.syncerDone.Broadcast()
}

// descriptorRetryInterval is the pause after a call that failed with env.ErrNoDescriptors.
const descriptorRetryInterval = 20 * time.Millisecond

// isTransient reports whether a file could not be opened for a reason that says nothing about it.
func isTransient(err error) bool {
	return (errors.Is(err, env.ErrNoDescriptors) || errors.Is(err, env.ErrHung)) &&
		!errors.Is(err, env.ErrIO)
}

// retry repeats a step that must not be given up until it can open its files.
func retry(t *task.Task, step func() error) error {
	for {
		if err := step(); !isTransient(err) {
			return err
		}
		t.Sleep(descriptorRetryInterval)
	}
}

// awaitList is List for a task that waits for a descriptor.
func awaitList(t *task.Task, disk env.Disk, dir string) (entries []env.Entry, err error) {
	err = retry(t, func() (err error) {
		entries, err = disk.List(dir)
		return err
	})
	return entries, err
}
