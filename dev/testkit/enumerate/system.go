package enumerate

import "fmt"

// Action is something that can happen next. Its label is the name, followed by the subject if any.
type Action struct {
	name    string
	subject any
	// Do performs the action.
	Do func()
}

// Actions is a list of actions.
type Actions []Action

// Add appends an action. The subject is formatted only for a trace, and may be nil.
func (a *Actions) Add(name string, subject any, do func()) {
	*a = append(*a, Action{name, subject, do})
}

// String returns the label.
func (a Action) String() string {
	if a.subject == nil {
		return a.name
	}
	return fmt.Sprintf("%s %v", a.name, a.subject)
}

// Take picks one of the actions, as Pick does, and performs it.
func (c *Case) Take(actions Actions, free int) {
	actions[c.Pick(len(actions), free, func(i int) string { return actions[i].String() })].Do()
}

// System is a set of state machines that exchange messages.
type System interface {
	// Events adds what is due, such as deliveries and flush completions, with the default first.
	Events(*Actions)
	// Faults adds what could go wrong now.
	Faults(*Actions)
	// Check fails the case if an invariant is violated.
	Check()
	// Fingerprint identifies the state; see Case.Visited.
	Fingerprint() uint64
}

// Order selects the orders of events that are no deviations.
type Order string

// The orders.
const (
	DefaultOrder Order = "default order"
	EveryOrder   Order = "every order"
)

// actionsMax is the length at which Play reports a livelock.
const actionsMax = 1000

// Play runs a system through a script, and checks it after every action. By default, a step of the
// script waits until no event is due. A fault or an early step is a deviation. Play returns false
// if the case has merged with another, and true if the script has ended and no event is due.
func (c *Case) Play(s System, script Actions, order Order) (finished bool) {
	var actions Actions
	step := func() {
		script[0].Do()
		script = script[1:]
	}
	fingerprint := func() uint64 { return mix(s.Fingerprint(), uint64(len(script))) }
	for range actionsMax {
		if c.Visited(fingerprint) {
			return false
		}
		actions = actions[:0]
		s.Events(&actions)
		free := 1
		if order == EveryOrder {
			free = max(1, len(actions))
		}
		if len(script) > 0 {
			actions.Add("script:", &script[0], step)
		}
		if len(actions) == 0 {
			return true
		}
		s.Faults(&actions)
		c.Take(actions, free)
		s.Check()
	}
	c.Fatalf("events are still due after %d actions", actionsMax)
	return false
}
