package segment

import (
	"errors"
	"slices"
	"time"

	"odradek/core/env"
	"odradek/core/log/internal/index"
	"odradek/core/task"
)

// While a pool has too many files open, a task called the closer closes the least recently used
// ones. It picks them with the clock algorithm:
//
//	segments | a | b | c | d | ... |       the hand closes a segment that was not used since
//	               ^ hand                  it last passed
//
// The kernel may drop a writeback error once a file is closed, so a segment with unsynced data is
// drained: synced, and then closed. Draining needs no new descriptor, disk space or journal entry.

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
	// walks counts the BeginWalk calls in effect. Replaced segments stay open while it is positive.
	walks int
}

// BeginWalk keeps the files of replaced or deleted segments open until EndWalk. A task calls it
// before iterating over a list of segments that may become outdated while the task blocks.
func (p *Pool) BeginWalk() { p.walks++ }

// EndWalk ends a BeginWalk.
func (p *Pool) EndWalk() { p.walks-- }

// noteError returns err. If the process is out of descriptors, it starts closing half of the
// segments.
func (p *Pool) noteError(err error) error {
	if p.limit > 0 && p.loop != nil && errors.Is(err, env.ErrNoDescriptors) {
		p.shed = (len(p.segments) + 1) / 2
		p.suspendLoans()
		p.startCloser()
	}
	return err
}

// wakeCloser is called when a file was opened or may have become idle.
func (p *Pool) wakeCloser() {
	if p.loop != nil && (p.closing || p.OverLimit()) {
		p.startCloser()
	}
}

func (p *Pool) startCloser() {
	if p.changed.Notify(); !p.closing {
		p.closing = true
		p.loop.SpawnIn(task.Priority, "close idle files", p.runCloser)
	}
}

func (p *Pool) excess() int { return max(p.count()-p.limit, p.shed) }

// runCloser closes files and admits waiting tasks. It returns when no task is waiting and no drain
// is running.
func (p *Pool) runCloser(t *task.Task) {
	defer func() {
		p.closing, p.shed = false, 0
		p.queue.Broadcast()
	}()
	for p.journal.Failed() == nil {
		p.dropOrphans()
		p.closeIdle()
		p.startDrains()
		if p.queue.Waiting() && !p.atBound() {
			p.queue.Notify()
		} else if !p.queue.Waiting() && p.drains == 0 {
			return
		}
		// Nothing signals that a response has unpinned a file, so poll: a timeout is not an error.
		_ = p.changed.Wait(t, t.Now().Plus(closeRetryInterval), "files to become idle")
	}
}

// next returns the segment that the clock hand points to.
func (p *Pool) next() *Segment {
	if p.hand >= len(p.segments) {
		p.hand = 0
	}
	return p.segments[p.hand]
}

// closeIdle closes synced, idle segments while too many files are open. The clock hand passes each
// segment at most twice: first to clear its used bit, then to close it.
func (p *Pool) closeIdle() {
	for steps := 2 * len(p.segments); steps > 0 && p.excess() > 0 && len(p.segments) > 0; steps-- {
		if s := p.next(); s.used || !s.CloseIfIdle() {
			s.used = false
			p.hand++
		} else {
			p.shed = max(p.shed-1, 0)
		}
	}
}

// startDrains starts tasks that sync and close segments. It drains somewhat more than the excess
// over the limit, so that their syncs overlap.
func (p *Pool) startDrains() {
	if p.excess() <= p.drains {
		return
	}
	wanted := min(p.excess()+p.limit/8, drainsMax)
	for steps := len(p.segments); steps > 0 && p.drains < wanted; steps-- {
		s := p.next()
		if p.hand++; !s.mayDrain() {
			continue
		}
		s.draining = true
		p.drains++
		p.loop.Spawn("sync a segment to close it", func(t *task.Task) {
			err := s.Drain(t)
			s.draining = false
			p.drains--
			if errors.Is(err, env.ErrIO) {
				p.journal.Fail(err)
			} else if err != nil {
				t.Sleep(SpaceRetryInterval) // the disk is too full for the buffered appends
			} else if s.File == nil {
				p.shed = max(p.shed-1, 0)
			}
			p.changed.Notify()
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
	return s.File != nil && s.readers == 0 && !s.syncing.Held() && !s.IsPinned(0)
}

// mayDrain reports whether the closer may sync and close the segment. A segment that compaction is
// still writing is excluded, because its Size includes unwritten batches.
func (s *Segment) mayDrain() bool {
	return !s.draining && !s.kept && !s.Compacting && s.syncFailed == nil && s.isUnsynced() &&
		s.isIdle()
}

// CloseIfIdle closes the files if they are synced and idle, and reports whether it did.
func (s *Segment) CloseIfIdle() bool {
	if s.Obsolete && s.Pool.walks == 0 && s.isIdle() {
		_ = s.Retire() // the segment was replaced or deleted, so a close error does not matter
		return true
	}
	if s.kept || s.BufferedBytes > 0 || s.isUnsynced() || !s.isIdle() || s.holdsOnlyCopy() {
		return false
	}
	s.written = s.Size
	for _, x := range s.indexes() {
		x.DropCache()
		_ = x.CloseIfIdle() // the index is synced, so a close error loses no data
	}
	_ = s.closeFile() // the log file is synced too
	return true
}

// Drain syncs and closes the files, unless the segment is in use. It holds the syncing lock
// throughout, which excludes checkpoints and truncation.
func (s *Segment) Drain(t *task.Task) error {
	if !s.isIdle() {
		return nil
	}
	if err := s.Flush(); err != nil {
		return err
	}
	s.Acquire()
	s.syncing.Acquire(t, runningSync)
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

// KeepAllOpen keeps the files of segments open until they are retired. If one cannot be opened, it
// returns the error and allows all of them to be closed again.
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
func (p *Pool) Trim(t *task.Task) error {
	if !p.OverLimit() {
		return nil
	}
	some := slices.Clone(p.segments[:(len(p.segments)+1)/2])
	errs := make([]error, len(some))
	task.Each(t, "sync a segment to close it", len(some), drainsMax, func(t *task.Task, i int) {
		errs[i] = some[i].Drain(t)
	})
	return errors.Join(errs...)
}
