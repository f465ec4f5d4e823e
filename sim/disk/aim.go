package disk

import (
	"slices"
	"time"

	"odradek/core/kafka"
	"odradek/sim/schedule"
)

// aim is a crash scheduled for the nth disk operation.
type aim struct {
	disk  *Disk
	after kafka.Instant
	count int
	begun bool
	crash func(in time.Duration)
}

// aimWindow is the longest delay from the first counted operation to the crash, even if the count
// is never reached.
const aimWindow = 5 * time.Millisecond

// AimCrash calls crash at the count-th mutating operation after an instant: during the operation if
// it takes time, and otherwise just before or after it. It replaces any earlier AimCrash.
func (d *Disk) AimCrash(after kafka.Instant, count int, crash func(in time.Duration)) {
	d.aim = &aim{disk: d, after: after, count: count, crash: crash}
}

// Aimed reports whether a crash from AimCrash is pending.
func (d *Disk) Aimed() bool { return d.aim != nil }

// strike counts an operation for AimCrash. If the crash is immediate, it is counted in hits.
func (d *Disk) strike(takes time.Duration, hits *uint64) {
	a := d.aim
	if a == nil || d.scheduler.Now() < a.after {
		return
	}
	if !a.begun {
		a.begun = true
		d.scheduler.After(aimWindow, schedule.Fault, a, nil, 0, 0)
	}
	if a.count--; a.count > 0 {
		return
	}
	d.aim = nil
	if takes > 0 {
		takes = 1 + time.Duration(d.noise.Below(uint64(takes)))
	} else {
		d.struck = hits
	}
	a.crash(takes)
}

// Act triggers the crash when aimWindow expires.
func (a *aim) Act(*schedule.Event) {
	if a.disk.aim == a {
		a.disk.aim = nil
		a.crash(0)
	}
}

// target is a crash scheduled for a place.
type target struct {
	disk   *Disk
	place  Place
	moment Moment
	crash  func()
	// crashes is the disk's crash count when the targeted operation began. It is used only with Amid.
	crashes int
}

// AimAt calls crash when a program next reaches the given place and moment. Many crashes can be
// pending, even while no program runs, but only one fires at a time.
func (d *Disk) AimAt(place Place, moment Moment, crash func()) {
	d.targets = append(d.targets, &target{disk: d, place: place, moment: moment, crash: crash})
}

// DropAims cancels all pending crashes.
func (d *Disk) DropAims() { d.aim, d.targets = nil, nil }

// take removes and returns the first crash scheduled for a place and moment, or nil.
func (d *Disk) take(r *Reached, moment Moment) *target {
	for i, t := range d.targets {
		if t.place == r.Place && t.moment == moment {
			d.targets = slices.Delete(d.targets, i, i+1)
			return t
		}
	}
	return nil
}

// strikeAt triggers the crash, if any, that is scheduled for this place and moment.
func (d *Disk) strikeAt(r *Reached, moment Moment) (struck bool) {
	if len(d.targets) == 0 {
		return false
	}
	t := d.take(r, moment)
	if t != nil {
		d.struck = &r.Crashes[moment]
		t.crash()
	}
	return t != nil
}

// strikeAmid schedules a pending Amid crash within the operation that starts now.
func (d *Disk) strikeAmid(r *Reached, takes time.Duration) {
	if len(d.targets) == 0 {
		return
	}
	if t := d.take(r, Amid); t != nil {
		t.crashes = d.crashes
		in := time.Duration(d.noise.Below(uint64(max(0, takes))))
		d.scheduler.After(in, schedule.Fault, t, nil, 0, 0)
	}
}

// Act crashes during an operation. If another crash came first, it waits for the next operation.
func (t *target) Act(*schedule.Event) {
	if t.crashes != t.disk.crashes {
		t.disk.targets = append(t.disk.targets, t)
		return
	}
	t.crash()
}
