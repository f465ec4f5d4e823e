package transactions

import (
	"fmt"
	"slices"

	"odradek/jepsen/check"
)

// Check is one promise that a history is held against.
type Check struct {
	// Name is T- for what transactions promise, P- for what producers do, TL- for what has to happen
	// in time.
	Name string
	// Doc states the guarantee in one or two sentences.
	Doc string
	// check says what cannot be.
	check func(v *view) []finding
}

// finding is a violation in the making.
type finding struct {
	about, sentence string
	operations      []int
}

func found(about string, operations []int, format string, args ...any) finding {
	return finding{about, fmt.Sprintf(format, args...), operations}
}

// Checks returns every check, in the order in which violations are reported.
func Checks() []Check { return slices.Concat(recordChecks(), readChecks(), groupChecks()) }

// violationsMax is how many violations one check reports: the first few tell the story.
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
