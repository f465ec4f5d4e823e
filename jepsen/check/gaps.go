package check

import (
	"cmp"
	"slices"

	"odradek/core/kafka"
)

// gap is a range [from, to) of committed offsets whose writer is unknown.
type gap struct {
	from, to kafka.Offset
	// before is an event by which the whole gap had certainly been written.
	before Event
	// seen is set if the gap lies in the range of the final scan. That scan would have returned any
	// batch in the gap, so such a gap is a violation. seen is never set for a compacted log, where
	// compaction may have removed the records.
	seen bool
}

// candidate groups the unread batches that have the same number of records and may fill gaps. calls
// holds their call events in ascending order.
type candidate struct {
	records int
	calls   []Event
}

// gapStepsMax limits the search that fills gaps. There are few batch sizes, so thousands of gaps
// are filled without backtracking. A history that needs more steps is Undecided.
const gapStepsMax = 200_000

// checkHoles checks the committed offsets that no known batch covers. If such offsets were deleted
// before any client read them, batches with an unknown outcome may have been written there.
// Otherwise no produce explains the offsets, which is a violation.
func (v *view) checkHoles(places []place, marks []mark, steps []step) []finding {
	var all []finding
	ends := boundaries(marks)
	for i := range places {
		at := &places[i]
		next, _ := slices.BinarySearch(ends, at.base+1)
		if next < len(ends) && ends[next] < v.end(at) {
			all = append(all, found(v.witnesses(at),
				"%s with %s, but the reported end offset %d is inside that batch",
				v.proof(at), plural(len(v.of(at).Records), "record"), ends[next]))
		}
	}
	gaps := v.gaps(places, ends, steps)
	for _, g := range gaps {
		if g.seen {
			all = append(all, found(nil,
				"%s committed, but never produced", span(g.from, g.to)))
		}
	}
	if len(all) > 0 || len(gaps) == 0 {
		return all
	}
	switch v.fill(gaps) {
	case Fail:
		all = append(all, found(nil, "%s committed and then deleted, but no batch with an unknown "+
			"outcome fits that range", span(gaps[0].from, gaps[0].to)))
	case Undecided:
		v.open = append(v.open, "too many batches have an unknown outcome, and too many offsets were "+
			"deleted unread")
	}
	return all
}

// boundaries returns the observed end offsets, sorted and deduplicated. No batch may span one.
func boundaries(marks []mark) []kafka.Offset {
	ends := make([]kafka.Offset, 0, len(marks))
	for _, m := range marks {
		ends = append(ends, m.end)
	}
	slices.Sort(ends)
	return slices.Compact(ends)
}

// gaps returns the ranges below the highest end offset that no known batch covers, split at every
// observed end offset.
func (v *view) gaps(places []place, ends []kafka.Offset, steps []step) []gap {
	var gaps []gap
	next := kafka.Offset(0)
	uncovered := func(to kafka.Offset) {
		for next < to {
			until := to
			if i, _ := slices.BinarySearch(ends, next+1); i < len(ends) {
				until = min(until, ends[i])
			}
			gaps = append(gaps, gap{from: next, to: until, before: Never,
				seen: v.final != nil && until > v.final.LogStart && !v.rules.Compacted})
			next = until
		}
	}
	for i := range places {
		uncovered(places[i].base)
		next = max(next, v.end(&places[i]))
	}
	if len(ends) > 0 {
		uncovered(ends[len(ends)-1])
	}
	// Set each gap's before field. A gap must have been written by the time the first step at a higher
	// offset completed.
	before, above := Never, len(steps)
	for i := len(gaps) - 1; i >= 0; i-- {
		for above > 0 && steps[above-1].position >= 2*int64(gaps[i].to) {
			above--
			before = min(before, steps[above].before)
		}
		gaps[i].before = before
	}
	return gaps
}

// fill tries to fill all gaps exactly with batches that may have been appended but were never read.
// It uses the batches of each size in call order: a batch sent early enough for one gap is also
// early enough for every higher gap.
func (v *view) fill(gaps []gap) Result {
	candidates := v.candidates()
	used := make([]int, len(candidates))
	steps := 0
	var try func(index int, left kafka.Offset, from int) Result
	try = func(index int, left kafka.Offset, from int) Result {
		if left == 0 {
			if index++; index == len(gaps) {
				return Pass
			}
			left, from = gaps[index].to-gaps[index].from, 0
		}
		result := Fail
		for i := from; i < len(candidates); i++ {
			c := &candidates[i]
			if kafka.Offset(c.records) > left || used[i] == len(c.calls) ||
				c.calls[used[i]] >= gaps[index].before {
				continue
			}
			if steps++; steps > gapStepsMax {
				return Undecided
			}
			used[i]++
			tried := try(index, left-kafka.Offset(c.records), i)
			used[i]--
			if tried != Fail {
				return tried
			}
		}
		return result
	}
	return try(0, gaps[0].to-gaps[0].from, 0)
}

// candidates returns the batches that may have been appended but were never read, grouped by size,
// largest first.
func (v *view) candidates() []candidate {
	var all []candidate
	for i, p := range v.produces {
		unseen := v.unseen(i)
		if unseen == 0 {
			continue
		}
		at, exists := slices.BinarySearchFunc(all, len(p.Records),
			func(c candidate, records int) int { return cmp.Compare(records, c.records) })
		if !exists {
			all = slices.Insert(all, at, candidate{records: len(p.Records)})
		}
		for range unseen {
			all[at].calls = append(all[at].calls, p.Call)
		}
	}
	return all
}

// unseen returns how many copies of a batch may be in the log besides the observed ones.
func (v *view) unseen(produce int) int {
	p := v.produces[produce]
	certain := p.Outcome == OK && p.Acks == AcksAll && p.Base >= 0 &&
		(p.Idempotent() || p.Sends <= 1)
	if certain || p.Outcome == Failed || len(p.Records) == 0 {
		return 0
	}
	copies := max(p.Sends, 1)
	if p.Idempotent() {
		copies = 1
	}
	return max(0, copies-v.placeCount(produce))
}
