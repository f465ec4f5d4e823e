package walltime

import (
	"cmp"
	"slices"

	"odradek/core/kafka"
)

// gapsMax bounds the gaps that a node keeps. Beyond it, the shortest is dropped.
const gapsMax = 32

// Gap is the interval [From, To) that an accepted step has skipped.
//
// Either that time has passed while the node was off, or the clock was behind and has been
// corrected. The node cannot tell which, so a gap does not count towards the age of a timestamp
// that a broker has assigned.
type Gap struct {
	From kafka.Timestamp `json:"from"`
	To   kafka.Timestamp `json:"to"`
}

// Gaps are in ascending order. Shards share them, so they are never modified.
type Gaps []Gap

// After returns the gaps after a step that has ended at now.
func (all Gaps) After(stepMs int64, now kafka.Timestamp) Gaps {
	from := now - kafka.Timestamp(max(stepMs, 0))
	var next Gaps
	for _, g := range all {
		if g.From < from { // a step back undoes the later gaps
			next = append(next, Gap{g.From, min(g.To, from)})
		}
	}
	if stepMs > 0 {
		next = append(next, Gap{from, now})
	}
	if len(next) > gapsMax {
		shortest := slices.MinFunc(next,
			func(a, b Gap) int { return cmp.Compare(a.To-a.From, b.To-b.From) })
		next = slices.DeleteFunc(next, func(g Gap) bool { return g == shortest })
	}
	return next
}

// skippedMs returns the length of the gaps in the last lifetimeMs of running time.
func (all Gaps) skippedMs(now kafka.Timestamp, lifetimeMs int64) (skipped int64) {
	for _, g := range slices.Backward(all) {
		if max(int64(now-g.To)-skipped, 0) >= lifetimeMs {
			break
		}
		skipped += int64(g.To - g.From)
	}
	return skipped
}
