package check

import (
	"cmp"
	"fmt"
	"math/rand/v2"

	"github.com/anishathalye/porcupine"
)

// This package's checks derive the order of operations from offsets, without searching. This file
// cross-checks their verdict with Porcupine, an independent linearizability checker that searches
// all orders. If the two disagree, one of them has a bug, which is reported as a separate
// violation.
//
// Search time is quadratic in the number of operations and grows far faster with their concurrency.
// A partition's history is therefore split into windows at points where no operation is in flight;
// see window.go. Each window's initial state follows from the preceding windows.

// SecondOpinion names the violation that indicates a bug in the checker: the offset-based checks
// and Porcupine's search disagree about a partition.
//
// Rule second-opinion: The checks of a history and Porcupine's exhaustive search reach the same
// verdict. A violation is a bug in one of the two, not in the broker.
const SecondOpinion = "second-opinion"

// SecondOpinionGuarantee describes the guarantee that a SecondOpinion violation breaks.
const SecondOpinionGuarantee = "The checks and a search through all orders come to one verdict."

const (
	// windowOperationsMin is the minimum number of operations in a window. In a smaller window, the
	// setup costs more than the search.
	windowOperationsMin = 128
	// windowOperationsMax is the maximum number of operations in a window. It bounds memory: for each
	// search step, Porcupine keeps a bit set with one bit per operation.
	windowOperationsMax = 5000
	// windowOpenMax limits the concurrent operations in a window. Searching 2,000 operations takes 0.2
	// s at a concurrency of 15, and 13 s at 30.
	windowOpenMax = 15
	// windowUnseenMax limits the batches in a window that may have been appended but were never read.
	// Each doubles the cost of a failing search.
	windowUnseenMax = 4
	// searchStepsMax limits the calls of the model in one search. It counts steps and not time, so
	// that the verdict is the same on every machine.
	searchStepsMax = 50_000_000
)

// Search configures the linearizability search. The zero value searches every window that fits.
type Search struct {
	// Seed seeds the random choice of windows to search when the history has more than OperationsMax
	// operations.
	Seed uint64
	// OperationsMax limits the number of operations searched; 0 means no limit. It does not apply to
	// partitions that fail a check.
	OperationsMax int
	// windowMin and stepsMax, if non-zero, override windowOperationsMin and searchStepsMax.
	windowMin, stepsMax int
}

// Searched reports how much of a history was searched.
type Searched struct {
	// Windows and Operations count the searched windows and their operations.
	Windows, Operations int
	// Wide counts the windows skipped for too many concurrent operations, and Left those skipped
	// because of Search.OperationsMax.
	Wide, Left int
}

// Add adds the counts of another history.
func (s *Searched) Add(other Searched) {
	s.Windows += other.Windows
	s.Operations += other.Operations
	s.Wide += other.Wide
	s.Left += other.Left
}

// RunSearched is like Run, but cross-checks the verdict with a linearizability search. A search
// that needs too many steps yields Undecided.
func RunSearched(h *History, s Search) (Verdict, Searched) {
	return s.run(views(h), Checks())
}

// run applies the checks to the views, and cross-checks the result with a search.
func (s Search) run(all []*view, checks []Check) (Verdict, Searched) {
	var verdict Verdict
	var windows []*window
	for _, v := range all {
		v.run(checks, &verdict)
		if !v.ambiguous {
			windows = append(windows, v.windows(cmp.Or(s.windowMin, windowOperationsMin))...)
		}
	}
	searched := s.choose(windows)
	for _, w := range windows {
		if w.chosen {
			w.result = w.search(s)
		}
	}
	compare(windows, &verdict)
	for _, v := range all {
		verdict.addOpen(v)
	}
	verdict.close()
	return verdict, searched
}

// Order searches for a linearization of operations under a model. The result is Unknown if that
// takes too many steps. The model must have a Step function and no partitions.
func (s Search) Order(model porcupine.Model, all []porcupine.Operation) porcupine.CheckResult {
	stepsLeft := cmp.Or(s.stepsMax, searchStepsMax)
	step := model.Step
	model.StepContext = nil
	model.Step = func(state, input, output any) (bool, any) {
		stepsLeft--
		if stepsLeft < 0 {
			return false, state // with every step rejected, Porcupine backtracks to the start and ends
		}
		return step(state, input, output)
	}
	switch {
	case porcupine.CheckOperations(model, all):
		return porcupine.Ok
	case stepsLeft < 0:
		return porcupine.Unknown
	}
	return porcupine.Illegal
}

// choose marks the windows to search.
func (s Search) choose(windows []*window) (searched Searched) {
	order := rand.New(rand.NewPCG(s.Seed, uint64(len(windows)))).Perm(len(windows))
	for _, i := range order {
		w := windows[i]
		switch {
		case !w.fits():
			searched.Wide++
		case s.OperationsMax > 0 && !w.view.failed &&
			searched.Operations+len(w.operations) > s.OperationsMax:
			searched.Left++
		default:
			w.chosen = true
			searched.Windows++
			searched.Operations += len(w.operations)
		}
	}
	return searched
}

// compare reports the partitions on which the checks and the search disagree.
func compare(windows []*window, verdict *Verdict) {
	disagree := func(v *view, format string, args ...any) {
		observed := fmt.Sprintf(format, args...)
		verdict.Violations = append(verdict.Violations, Violation{
			Check: SecondOpinion, Sentence: v.name + ": " + observed, About: v.name,
			Expected: SecondOpinionGuarantee, Came: observed})
	}
	for first := 0; first < len(windows); {
		v, whole := windows[first].view, true
		next := first
		for ; next < len(windows) && windows[next].view == v; next++ {
			w := windows[next]
			switch {
			case !w.chosen:
				whole = false
			case w.result == porcupine.Illegal:
				whole = false
				if !v.failed {
					disagree(v, "the search found no linearization of the %d operations between events %d and "+
						"%d, but no check failed", len(w.operations), w.from, w.to)
				}
			case w.result == porcupine.Unknown:
				whole = false
				v.open = append(v.open, fmt.Sprintf("the linearizability search of %d operations between "+
					"events %d and %d took too many steps", len(w.operations), w.from, w.to))
			}
		}
		if v.inverted && whole {
			disagree(v, "the sweep found two operations in the wrong order, but the search found a "+
				"linearization")
		}
		first = next
	}
}
