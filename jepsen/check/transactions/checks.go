package transactions

import (
	"fmt"
	"slices"

	"odradek/jepsen/check"
)

// Check is a guarantee that is verified for a history.
type Check struct {
	// Name identifies the check. The prefix is T- for transaction safety, P- for producer guarantees
	// and TL- for liveness.
	Name string
	// Doc states the guarantee in one or two sentences.
	Doc string
	// check returns the violations.
	check func(v *view) []finding
}

// finding is a violation without its check.
type finding struct {
	about, sentence string
	operations      []int
}

func found(about string, operations []int, format string, args ...any) finding {
	return finding{about, fmt.Sprintf(format, args...), operations}
}

// Checks returns every check, in the order in which violations are reported.
func Checks() []Check { return slices.Concat(recordChecks(), readChecks(), groupChecks()) }

// violationsMax limits the violations reported per check, to keep reports readable.
const violationsMax = 3

// Run applies every check to a history.
func Run(h *History) check.Verdict {
	var verdict check.Verdict
	v := newView(h)
	for _, c := range Checks() {
		findings := c.check(v)
		for _, f := range findings[:min(len(findings), violationsMax)] {
			verdict.Violations = append(verdict.Violations, check.Violation{Check: c.Name,
				Sentence: f.about + ": " + f.sentence, Operations: f.operations,
				About: f.about, Expected: c.Doc, Came: f.sentence})
		}
	}
	verdict.Add(check.Verdict{Open: v.open()})
	return verdict
}
