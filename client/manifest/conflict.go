package manifest

import (
	"fmt"
	"strings"

	"odradek/client/gateway"
)

// ErrIncompatible is wrapped by every error about a change that an instance cannot follow.
const ErrIncompatible gateway.PermanentError = "incompatible change"

// Action is a way to resolve a conflict. Its value is the name of a method of streams.Topology.
type Action string

// The actions.
const (
	DiscardStore       Action = "DiscardStore"
	DiscardRepartition Action = "DiscardRepartition"
	DiscardOffsets     Action = "DiscardOffsets"
	Keep               Action = "Keep"
)

// Declaration is a user's decision about a conflict. It is effective only in the first deployment
// that contains it, so leaving it in the code does not decide later conflicts.
type Declaration struct {
	Action Action `json:"action"`
	Name   string `json:"name"`
	Reason string `json:"reason"`
}

// String returns the call that makes the declaration.
func (d Declaration) String() string {
	return fmt.Sprintf("%s(%q, %q)", d.Action, d.Name, d.Reason)
}

// Conflict is a difference that would give wrong results.
type Conflict struct {
	Subject    string // such as `store "counts"`
	Difference string
	Choices    []string // each says what it achieves, and how
}

// ConflictError lists the conflicts that stop an instance.
type ConflictError struct {
	Application string
	Conflicts   []Conflict
}

// Error lists each difference with its choices.
func (e *ConflictError) Error() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s of application %q:", ErrIncompatible, e.Application)
	for _, c := range e.Conflicts {
		fmt.Fprintf(&b, "\n- %s: %s", c.Subject, c.Difference)
		for _, choice := range c.Choices {
			fmt.Fprintf(&b, "\n    %s", choice)
		}
	}
	fmt.Fprintf(&b, "\nAlternatively, to delete all state and reprocess the input, stop all "+
		"instances and run: odradek streams reset %s --execute", e.Application)
	return b.String()
}

// Unwrap returns ErrIncompatible.
func (e *ConflictError) Unwrap() error { return ErrIncompatible }
