package check

import (
	"cmp"
	"slices"

	"odradek/core/kafka"
	"odradek/core/order"
)

// boundChecks cover the log start offsets and high watermarks that clients receive.
func boundChecks() []Check {
	return []Check{
		{"high-watermark-rises", "A later request never returns a lower high watermark.",
			checkHighWatermarkRises},
		{"log-start-rises", "A later request never returns a lower log start offset.",
			checkLogStartRises},
		{"log-start-justified", "The log start offset advances only as far as a client requested.",
			checkLogStartJustified},
		{"bounds-in-order", "The log start offset never exceeds the high watermark.",
			checkBoundsInOrder},
	}
}

// checkHighWatermarkRises checks that the high watermark never decreases from one response to a
// later one, skipping responses that are allowed to be stale. With Rules.StaleFetch, it also checks
// each process's own responses, including the stale ones.
func checkHighWatermarkRises(v *view) []finding {
	marks := v.marks()
	var all []finding
	byProcess := map[int][]step{}
	var processes []int
	var together []step
	for i, m := range marks {
		s := step{int64(m.end), m.by.Call, m.by.Return, i}
		if m.fresh {
			together = append(together, s)
		}
		if byProcess[m.by.Process] == nil {
			processes = append(processes, m.by.Process)
		}
		byProcess[m.by.Process] = append(byProcess[m.by.Process], s)
	}
	report := func(steps []step) {
		if high, low, ok := inversion(steps); ok {
			first, second := marks[high.index], marks[low.index]
			all = append(all, found([]int{first.by.ID, second.by.ID},
				"operation %d returned high watermark %d, but the later operation %d returned %d",
				first.by.ID, first.end, second.by.ID, second.end))
		}
	}
	report(together)
	if v.rules.StaleFetch {
		slices.Sort(processes)
		for _, process := range processes {
			report(byProcess[process])
		}
	}
	return all
}

// start is a log start offset that an operation observed.
type start struct {
	offset kafka.Offset
	by     Operation
	// fresh is set if the rules do not allow the response to be stale.
	fresh bool
}

// starts returns all observed log start offsets.
func (v *view) starts() []start {
	var all []start
	for _, f := range v.fetches {
		if f.LogStart != kafka.NoOffset && !v.rules.Elections {
			all = append(all, start{f.LogStart, f.Operation, !v.rules.StaleFetch})
		}
	}
	for _, l := range v.lists {
		if l.Earliest && !v.rules.Elections {
			all = append(all, start{l.Offset, l.Operation, true})
		}
	}
	for _, d := range v.deletes {
		if d.Outcome == OK {
			all = append(all, start{d.LogStart, d.Operation, true})
		}
	}
	for _, s := range v.scans {
		all = append(all, start{s.LogStart, s.Operation, true})
	}
	return all
}

func checkLogStartRises(v *view) []finding {
	starts := v.starts()
	var steps []step
	for i, s := range starts {
		if s.fresh {
			steps = append(steps, step{int64(s.offset), s.by.Call, s.by.Return, i})
		}
	}
	high, low, ok := inversion(steps)
	if !ok {
		return nil
	}
	first, second := starts[high.index], starts[low.index]
	return []finding{found([]int{first.by.ID, second.by.ID},
		"operation %d returned log start offset %d, but the later operation %d returned %d",
		first.by.ID, first.offset, second.by.ID, second.offset)}
}

func checkLogStartJustified(v *view) []finding {
	if v.rules.Retention {
		return nil
	}
	deletes := slices.Clone(v.deletes)
	slices.SortFunc(deletes, func(a, b *DeleteRecords) int { return cmp.Compare(a.Call, b.Call) })
	starts := v.starts()
	order.Sort(starts, func(a, b start) int { return cmp.Compare(a.by.Return, b.by.Return) })
	var all []finding
	requested, next := kafka.Offset(0), 0
	for _, s := range starts {
		for ; next < len(deletes) && deletes[next].Call < s.by.Return; next++ {
			requested = max(requested, deletes[next].bound())
		}
		if s.offset > requested {
			all = append(all, found([]int{s.by.ID},
				"operation %d returned log start offset %d, but no client had requested deletion beyond "+
					"offset %d", s.by.ID, s.offset, requested))
		}
	}
	return all
}

// bound returns the highest log start offset that the deletion may have set.
func (d *DeleteRecords) bound() kafka.Offset {
	switch {
	case d.Before != kafka.NoOffset:
		return d.Before
	case d.Outcome == OK:
		return d.LogStart
	default:
		// it deleted up to the high watermark, whose value at that time is unknown
		return kafka.Offset(Never)
	}
}

func checkBoundsInOrder(v *view) []finding {
	var all []finding
	for _, f := range v.fetches {
		if f.LogStart > f.HighWatermark {
			all = append(all, found([]int{f.ID},
				"fetch %d returned log start offset %d, above its high watermark %d",
				f.ID, f.LogStart, f.HighWatermark))
		}
	}
	for _, s := range v.scans {
		if s.LogStart > s.End {
			all = append(all, found([]int{s.ID},
				"scan %d returned log start offset %d, above its end offset %d",
				s.ID, s.LogStart, s.End))
		}
	}
	return all
}
