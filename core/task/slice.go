package task

import (
	"cmp"
	"time"
)

// SliceWork is the default of Loop.SliceWork.
const SliceWork = 1000

// A slice lasts sliceTime. Pace reads the clock after every workPerClockRead units.
const (
	sliceTime        = time.Millisecond
	workPerClockRead = 16
)

// Pace reports units of work, and yields if the task has used up its time slice. A unit is one
// small element, such as a partition of a request: about a microsecond. Call it in every loop whose
// length a client controls. If it returns true, other tasks have run and may have changed any
// shared state.
func (t *Task) Pace(units int) (yielded bool) {
	if !t.loop.spend(units) {
		return false
	}
	t.pacing = true
	t.Yield()
	return true
}

// spend adds work to the current slice, and reports whether the slice has ended.
func (l *Loop) spend(units int) bool {
	l.work += units
	if l.countsWork() {
		return l.work >= cmp.Or(l.SliceWork, SliceWork)
	}
	if l.work < workPerClockRead {
		return false
	}
	l.work = 0
	return l.SinceLap() >= sliceTime
}

func (l *Loop) countsWork() bool { return l.CountsWork || l.ReadClock == nil }

// endSlice returns the time for which t has just run.
func (l *Loop) endSlice(t *Task) time.Duration {
	spent := l.Lap(t.name)
	if l.countsWork() {
		perSlice := cmp.Or(l.SliceWork, SliceWork)
		work := min(l.work+1, perSlice) // the switch counts as one unit
		spent += sliceTime * time.Duration(work) / time.Duration(perSlice)
	}
	t.used += spent
	return spent
}

// Used returns the time for which the task has run, without its current slice.
func (t *Task) Used() time.Duration { return t.used }
