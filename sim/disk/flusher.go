package disk

import (
	"slices"
	"time"

	"odradek/core/kafka"
	"odradek/sim/internal/schedule"
)

// flushRetry is how often the flusher tries again while the device is stalled or a file is busy.
const flushRetry = 100 * time.Millisecond

// flusher is the kernel's writeback of old changes. It takes no time and never fails.
type flusher struct {
	disk  *Disk
	age   time.Duration
	timer *schedule.Event
}

// WriteBackAfter makes a whole file durable once it has been dirty for the given time, even if no
// process runs. All directory changes become durable with it, or when the oldest reaches that age.
// Zero, the default, disables this writeback, which would hide a missing sync from a test.
func (d *Disk) WriteBackAfter(age time.Duration) {
	f := &d.flusher
	if f.timer == nil {
		f.disk = d
		f.timer = schedule.NewEvent(schedule.WriteBehind, f, nil)
	}
	f.age = age
	d.scheduler.Unset(f.timer)
	if age > 0 {
		f.arm(0)
	}
}

// arm sets the timer for the next change to expire. One that has expired is due after retry.
func (f *flusher) arm(retry time.Duration) {
	d := f.disk
	next := d.after(f.age) // no future change expires earlier
	consider := func(since kafka.Instant) {
		due := since.Plus(f.age)
		if f.expired(since) {
			due = d.after(retry)
		}
		next = min(next, due)
	}
	for _, n := range d.unclean {
		consider(n.dirtySince)
	}
	if len(d.changes) > 0 {
		consider(d.changes[0].at)
	}
	d.scheduler.Set(f.timer, next)
}

func (f *flusher) expired(since kafka.Instant) bool {
	return since.Plus(f.age) <= f.disk.scheduler.Now()
}

// Act writes back what has expired.
func (f *flusher) Act(*schedule.Event) {
	defer f.arm(flushRetry)
	d := f.disk
	if d.stallUntil > d.scheduler.Now() || d.broken {
		return
	}
	commits := len(d.changes) > 0 && f.expired(d.changes[0].at)
	for _, n := range slices.Clone(d.unclean) {
		// A sync in flight would later overwrite the pages and the size with older ones.
		if f.expired(n.dirtySince) && n.syncs == 0 {
			n.settle(n.freeze(nil))
			n.settleSize(n.size)
			commits = true
		}
	}
	if commits {
		d.commitChanges(len(d.changes))
	}
}
