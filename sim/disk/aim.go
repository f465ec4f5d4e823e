package disk

import (
	"slices"
	"time"

	"odradek/core/kafka"
	"odradek/sim/internal/schedule"
)

// countedCrash is a crash scheduled for the nth disk operation.
type countedCrash struct {
	disk  *Disk
	after kafka.Instant
	count int
	begun bool
	crash func(in time.Duration)
}

// crashWindow is the longest delay from the first counted operation to the crash, even if the count
// is never reached.
const crashWindow = 5 * time.Millisecond

// AimCrash calls crash at the count-th mutating operation that starts at or after the instant
// after. If that operation takes time, the crash occurs during it, and otherwise just before or
// after it. AimCrash replaces the crash from any earlier call.
func (d *Disk) AimCrash(after kafka.Instant, count int, crash func(in time.Duration)) {
	d.countedCrash = &countedCrash{disk: d, after: after, count: count, crash: crash}
}

// Aimed reports whether a crash from AimCrash is pending.
func (d *Disk) Aimed() bool { return d.countedCrash != nil }

// countOperation counts an operation towards the crash from AimCrash, and triggers the crash when
// the count is reached. takes is the operation's duration. If it is 0, the crash increments *hits,
// which counts the crashes at this kind of operation and file (see Reached).
func (d *Disk) countOperation(takes time.Duration, hits *uint64) {
	a := d.countedCrash
	if a == nil || d.scheduler.Now() < a.after {
		return
	}
	if !a.begun {
		a.begun = true
		d.scheduler.After(crashWindow, schedule.Fault, a, nil, 0, 0)
	}
	if a.count--; a.count > 0 {
		return
	}
	d.countedCrash = nil
	if takes > 0 {
		takes = 1 + time.Duration(d.noise.Below(uint64(takes)))
	} else {
		d.crashCounter = hits
	}
	a.crash(takes)
}

// Act triggers the crash when crashWindow expires.
func (a *countedCrash) Act(*schedule.Event) {
	if a.disk.countedCrash == a {
		a.disk.countedCrash = nil
		a.crash(0)
	}
}

// target is a crash scheduled by AimAt for a Place: an operation on a kind of file.
type target struct {
	disk   *Disk
	place  Place
	moment Moment
	crash  func()
	// crashes is the disk's crash count when the targeted operation began, so that Act can detect an
	// intervening crash. It is used only when moment is Amid.
	crashes int
}

// AimAt calls crash when a program next performs the operation that place describes. moment selects
// before, during or after the operation. Many crashes can be pending, even while no program runs,
// but only one fires at a time.
func (d *Disk) AimAt(place Place, moment Moment, crash func()) {
	d.targets = append(d.targets, &target{disk: d, place: place, moment: moment, crash: crash})
}

// DropAims cancels all pending crashes.
func (d *Disk) DropAims() { d.countedCrash, d.targets = nil, nil }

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

// crashAt triggers the crash, if any, that is scheduled for this place and moment.
func (d *Disk) crashAt(r *Reached, moment Moment) (crashed bool) {
	if len(d.targets) == 0 {
		return false
	}
	t := d.take(r, moment)
	if t != nil {
		d.crashCounter = &r.Crashes[moment]
		t.crash()
	}
	return t != nil
}

// crashDuring schedules a crash at a random time within the operation that starts now, if AimAt has
// requested one with the moment Amid.
func (d *Disk) crashDuring(r *Reached, takes time.Duration) {
	if len(d.targets) == 0 {
		return
	}
	if t := d.take(r, Amid); t != nil {
		t.crashes = d.crashes
		in := time.Duration(d.noise.Below(uint64(max(0, takes))))
		d.scheduler.After(in, schedule.Fault, t, nil, 0, 0)
	}
}

// Act crashes the node during the targeted operation. If another crash came first, the target stays
// pending until the place is reached again.
func (t *target) Act(*schedule.Event) {
	if t.crashes != t.disk.crashes {
		t.disk.targets = append(t.disk.targets, t)
		return
	}
	t.crash()
}
