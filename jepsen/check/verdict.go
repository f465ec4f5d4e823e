package check

import (
	"fmt"
	"slices"
	"strings"

	"odradek/core/kafka"
)

// Result is the outcome of a check of a history.
type Result uint8

const (
	// Pass means that there is no violation and every check was conclusive.
	Pass Result = iota
	// Fail means that the history violates a guarantee.
	Fail
	// Undecided means that no violation was found, but the history is inconclusive. It is not a pass.
	Undecided
)

// String returns "pass", "fail" or "undecided".
func (r Result) String() string { return [...]string{"pass", "fail", "undecided"}[r] }

// Add merges another history's verdict into this one and keeps the worse result.
func (verdict *Verdict) Add(other Verdict) {
	verdict.Violations = append(verdict.Violations, other.Violations...)
	verdict.Open = append(verdict.Open, other.Open...)
	verdict.close()
}

// Violation is an observation that contradicts a guarantee.
type Violation struct {
	// Check is the name of the check that found it.
	Check string
	// Sentence describes the observation and the contradiction.
	Sentence string
	// Operations holds the IDs of the operations involved.
	Operations []int
	// About names the partition or the group, as "stable-0-1" or "group readers".
	About string
	// Expected is the violated guarantee. Came is the observation, which is Sentence without the About
	// prefix.
	Expected, Came string
}

// String formats the violation as one line.
func (v Violation) String() string { return v.Check + ": " + v.Sentence }

// Verdict is the result of Run.
type Verdict struct {
	Result     Result
	Violations []Violation
	// Open lists the reasons why the history is inconclusive.
	Open []string
}

// String returns the result, the violations and the Open reasons, one per line.
func (v Verdict) String() string {
	lines := []string{v.Result.String()}
	for _, violation := range v.Violations {
		lines = append(lines, violation.String())
	}
	return strings.Join(append(lines, v.Open...), "\n")
}

// violationsMax limits the violations reported per check and partition, to keep reports readable.
const violationsMax = 3

// Check is a guarantee that is verified for each partition of a history.
type Check struct {
	// Name is the short, stable identifier used in violations.
	Name string
	// Doc states the guarantee in one or two sentences.
	Doc string
	// check returns the violations in one partition.
	check func(v *view) []finding
}

// finding is a Violation without its check and partition.
type finding struct {
	sentence   string
	operations []int
}

func found(operations []int, format string, args ...any) finding {
	return finding{fmt.Sprintf(format, args...), operations}
}

// plural formats a count with its noun.
func plural(count int, noun string) string {
	if count == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", count, noun)
}

// span formats the offsets [from, to), followed by "was" or "were".
func span(from, to kafka.Offset) string {
	if to == from+1 {
		return fmt.Sprintf("offset %d was", from)
	}
	return fmt.Sprintf("offsets %d to %d were", from, to-1)
}

// Run applies every check to a history.
func Run(h *History) Verdict {
	var verdict Verdict
	for _, v := range views(h) {
		v.run(Checks(), &verdict)
		verdict.addOpen(v)
	}
	verdict.close()
	return verdict
}

// run applies checks to one partition.
func (v *view) run(checks []Check, verdict *Verdict) {
	for _, c := range checks {
		if v.ambiguous {
			return
		}
		findings := c.check(v)
		v.failed = v.failed || len(findings) > 0
		for _, f := range findings[:min(len(findings), violationsMax)] {
			verdict.Violations = append(verdict.Violations, Violation{Check: c.Name,
				Sentence: v.name + ": " + f.sentence, Operations: f.operations,
				About: v.name, Expected: c.Doc, Came: f.sentence})
		}
	}
}

// addOpen records the reasons why a partition's history is inconclusive.
func (verdict *Verdict) addOpen(v *view) {
	for _, sentence := range v.open {
		verdict.Open = append(verdict.Open, v.name+": "+sentence)
	}
}

// close derives Result from the violations and the Open reasons.
func (verdict *Verdict) close() {
	switch {
	case len(verdict.Violations) > 0:
		verdict.Result = Fail
	case len(verdict.Open) > 0:
		verdict.Result = Undecided
	}
}

// Checks returns every check, in the order in which violations are reported.
func Checks() []Check {
	return slices.Concat(contentChecks(), orderChecks(), readChecks(), boundChecks(),
		compactionChecks())
}
