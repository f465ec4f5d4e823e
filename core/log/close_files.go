package log

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"odradek/core/env"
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

// noteError returns err. If the process is out of descriptors, it gives up half of the files.
func (f *openFiles) noteError(err error) error {
	if f.most > 0 && f.loop != nil && errors.Is(err, env.ErrNoDescriptors) {
		f.shed = (len(f.segments) + 1) / 2
		f.suspendLoans()
		f.startCloser()
	}
	return err
}

// awaitShedding reports whether a read has failed for lack of descriptors, and if so lets the
// closer run, so that one retry is worthwhile.
func awaitShedding(t *task.Task, err error) bool {
	if !errors.Is(err, env.ErrNoDescriptors) {
		return false
	}
	t.Yield()
	return true
}

// wakeCloser is called when a file was opened or may have become idle.
func (f *openFiles) wakeCloser() {
	if f.loop != nil && (f.closing || f.tooMany()) {
		f.startCloser()
	}
}

func (f *openFiles) startCloser() {
	if f.changed.Notify(); !f.closing {
		f.closing = true
		f.loop.Spawn("close idle files", f.runCloser)
	}
}

func (f *openFiles) excess() int { return max(f.count()-f.most, f.shed) }

// runCloser closes files and admits waiting tasks, until there is nothing left to wait for.
func (f *openFiles) runCloser(t *task.Task) {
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
func (f *openFiles) next() *segment {
	if f.hand >= len(f.segments) {
		f.hand = 0
	}
	return f.segments[f.hand]
}

// closeIdle closes synced files. The hand passes each at most twice.
func (f *openFiles) closeIdle() {
	for looks := 2 * len(f.segments); looks > 0 && f.excess() > 0 && len(f.segments) > 0; looks-- {
		if s := f.next(); s.used || !s.rest() {
			s.used = false
			f.hand++
		} else {
			f.shed = max(f.shed-1, 0)
		}
	}
}

// startDrains drains some more segments than are in excess, so that their syncs overlap.
func (f *openFiles) startDrains() {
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
			err := s.drain(t)
			s.draining = false
			f.drains--
			if errors.Is(err, env.ErrIO) {
				f.journal.Fail(err)
			} else if err != nil {
				t.Sleep(roomRetryInterval) // a full disk has no room for buffered appends
			} else if s.file == nil {
				f.shed = max(f.shed-1, 0)
			}
			f.changed.Notify()
		})
	}
}

func (s *segment) indexes() [3]*index {
	return [...]*index{&s.offsets.index, &s.times.index, &s.aborted.index}
}

// isUnsynced reports whether an open file of the segment has data that is not durable.
func (s *segment) isUnsynced() bool {
	all := s.indexes()
	return s.synced < s.size ||
		slices.ContainsFunc(all[:], func(x *index) bool { return x.file != nil && x.stored != x.synced })
}

// isIdle reports whether the log file is open, and neither a task nor a connection needs it.
func (s *segment) isIdle() bool {
	return s.file != nil && s.readers == 0 && !s.syncing.held && !s.isSent(0)
}

// mayDrain excludes the output of a compaction, whose size includes unwritten batches.
func (s *segment) mayDrain() bool {
	return !s.draining && !s.kept && !s.compacting && s.syncFailed == nil && s.isUnsynced() &&
		s.isIdle()
}

// rest closes the files if they are synced and idle, and reports whether it did.
func (s *segment) rest() bool {
	if s.obsolete && s.disk.walks == 0 && s.isIdle() {
		_ = s.retire() // its contents no longer matter
		return true
	}
	if s.kept || s.waiting > 0 || s.isUnsynced() || !s.isIdle() || s.holdsOnlyCopy() {
		return false
	}
	s.written = s.size
	for _, x := range s.indexes() {
		x.dropCache()
		_ = x.rest() // it is durable
	}
	_ = s.closeFile() // the same
	return true
}

// drain syncs and closes the files, unless the segment is in use. It holds the lock of syncs
// throughout, which keeps checkpoints and truncation out.
func (s *segment) drain(t *task.Task) error {
	if !s.isIdle() {
		return nil
	}
	if err := s.writeOut(); err != nil {
		return err
	}
	s.acquire()
	s.syncing.acquire(t)
	err := s.syncLocked(t)
	for _, x := range s.indexes() {
		if err == nil {
			err = x.syncStored(t)
		}
	}
	s.syncFailed = err
	s.syncing.release()
	s.release()
	s.rest()
	return err
}

// syncStored makes an open file durable as it is. Pending entries are left to the next checkpoint.
func (x *index) syncStored(t *task.Task) error {
	const inFlight = -2 // any change other than an append overwrites it
	stored := x.stored
	if x.file == nil || stored == x.synced {
		return nil
	}
	x.synced = inFlight
	if err := x.file.Sync(t); err != nil {
		return fmt.Errorf("sync %s: %w", x.name, err)
	}
	if x.synced == inFlight {
		x.synced = stored
	}
	return nil
}

// keepAllOpen calls keepOpen for each segment of a log. After an error none is kept.
func keepAllOpen(segments []*segment) (err error) {
	for i := 0; i < len(segments) && err == nil; i++ {
		err = segments[i].keepOpen()
	}
	for i := 0; i < len(segments) && err != nil; i++ {
		segments[i].kept = false
		for _, x := range segments[i].indexes() {
			x.kept = false
			_ = x.rest() // it closes only a durable file
		}
	}
	return err
}

// abandonFiles lets the closer close the files of a deleted log without syncing them.
func (l *Log) abandonFiles() {
	for _, s := range l.chain.segments {
		s.obsolete = true
	}
}
