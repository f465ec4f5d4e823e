// Package pace lets the group coordinator's state machines yield during a long decision.
package pace

// Func reports units of work, as defined by task.Pace. Other tasks may run during the call, but the
// coordinator's state does not change. A nil Func does nothing.
type Func func(units int)

// Work reports units of work.
func (f Func) Work(units int) {
	if f != nil {
		f(units)
	}
}
