package segment

import (
	"errors"
	"slices"
	"time"

	"odradek/core/env"
	"odradek/core/log/internal/index"
	"odradek/core/task"
)

// While a home has too many files open, a task closes the least recently used, as in a clock cache:
//
//	segments | a | b | c | d | ... |       the hand closes a segment that was not used since
//	               ^ hand                  it last passed
//
// The kernel may forget a writeback error once a file is closed, so a segment with unsynced data is
// drained: synced, and then closed. That needs no descriptor, disk space or journal entry.

const (
	// drainsMax is the number of segments that are drained concurrently.
	drainsMax = 32
	// closeRetryInterval is how soon the closer checks again for files that were unpinned.
	closeRetryInterval = 10 * time.Millisecond
)

// closer is the state of the task that closes files.
type closer struct {
	closing bool
	changed task.Signal
	hand    int
	drains  int
	// shed is the number of files to close regardless of the limit, because the process has no
	// descriptors left.
	shed int
	// walks counts the tasks that hold a list of segments, which they will read even if replaced.
	walks int
}

// BeginWalk keeps replaced segments open until EndWalk, for a task that holds a list of segments.
func (f *Pool) BeginWalk() { f.walks++ }

// EndWalk ends a BeginWalk.
func (f *Pool) EndWalk() { f.walks-- }

// noteError returns err. If the process is out of descriptors, it gives up half of the files.
func (f *Pool) noteError(err error) error {
	if f.most > 0 && f.loop != nil && errors.Is(err, env.ErrNoDescriptors) {
		f.shed = (len(f.segments) + 1) / 2
		f.suspendLoans()
		f.startCloser()
	}
	return err
}

// wakeCloser is called when a file was opened or may have become idle.
func (f *Pool) wakeCloser() {
	if f.loop != nil && (f.closing || f.OverLimit()) {
		f.startCloser()
	}
}

func (f *Pool) startCloser() {
	if f.changed.Notify(); !f.closing {
		f.closing = true
		f.loop.Spawn("close idle files", f.runCloser)
	}
}

func (f *Pool) excess() int { return max(f.count()-f.most, f.shed) }

// runCloser closes files and admits waiting tasks, until there is nothing left to wait for.
func (f *Pool) runCloser(t *task.Task) {
	defer func() {
		f.closing, f.shed = false, 0
		f.queue.Broadcast()
	}()
	for f.journal.Failed() == nil {
		f.dropOrphans()
		f.closeIdle()
		f.startDrains()
		if f.queue.Waiting() && !f.atBound() {
			f.queue.Notify()
		} else if !f.queue.Waiting() && f.drains == 0 {
			return
		}
		// Unpinning is not signalled, so reaching the deadline is normal.
		_ = f.changed.Wait(t, t.Now().Plus(closeRetryInterval), "files to become idle")
	}
}

// next returns the segment at the hand.
func (f *Pool) next() *Segment {
	if f.hand >= len(f.segments) {
		f.hand = 0
	}
	return f.segments[f.hand]
}

// closeIdle closes synced files. The hand passes each at most twice.
func (f *Pool) closeIdle() {
	for looks := 2 * len(f.segments); looks > 0 && f.excess() > 0 && len(f.segments) > 0; looks-- {
		if s := f.next(); s.used || !s.CloseIfIdle() {
			s.used = false
			f.hand++
		} else {
			f.shed = max(f.shed-1, 0)
		}
	}
}

// startDrains drains some more segments than are in excess, so that their syncs overlap.
func (f *Pool) startDrains() {
	if f.excess() <= f.drains {
		return
	}
	wanted := min(f.excess()+f.most/8, drainsMax)
	for looks := len(f.segments); looks > 0 && f.drains < wanted; looks-- {
		s := f.next()
		if f.hand++; !s.mayDrain() {
			continue
		}
		s.draining = true
		f.drains++
		f.loop.Spawn("sync a segment to close it", func(t *task.Task) {
			err := s.Drain(t)
			s.draining = false
			f.drains--
			if errors.Is(err, env.ErrIO) {
				f.journal.Fail(err)
			} else if err != nil {
				t.Sleep(SpaceRetryInterval) // a full disk has no room for buffered appends
			} else if s.File == nil {
				f.shed = max(f.shed-1, 0)
			}
			f.changed.Notify()
		})
	}
}

func (s *Segment) indexes() [3]*index.Index {
	return [...]*index.Index{&s.Offsets.Index, &s.Times.Index, &s.Aborted.Index}
}

// isUnsynced reports whether an open file of the segment has data that is not durable.
func (s *Segment) isUnsynced() bool {
	return s.synced < s.Size || s.Offsets.IsUnsynced() || s.Times.IsUnsynced() ||
		s.Aborted.IsUnsynced()
}

// isIdle reports whether the log file is open, and neither a task nor a connection needs it.
func (s *Segment) isIdle() bool {
	return s.File != nil && s.readers == 0 && !s.syncing.Held && !s.IsPinned(0)
}

// mayDrain excludes the output of a compaction, whose size includes unwritten batches.
func (s *Segment) mayDrain() bool {
	return !s.draining && !s.kept && !s.Compacting && s.syncFailed == nil && s.isUnsynced() &&
		s.isIdle()
}

// CloseIfIdle closes the files if they are synced and idle, and reports whether it did.
func (s *Segment) CloseIfIdle() bool {
	if s.Obsolete && s.Pool.walks == 0 && s.isIdle() {
		_ = s.Retire() // its contents no longer matter
		return true
	}
	if s.kept || s.BufferedBytes > 0 || s.isUnsynced() || !s.isIdle() || s.holdsOnlyCopy() {
		return false
	}
	s.written = s.Size
	for _, x := range s.indexes() {
		x.DropCache()
		_ = x.CloseIfIdle() // it is durable
	}
	_ = s.closeFile() // the same
	return true
}

// Drain syncs and closes the files, unless the segment is in use. It holds the lock of syncs
// throughout, which keeps checkpoints and truncation out.
func (s *Segment) Drain(t *task.Task) error {
	if !s.isIdle() {
		return nil
	}
	if err := s.Flush(); err != nil {
		return err
	}
	s.Acquire()
	s.syncing.Acquire(t)
	err := s.syncLocked(t)
	for _, x := range s.indexes() {
		if err == nil {
			err = x.SyncStored(t)
		}
	}
	s.syncFailed = err
	s.syncing.Release()
	s.Release()
	s.CloseIfIdle()
	return err
}

// KeepAllOpen calls keepOpen for each segment of a log. After an error none is kept.
func KeepAllOpen(segments []*Segment) (err error) {
	for i := 0; i < len(segments) && err == nil; i++ {
		err = segments[i].keepOpen()
	}
	for i := 0; i < len(segments) && err != nil; i++ {
		segments[i].kept = false
		for _, x := range segments[i].indexes() {
			x.AllowClose()
		}
	}
	return err
}

// Trim closes half of the segments if too many files are open. Recovery calls it.
func (f *Pool) Trim(t *task.Task) error {
	if !f.OverLimit() {
		return nil
	}
	some := slices.Clone(f.segments[:(len(f.segments)+1)/2])
	errs := make([]error, len(some))
	task.Each(t, "sync a segment to close it", len(some), drainsMax, func(t *task.Task, i int) {
		errs[i] = some[i].Drain(t)
	})
	return errors.Join(errs...)
}
