package simtest

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"odradek/core/base/units"
	"odradek/sim/apprun"
)

// shrinkRunsMax limits the runs that search for a shorter script.
const shrinkRunsMax = 50

const notExact = "The replay of this seed differed, so it is not exact and was not shrunk. " +
	"Look for state that outlives a run, real I/O, goroutines outside the test function, and " +
	"iteration over a map with pointer keys."

// minimize replays a failure on the seeded runtime. It returns a run that violates the same rule
// with as few of the faults as it can find, or else the original. Faults from Inject always stay. A
// failure by t.Error cannot be undone, so it is not shrunk.
func (s *search) minimize(original *outcome, faults apprun.NemesisConfig) *outcome {
	start := time.Now()
	if !s.repeats(original, faults) {
		original.replay = notExact
		return original
	}
	runTime := time.Since(start)
	original.replay = "The replay of this seed was exact."
	if len(original.Script) == 0 {
		return original
	}

	var best *outcome
	runs := 0
	fails := func(script []apprun.Fault) (failed, stop bool) {
		deadline, limited := s.t.Deadline()
		late := limited && time.Until(deadline) < 10*runTime
		if runs == shrinkRunsMax || late {
			return false, true
		}
		runs++
		o, err := s.runSeed(original.Report.Seed, apprun.NemesisConfig{Script: script})
		if err != nil || s.failedT() {
			return false, true
		}
		if !sameRule(o, original) {
			return false, false
		}
		o.Script = script
		best = o
		return true, false
	}
	minimal := shrinkList(original.Script, fails)
	if best == nil {
		fails(original.Script)
	}
	if best == nil {
		original.replay += " No script of its faults was found that repeats the failure."
		return original
	}
	if !s.repeats(best, apprun.NemesisConfig{Script: best.Script}) {
		original.replay = notExact
		return original
	}
	best.replay = describeShrinking(len(original.Script), best.Script, minimal)
	return best
}

// shrinkList removes ever smaller ranges from a failing list, and keeps each removal after which
// try reports a failure. The last list that has failed is therefore the shortest. No list is nil.
//
// It returns true once no single item can be removed, and false as soon as try reports stop.
func shrinkList[T any](items []T, try func([]T) (failed, stop bool)) (minimal bool) {
	for size := len(items); len(items) > 0; size = (min(size, len(items)) + 1) / 2 {
		before := len(items)
		// Later items go first, because their removal does not change what the earlier ones do.
		for end := len(items); end > 0; end -= size {
			candidate := slices.Delete(slices.Clone(items), max(0, end-size), end)
			failed, stop := try(candidate)
			if stop {
				return false
			}
			if failed {
				items = candidate
			}
		}
		if size == 1 && len(items) == before {
			break
		}
	}
	return true
}

// repeats reports whether another run with the same seed and faults is identical.
func (s *search) repeats(o *outcome, faults apprun.NemesisConfig) bool {
	again, err := s.runSeed(o.Report.Seed, faults)
	return err == nil && sameRule(again, o) && again.Report.Hash == o.Report.Hash
}

func sameRule(o, failure *outcome) bool {
	return o.Verdict == apprun.Fail && ruleOf(o.Err) == ruleOf(failure.Err)
}

func describeShrinking(before int, script []apprun.Fault, minimal bool) string {
	var b strings.Builder
	fmt.Fprintf(&b, "Shrunk from %s to %d", units.Plural(int64(before), "fault"), len(script))
	if !minimal {
		b.WriteString(" (the search ended early)")
	}
	b.WriteString("; the replay was exact. To run only these faults, add to Config:\n")
	b.WriteString("\tScript: []string{\n")
	for _, text := range scriptText(script) {
		fmt.Fprintf(&b, "\t\t%q,\n", text)
	}
	b.WriteString("\t},")
	return b.String()
}

// scriptText never returns nil, which would select random faults.
func scriptText(script []apprun.Fault) []string {
	texts := make([]string, len(script))
	for i, f := range script {
		texts[i] = f.String()
	}
	return texts
}
