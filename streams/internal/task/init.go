package task

// OnInit calls hook in the first step after each start of the task. These hooks run in reverse
// topological order, so that an operator is initialized before it receives the output of another.
func (o *Operator) OnInit(hook func()) { o.hooks.init = append(o.hooks.init, hook) }

// Init runs the hooks of OnInit, unless they have completed. Until then, the task runs no other
// step. A failure stops the task under every policy. Init returns the same results as Process.
func (t *Task) Init(now int64) (*Step, error) {
	if !t.needsInit {
		return nil, nil
	}
	t.step = Step{Kind: InitStep, Now: now}
	return t.run(nil)
}
