package main

import (
	"cmp"
	"fmt"
	"slices"
)

// finding is one violation of a rule.
type finding struct {
	file string // relative to the root, with slashes
	line int
	rule string
	// problem describes the violation, and instead suggests a fix.
	problem string
	instead string
}

// String formats the finding as file:line: rule: problem -> fix.
func (f finding) String() string {
	return fmt.Sprintf("%s:%d: %s: %s -> %s", f.file, f.line, f.rule, f.problem, f.instead)
}

func sortFindings(all []finding) []finding {
	slices.SortFunc(all, func(a, b finding) int {
		return cmp.Or(cmp.Compare(a.file, b.file), cmp.Compare(a.line, b.line),
			cmp.Compare(a.rule, b.rule), cmp.Compare(a.problem, b.problem))
	})
	return slices.Compact(all)
}
