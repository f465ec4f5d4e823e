package groups

import (
	"fmt"
	"slices"

	"odradek/jepsen/check"
)

// Invariant is a guarantee that is verified for each group of a history.
type Invariant struct {
	// Name identifies the invariant. The prefix is G- for safety and GL- for liveness.
	Name string
	// Doc states the guarantee in one or two sentences.
	Doc string
	// check returns the violations in one group.
	check func(v *view) []finding
}

// finding is a violation without its invariant and group.
type finding struct {
	sentence   string
	operations []int
}

func found(operations []int, format string, args ...any) finding {
	return finding{fmt.Sprintf(format, args...), operations}
}

// Invariants returns every invariant, in the order in which violations are reported.
func Invariants() []Invariant {
	return slices.Concat(memberInvariants(), descriptionInvariants(), offsetInvariants(),
		livenessInvariants())
}

// violationsMax limits the violations reported per invariant and group, to keep reports readable.
const violationsMax = 3

// Run checks a history against every invariant.
func Run(h *History) check.Verdict {
	var verdict check.Verdict
	for _, v := range views(h) {
		v.run(&verdict)
		v.addOpen(&verdict)
	}
	return verdict
}

// run checks one group against every invariant.
func (v *view) run(verdict *check.Verdict) {
	for _, invariant := range Invariants() {
		findings := invariant.check(v)
		for _, f := range findings[:min(len(findings), violationsMax)] {
			verdict.Add(violation(invariant.Name, invariant.Doc, v.group, f))
		}
	}
}

func violation(name, guarantee string, group Group, f finding) check.Verdict {
	about := fmt.Sprintf("group %s", group)
	return check.Verdict{Result: check.Fail, Violations: []check.Violation{{
		Check: name, Sentence: about + ": " + f.sentence, Operations: f.operations,
		About: about, Expected: guarantee, Came: f.sentence}}}
}

// addOpen records the reasons why a group's history is inconclusive.
func (v *view) addOpen(verdict *check.Verdict) {
	for _, sentence := range v.open {
		verdict.Add(check.Verdict{Result: check.Undecided,
			Open: []string{fmt.Sprintf("group %s: %s", v.group, sentence)}})
	}
}
