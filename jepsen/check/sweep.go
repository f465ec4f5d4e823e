package check

import (
	"cmp"

	"odradek/core/order"
)

// step is an operation with a known position in the linearization order. It took effect at some
// instant between the events in its call and before fields.
type step struct {
	position int64
	call     Event
	// before is an event by which the step had certainly taken effect, or Never.
	before Event
	// index lets the caller identify the operation.
	index int
}

// inversion finds two steps whose positions contradict real time: the step at the higher position
// completed before the other began. If there is no such pair, the order of positions is a
// linearization. Steps at equal positions must commute.
//
//	time  ---->
//	position 7      |--later--|
//	position 4                     |--earlier--|      later completed first
//
// The results are named by position, not by time: later is the step at the higher position. If
// there are several pairs, inversion returns the one whose later step has the lowest position.
//
// inversion sorts steps in place. Steps at equal positions are sorted by call, so they never form a
// pair. Because all positions are known, the result decides linearizability exactly; sweep_test.go
// compares it with a search.
func inversion(steps []step) (later, earlier step, found bool) {
	sortSteps(steps)
	latest := 0 // the index of the step with the latest call so far
	for i, s := range steps {
		if s.before < steps[latest].call {
			return s, steps[latest], true
		}
		if s.call > steps[latest].call {
			latest = i
		}
	}
	return step{}, step{}, false
}

func sortSteps(steps []step) {
	order.Sort(steps, func(a, b step) int {
		return cmp.Or(cmp.Compare(a.position, b.position), cmp.Compare(a.call, b.call))
	})
}
