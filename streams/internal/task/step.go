package task

import (
	"slices"

	"odradek/client/gateway"
)

// Step describes one unit of processing. Together with the task's state, it determines the result.
type Step struct {
	Kind       StepKind
	Now        int64          // wall-clock time
	Topic      string         // set for a RecordStep
	Record     gateway.Record // set for a RecordStep
	StreamTime int64          // the time to which an IdleStep or a ClosingStep advances
	Node       int            // the ID of the closer of a ClosingStep
	Lag        int64          // in a TickStep, the time of WallClock is Now minus Lag
	Rejected   Rejected
	Abandoned  []Abandoned
	Routes     []Route // sorted by topic; the step adds the missing ones
	// Eager limits what a transient error can undo: operators hold nothing back until the flush, which
	// cannot be repeated, and a TickStep fires one timer of each processor and clock.
	Eager bool
	// Decided means that Abandoned lists all work that exceeded Policy.RetryFor, so a replay retries
	// any other work regardless of that limit.
	Decided bool
	// Labelled means that the output to ordered topics carries OrderTime; see package watermark.
	Labelled  bool
	OrderTime int64
}

// StepKind is the cause of a step.
type StepKind uint8

// The kinds of step, run by Process, Tick, Advance, Flush, Init and Close respectively.
const (
	RecordStep StepKind = iota
	TickStep
	IdleStep
	FlushStep
	InitStep
	ClosingStep
)

// Process calls Close if a closer is due, and otherwise processes the earliest queued record, if
// Runnable. It returns the completed step, which is valid until the next step. It returns nil if no
// record was ready, if the step failed, or if the step was rolled back to be repeated later.
//
// After a *Failure the step has been rolled back, and earlier steps can still be committed. Any
// other error comes from a store, and the transaction must be aborted.
func (t *Task) Process(now int64) (*Step, error) {
	t.retry.endWait(now)
	if t.retry.waiting {
		return nil, nil
	}
	if c, _ := t.dueCloser(); c != nil {
		return t.Close(now)
	}
	t.step.Now = now // for Input.peekTime
	in, undecodable := t.nextInput()
	if in == nil {
		return nil, nil
	}
	t.ResetIdle()
	// Setting the fields in place saves a copy of the whole step for each record.
	t.step = Step{}
	t.step.Kind, t.step.Now, t.step.Topic = RecordStep, now, in.Topic
	t.step.OrderTime = in.clock
	in.peek(&t.step.Record)
	step, err := t.runWith(in, func() {
		if undecodable != nil {
			t.fail(undecodable)
		}
		t.execute(in)
	})
	in.decoded = false // an abandoned record has not been executed
	if step != nil {
		in.pop()
	}
	if step != nil && !t.skipped {
		in.clock = step.OrderTime
		t.order.last = step.OrderTime
	}
	return step, err
}

// nextInput returns the input whose head record is processed next, and the error if that record
// failed to decode. The step must fail with this error: a second attempt to decode might succeed,
// and the record would then overtake earlier ones of the other inputs. The input is nil if no
// record is ready.
func (t *Task) nextInput() (*Input, error) {
	switch {
	case t.order.merges:
		return t.nextMerged()
	case !t.Ready():
		return nil, nil
	case len(t.inputs) == 1:
		return t.inputs[0], nil
	case !t.synchronous():
		if in, err := t.decodeHeads(); err != nil {
			return in, err
		}
	}
	return t.earliestInput(), nil
}

// decodeHeads returns the first input whose head record fails to decode, and the error.
func (t *Task) decodeHeads() (*Input, error) {
	for _, in := range t.busyInputs() {
		if in.undecoded() {
			t.caught = nil
			in.peekTime()
			if t.caught != nil {
				return in, t.caught
			}
		}
	}
	return nil, nil
}

// Tick fires a bounded number of due wall-clock timers, or calls Init if that is outstanding. It
// returns the same results as Process.
func (t *Task) Tick(now int64) (*Step, error) {
	if t.retry.endWait(now); now < t.Deadline() {
		return nil, nil
	}
	if t.needsInit {
		return t.Init(now)
	}
	t.step = Step{Kind: TickStep, Now: now}
	return t.run(nil)
}

// Flush emits the output that operators hold back until a commit. It returns the same results as
// Process or an *UnflushedError, but the task must not be committed after any error.
func (t *Task) Flush(now int64) (*Step, error) {
	if !t.dirty || len(t.hooks.flush) == 0 {
		return nil, nil
	}
	t.step = Step{Kind: FlushStep, Now: now}
	t.extendContext()
	defer t.restoreContext()
	return t.run(nil)
}

// Apply runs a given step, bypassing the input queues, which must be empty. The task must be
// synchronous; see Routes.
func (t *Task) Apply(step Step) error {
	t.step, t.step.Routes = step, slices.Clone(step.Routes)
	in := t.Input(step.Topic)
	_, err := t.run(in)
	if err == nil && in != nil {
		t.ResetIdle()
		in.next = step.Record.Offset + 1
	}
	return err
}

// run executes t.step atomically.
func (t *Task) run(in *Input) (*Step, error) { return t.runWith(in, func() { t.execute(in) }) }

func (t *Task) runWith(in *Input, execute func()) (*Step, error) {
	if t.needsInit && t.step.Kind != InitStep {
		return nil, nil
	}
	if r := &t.retry; (r.stalled || r.eager) && !r.admit(&t.step) {
		return nil, nil
	}
	for _, s := range t.stores {
		s.Savepoint()
	}
	t.runHooks(t.hooks.begin)
	t.step.Decided = t.step.Decided || !t.synchronous()
	t.saved, t.isolated = t.saved[:0], 0
	whole := work{node: -1, what: t.step.Topic, position: t.step.Record.Offset}
	start := t.save()
	failed := t.attempt(&whole, start, execute)
	if t.needsInit && failed != nil && !endsStep(failed) {
		failed = fatalFailure{t.stepFailure(unskippable{failed})}
	}
	t.skipped = failed != nil && !endsStep(failed) && !t.config.Policy.stops(failed)
	if t.skipped {
		t.tolerate(t.stepFailure(failed), t.step.Record)
		failed = nil
	}
	for _, s := range t.stores {
		if err := s.Err(); err != nil {
			return nil, err
		}
	}
	if s, ok := failed.(suspension); ok {
		return nil, t.suspend(s)
	} else if failed != nil {
		return nil, t.stepFailure(failed)
	}
	if t.retry.stalled {
		t.retry.complete(&t.step)
	}
	if in != nil {
		t.counters.Processed++
	}
	t.needsInit = false
	if in != nil && !t.skipped && t.counters.Dropped == start.dropped {
		in.noteTime()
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
