package check

import (
	"cmp"
	"fmt"

	"odradek/core/kafka"
	"odradek/core/order"
)

// orderChecks cover the order of appends, in real time and per producer.
func orderChecks() []Check {
	return []Check{
		{"linearizable", "Appends and reads of the end offset are linearizable: one order explains " +
			"every response, and an operation that completed before another began comes first in it.",
			checkLinearizable},
		{"own-order", "Batches of one idempotent producer are in the log in the order in " +
			"which it sent them.", checkOwnOrder},
	}
}

// mark is a high watermark that an operation observed.
type mark struct {
	end kafka.Offset
	by  Operation
	// fresh is set if the rules do not allow the response to be stale.
	fresh bool
}

// marks returns all observed high watermarks. If Rules.Elections is set, it returns only those of
// scans, because other responses may be stale.
func (v *view) marks() []mark {
	var all []mark
	for _, s := range v.scans {
		all = append(all, mark{s.End, s.Operation, true})
	}
	if v.rules.Elections {
		return all
	}
	for _, l := range v.lists {
		if !l.Earliest {
			all = append(all, mark{l.Offset, l.Operation, true})
		}
	}
	for _, f := range v.fetches {
		all = append(all, mark{f.HighWatermark, f.Operation, !v.rules.StaleFetch})
	}
	return all
}

// steps assigns each append (place) and each observed high watermark (mark) its position in the
// linearization order:
//
//	an append whose last offset is o     2*o + 1
//	an observed end offset e             2*e
//
// An observation of e thus falls between the appends of offsets e-1 and e. A step's index is i for
// places[i], and len(places)+i for marks[i].
func (v *view) steps(places []place, marks []mark) []step {
	steps := make([]step, 0, len(places)+len(marks))
	for i := range places {
		at := &places[i]
		if len(v.of(at).Records) > 0 {
			steps = append(steps, step{2*int64(v.end(at)-1) + 1, v.of(at).Call, at.before, i})
		}
	}
	for i, m := range marks {
		s := step{2 * int64(m.end), m.by.Call, m.by.Return, len(places) + i}
		if !m.fresh {
			s.call = 0 // the value may be arbitrarily stale, so only the return time constrains it
		}
		steps = append(steps, s)
	}
	return steps
}

func checkLinearizable(v *view) []finding {
	places, marks := v.sortedPlaces(), v.marks()
	var all []finding
	for i := range places {
		if at := &places[i]; at.before < v.of(at).Call {
			all = append(all, found([]int{v.of(at).ID, at.readBy},
				"%s, before it was first sent", v.sightingOf(at)))
		}
	}
	steps := v.steps(places, marks)
	if later, earlier, ok := inversion(steps); ok {
		v.inverted = true
		all = append(all, v.explain(later, earlier, places, marks))
	}
	return append(all, v.checkHoles(places, marks, steps)...)
}

// explain describes two steps whose order in the log contradicts real time. The argument later is
// later in the log, but completed before the argument earlier began.
func (v *view) explain(later, earlier step, places []place, marks []mark) finding {
	describe := func(s step) (id int, text string) {
		if s.index < len(places) {
			at := &places[s.index]
			if at.read && at.before < v.of(at).Return {
				return v.of(at).ID, v.sightingOf(at)
			}
			return v.of(at).ID, v.proof(at)
		}
		m := marks[s.index-len(places)]
		return m.by.ID, fmt.Sprintf("operation %d returned end offset %d",
			m.by.ID, m.end)
	}
	laterID, laterText := describe(later)
	earlierID, earlierText := describe(earlier)
	return found([]int{laterID, earlierID},
		"%s, which completed (event %d) before operation %d began (event %d), but %s",
		laterText, later.before, earlierID, earlier.call, earlierText)
}

func checkOwnOrder(v *view) []finding {
	var idempotent []place
	for _, at := range v.sortedPlaces() {
		if v.of(&at).Idempotent() {
			idempotent = append(idempotent, at)
		}
	}
	order.SortStable(idempotent, func(a, b place) int {
		first, second := v.of(&a), v.of(&b)
		return cmp.Or(cmp.Compare(first.ProducerID, second.ProducerID),
			cmp.Compare(first.Call, second.Call))
	})
	var all []finding
	for i := 1; i < len(idempotent); i++ {
		earlier, later := &idempotent[i-1], &idempotent[i]
		first, second := v.of(earlier), v.of(later)
		if first.ProducerID == second.ProducerID && later.base < earlier.base {
			all = append(all, found([]int{first.ID, second.ID},
				"producer %d sent produce %d before produce %d, but they are at offsets %d and %d",
				first.ProducerID, first.ID, second.ID, earlier.base, later.base))
		}
	}
	return all
}
