package task

import "odradek/internal/gateway"

// Step describes one unit of processing. Together with the task's state, it determines the result.
type Step struct {
	Kind       StepKind
	Now        int64          // wall-clock time
	Topic      string         // set for a RecordStep
	Record     gateway.Record // set for a RecordStep
	StreamTime int64          // the new stream time of an IdleStep
	Lag        int64          // a TickStep fires only the timers that were due at Now minus Lag
	Rejected   Rejected
}

// StepKind is the cause of a step.
type StepKind uint8

// The kinds of step, run by Process, Tick, Advance and Flush respectively.
const (
	RecordStep StepKind = iota
	TickStep
	IdleStep
	FlushStep
)

// Process processes the earliest queued record, if Ready. It returns the completed step, which is
// valid until the next step, or nil if no record was ready or the step failed.
//
// After a *Failure the step has been rolled back, and earlier steps can still be committed. Any
// other error comes from a store, and the transaction must be aborted.
func (t *Task) Process(now int64) (*Step, error) {
	if !t.Ready() {
		return nil, nil
	}
	t.ResetIdle()
	in := t.earliestInput()
	t.step = Step{Kind: RecordStep, Now: now, Topic: in.Topic, Record: in.records[in.head]}
	step, err := t.run(in)
	if err == nil {
		in.pop()
	}
	return step, err
}

// Tick fires a bounded number of due wall-clock timers. It returns the same results as Process.
func (t *Task) Tick(now int64) (*Step, error) {
	if now < t.Deadline() {
		return nil, nil
	}
	t.step = Step{Kind: TickStep, Now: now}
	return t.run(nil)
}

// Flush emits the output that operators hold back until a commit. It returns the same results as
// Process, but the task must not be committed after any error.
func (t *Task) Flush(now int64) (*Step, error) {
	if !t.dirty || len(t.hooks.flush) == 0 {
		return nil, nil
	}
	t.step = Step{Kind: FlushStep, Now: now}
	return t.run(nil)
}

// Apply runs a given step, bypassing the input queues, which must be empty.
func (t *Task) Apply(step Step) error {
	t.step = step
	in := t.Input(step.Topic)
	_, err := t.run(in)
	if err == nil && in != nil {
		t.ResetIdle()
		in.next = step.Record.Offset + 1
	}
	return err
}

// run executes t.step atomically.
func (t *Task) run(in *Input) (*Step, error) {
	for _, s := range t.stores {
		s.Savepoint()
	}
	t.runHooks(t.hooks.begin)
	t.saved = t.saved[:0]
	start := t.save()
	var stop *Failure
	if err := t.try(func() { t.execute(in) }); err != nil {
		t.rollback(start)
		_, stops := err.(fatalFailure)
		if failure := t.stepFailure(err); stops || t.config.Policy.stops(err) {
			stop = failure
		} else {
			t.tolerate(failure, t.step.Record)
		}
	}
	for _, s := range t.stores {
		if err := s.Err(); err != nil {
			return nil, err
		}
	}
	if stop != nil {
		return nil, stop
	}
	if in != nil {
		t.counters.Processed++
	}
	t.dirty = true
	t.sendOutput()
	t.reportFailures()
	return &t.step, nil
}

// savepoint is a state within a step to which the task can return. Savepoints nest.
type savepoint struct {
	saved             int // start in Task.saved of the variables' values, followed by the store marks
	outputs, failures int
	streamTime        int64
	late, dropped     int64
	expired           int64
}

func (t *Task) save() savepoint {
	p := savepoint{
		saved: len(t.saved), outputs: len(t.output.records), failures: len(t.failures),
		streamTime: t.streamTime, late: t.counters.Late, dropped: t.counters.Dropped,
		expired: t.counters.Expired,
	}
	for _, v := range t.variables {
		t.saved = append(t.saved, *v.value)
	}
	for _, s := range t.stores {
		t.saved = append(t.saved, int64(s.Mark()))
	}
	return p
}

func (t *Task) rollback(p savepoint) {
	saved := t.saved[p.saved:]
	for i, v := range t.variables {
		*v.value = saved[i]
	}
	for i, s := range t.stores {
		s.RollbackTo(int(saved[len(t.variables)+i]))
	}
	t.setStreamTime(p.streamTime)
	t.output.records, t.failures = t.output.records[:p.outputs], t.failures[:p.failures]
	t.counters.Late, t.counters.Dropped, t.counters.Expired = p.late, p.dropped, p.expired
	t.runHooks(t.hooks.rollback)
}
