package task

import (
	"cmp"
	"time"

	"odradek/core/kafka"
)

// SliceWork is the default of Loop.SliceWork.
const SliceWork = 1000

// With Loop.ReadClock, a slice lasts sliceTime, and Pace reads the clock after every
// workPerClockRead units.
const (
	sliceTime        = time.Millisecond
	workPerClockRead = 16
)

// slice is the work that the running task has reported since it was resumed.
type slice struct {
	work int
	// end is zero until the clock has been read.
	end kafka.Instant
}

// Pace reports units of work, and yields if the task has used up its time slice. A unit is one
// small element, such as a partition of a request: about a microsecond. Call it in every loop whose
// length a client controls. If it returns true, other tasks have run and may have changed any
// shared state.
func (t *Task) Pace(units int) (yielded bool) {
	if !t.loop.spend(units) {
		return false
	}
	t.Yield()
	return true
}

// spend adds work to the current slice, and reports whether the slice has ended.
func (l *Loop) spend(units int) bool {
	s := &l.slice
	s.work += units
	if l.ReadClock == nil {
		return s.work >= cmp.Or(l.SliceWork, SliceWork)
	}
	if s.work < workPerClockRead {
		return false
	}
	s.work = 0
	now := l.ReadClock()
	if s.end == 0 {
		s.end = now.Plus(sliceTime)
	}
	return now >= s.end
}
