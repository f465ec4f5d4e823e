package disk

import (
	"slices"
	"time"

	"odradek/core/kafka"
	"odradek/core/task"
	"odradek/sim/fault"
	"odradek/sim/internal/disturbance"
	"odradek/sim/internal/schedule"
)

// action is the type of an operation.
type action uint8

const (
	doSync action = iota
	doSyncDir
	doThrough
	doRead
)

// operation is one call that waits for the device.
type operation struct {
	mount  *Mount
	action action
	// place is nil for a read.
	place *Reached
	name  string
	file  *inode
	dir   *directory
	// frozen is a sync's snapshot of the dirty pages.
	frozen  []frozenPage
	size    int64
	changes uint64
	// data and position are set for a write-through.
	data     []byte
	position int64
	first    int
	end      int

	fails    error
	failure  uint64 // the fault's random value, if fails is set; it selects the blocks of a torn write
	finished bool
	signal   task.Signal
}

type frozenPage struct {
	index int32
	page  *page
}

// latency returns a random duration for an operation on the given number of pages, plus the
// remaining time of any stall.
func (d *Disk) latency(base time.Duration, pages int) time.Duration {
	tail := d.noise.Tail(base / 2)
	if d.steady {
		tail = 0
	}
	t := base + time.Duration(pages)*perPage + tail
	if v, slow := d.plan.Draw(fault.DiskSlowOperation, d.node); slow {
		t *= time.Duration(10 + v%90)
		d.plan.Fired(fault.DiskSlowOperation)
		d.slowUntil = max(d.slowUntil, d.after(t))
		d.disturb(disturbance.DiskSlow, t)
	} else if tail >= disturbance.JitterMin {
		d.disturb(disturbance.Jitter, t)
	}
	return t + max(0, d.stallUntil.Since(d.scheduler.Now()))
}

// SlowUntil returns when the last operation slowed by disk.slow-operation completes. Heal does not
// shorten it.
func (d *Disk) SlowUntil() kafka.Instant { return d.slowUntil }

func (d *Disk) after(takes time.Duration) kafka.Instant { return d.scheduler.Now().Plus(takes) }

// start submits an operation that completes at the given instant.
func (m *Mount) start(o *operation, at kafka.Instant) {
	d := m.disk
	o.mount = m
	d.operations = append(d.operations, o)
	o.record(at)
	d.scheduler.At(at, schedule.DiskDone, o, m.lane, uint64(o.action), o.subject())
	if o.place != nil {
		takes := at.Since(d.scheduler.Now())
		o.place.Times++
		m.step(o.place, Before, o.name)
		d.countOperation(takes, nil)
		d.crashDuring(o.place, takes)
	}
}

func (o *operation) subject() uint64 {
	if o.file != nil {
		return o.file.number
	}
	return 0
}

// await waits for the operation to complete.
func (o *operation) await(t *task.Task, reason string) error {
	for !o.finished {
		if err := o.signal.Wait(t, kafka.Never, reason); err != nil {
			return err
		}
	}
	m := o.mount
	err := o.fails
	*o = operation{frozen: o.frozen[:0]}
	m.spare = append(m.spare, o)
	return err
}

// take returns an operation that is not in use.
func (m *Mount) take() *operation {
	n := len(m.spare)
	if n == 0 {
		return &operation{}
	}
	o := m.spare[n-1]
	m.spare = m.spare[:n-1]
	return o
}

// Act completes the operation on the device.
func (o *operation) Act(*schedule.Event) {
	d := o.mount.disk
	o.mount.step(o.place, Amid, o.name)
	i := slices.Index(d.operations, o)
	if i < 0 {
		return // a crash has already resolved the operation
	}
	d.operations = slices.Delete(d.operations, i, i+1)
	switch o.action {
	case doSync:
		o.finishSync()
	case doSyncDir:
		if o.fails == nil {
			d.syncEntries(o.dir, o.changes)
		}
	case doThrough:
		o.finishThrough()
	case doRead:
		o.file.warm(o.first, min(o.end, len(o.file.flags)))
	}
	o.mount.step(o.place, After, o.name)
	if o.place != nil && o.fails == nil && !o.mount.lane.Gone() {
		d.crashAt(o.place, After)
	}
	o.mount.lane.Post(o)
}

// Deliver wakes the waiting task.
func (o *operation) Deliver() {
	o.finished = true
	o.signal.Broadcast()
}

// fail decides whether the operation fails.
func (o *operation) fail(d *Disk, file *fileKind, kind fault.Kind) {
	subject := ""
	if o.file != nil {
		subject = o.file.label
	}
	if o.failure, o.fails = d.failsNow(o.place.Verb, file, subject); o.fails != nil {
		return
	}
	if v, fails := d.plan.Draw(kind, d.node); fails {
		o.fails, o.failure = d.injectedError(), v
		d.plan.Fired(kind)
		d.alarm(kind, o.file)
	}
}

// Reseed makes all later latencies and other random choices depend on seed as well.
func (d *Disk) Reseed(seed uint64) { d.noise = d.noise.ForkNumber("branch", seed) }
