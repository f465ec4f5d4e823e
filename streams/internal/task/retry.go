package task

// retry is the task's state while it waits to repeat a step.
type retry struct{}

// Deadline returns the wall-clock time before which Tick does nothing, or Never.
func (t *Task) Deadline() int64 { return t.timerDeadline() }
