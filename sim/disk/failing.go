package disk

import (
	"slices"
	"strings"

	"odradek/sim/chance"
	"odradek/sim/fault"
	"odradek/sim/trace"
)

// failing is an operation to come that fails.
type failing struct {
	fault fault.Kind
	// where is the place that the operation is at, nil for any.
	where *Place
	// readOf, unless empty, admits only looks at files whose names begin so.
	readOf string
	// left is how many of them there are up to the one that fails.
	left  int
	value uint64
}

// Up to how many operations come before the one that fails, as a power of two. The early ones are
// as likely as all late ones: what is done seldom must not be spared.
const (
	failingAtStart = 10
	failingAtPlace = 4
)

// looks is the Verb of what changes nothing: to open a file, to read it, to list a directory.
const looks = verbs

// FailAtStart has one of the next operations fail, which are the first ones of a program. value is
// the fault's.
func (d *Disk) FailAtStart(value uint64) {
	d.fail(failing{fault: fault.DiskStartError, value: value}, failingAtStart)
}

// FailAt has one of the next operations at a place fail, or one that looks at files of that kind.
func (d *Disk) FailAt(place Place, value uint64) {
	pick := chance.New(value, "looks")
	if pick.OneIn(3) {
		place.Verb = looks
	}
	d.fail(failing{fault: fault.DiskErrorAtPlace, where: &place, value: value}, failingAtPlace)
}

// FailSoon has one of the next few operations fail, as the effect of a planned fault.
func (d *Disk) FailSoon(by fault.Kind, value uint64) {
	d.fail(failing{fault: by, value: value}, failingAtPlace)
}

// FailNextRead has the next attempt to open or read a file in a directory fail.
func (d *Disk) FailNextRead(dir string, value uint64) {
	d.failing = append(d.failing,
		failing{fault: fault.DiskErrorAtPlace, readOf: dir + "/", left: 1, value: value})
}

func (d *Disk) fail(f failing, within uint64) {
	pick := chance.New(f.value, "start")
	f.left = 1 + int(pick.Below(1<<pick.Below(within)))
	d.failing = append(d.failing, f)
}

// DropFailing gives up the operations that were to fail by a fault.
func (d *Disk) DropFailing(by fault.Kind) {
	d.failing = slices.DeleteFunc(d.failing, func(f failing) bool {
		if f.fault == by {
			d.plan.Void(by)
		}
		return f.fault == by
	})
}

// Break makes all writes and syncs fail until Repair or Heal, as on a file system that was
// remounted read-only. Unless readable is set, opening, listing and blocking reads fail too.
func (d *Disk) Break(readable bool) { d.broken, d.readable = true, readable }

// Repair undoes Break. The data that was durable is intact.
func (d *Disk) Repair() { d.broken = false }

// Broken reports whether Break is in effect.
func (d *Disk) Broken() bool { return d.broken }

// failsNow counts an operation on a file of some kind, and returns an error if it is to fail.
func (d *Disk) failsNow(verb Verb, kind *fileKind, subject string) (value uint64, err error) {
	if d.broken && (verb != looks || !d.readable) {
		return d.noise.Uint64(), d.injectedError()
	}
	for i := range d.failing {
		f := &d.failing[i]
		if f.where != nil && *f.where != (Place{verb, kind.name}) {
			continue
		}
		if f.readOf != "" && (verb != looks || !strings.HasPrefix(subject, f.readOf)) {
			continue
		}
		if f.left--; f.left > 0 {
			continue
		}
		by, value := f.fault, f.value
		d.failing = slices.Delete(d.failing, i, i+1)
		d.plan.Fired(by)
		d.scheduler.Trace.Alarm(trace.Note{At: d.scheduler.Now(), Who: d.name, Kind: by.String(),
			Subject: subject})
		return value, d.injectedError()
	}
	return 0, nil
}
