package checks

import "odradek/core/kafka"

// Feature is something that a run has reached.
type Feature struct {
	// Class is "transition", "pair" (a transition soon after a fault) or "state".
	Class string `json:"class"`
	Name  string `json:"name"`
	// Moment is one of the feature's occurrences.
	Moment Moment `json:"moment"`
}

// The values of Feature.Class.
const (
	classTransition = "transition"
	classPair       = "pair"
	classState      = "state"
)

// Moment is an occurrence of a transition, from which a run can branch.
type Moment struct {
	// Transition and Node are the values for sim.SecondEvent.
	Transition string        `json:"transition"`
	Node       int           `json:"node"`
	At         kafka.Instant `json:"at"`
	// Events counts the simulator events so far, which is the cost of replaying the prefix.
	Events uint64 `json:"events"`
	// InFaults is set in the fault phase. A second event at another time has no effect.
	InFaults bool `json:"in_faults,omitempty"`
}
