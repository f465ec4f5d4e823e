package apprun

import (
	"fmt"
	"strings"

	"odradek/core/base/readable"
	"odradek/sim/apprun/bridge"
)

// The rules of a violation, besides the guarantees.
const (
	ruleOrder         = "order-per-key"
	ruleReadCommitted = "read-committed"
	ruleCommits       = "commits-reach-the-end"
	ruleUserCheck     = "check"
)

// Violation is the error for an application that has broken its guarantee.
type Violation struct {
	Rule               string
	Expected, Observed string
	// Detail has further lines, or is empty.
	Detail string
	// Record is the ID of one affected record, and Story is what happened to it. The story is empty
	// if the user's check has named no record.
	Record string
	Story  []bridge.Event

	// cause is the error of the user's check, or nil.
	cause error
	// mayBeFiltered is set for a loss that a control run must confirm.
	mayBeFiltered bool
}

// Error returns the violation and its story, in several lines.
func (v *Violation) Error() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s is violated: %s", v.Rule, readable.Line(v.Observed))
	if v.Detail != "" {
		b.WriteString("\n" + v.Detail)
	}
	if len(v.Story) > 0 {
		fmt.Fprintf(&b, "\nWhat happened to record %.80q:", v.Record)
	}
	for _, e := range v.Story {
		fmt.Fprintf(&b, "\n%v", e)
	}
	return b.String()
}

// Unwrap returns the error of the user's check, if any.
func (v *Violation) Unwrap() error { return v.cause }
