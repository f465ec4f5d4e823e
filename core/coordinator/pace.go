package coordinator

// Pace lets a state machine yield during a long decision. It reports units of work, as defined by
// task.Pace. Other tasks may run during the call, but the coordinator's state does not change. A
// nil Pace does nothing.
type Pace func(units int)

// Work reports units of work.
func (f Pace) Work(units int) {
	if f != nil {
		f(units)
	}
}
