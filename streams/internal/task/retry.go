package task

import (
	"errors"
	"fmt"
	"time"

	"odradek/netio/wait"
)

const (
	// The delay before work is repeated doubles from backoffMin to backoffMax.
	backoffMin = 50 * time.Millisecond
	backoffMax = 10 * time.Second
	// outageBackoffMax is lower, because one step can meet the outages of many codecs in turn.
	outageBackoffMax = time.Second
	// immediateAttemptsMax is how often isolated work is attempted without a delay if suspending the
	// step would discard other work. Otherwise a step that fires a thousand timers would hardly ever
	// complete against a service that fails one call in a hundred.
	immediateAttemptsMax = 3
	// pausesMax is how often a repeated step pauses for one piece of work, for about 3 s in all.
	pausesMax = 6
	// synchronousAttemptsMax ends the retries of a synchronous task, which has no clock.
	synchronousAttemptsMax = 100
	// eagerMillis is how long an eager task stays so after its last transient error.
	eagerMillis = 10_000
)

// Transient marks an error after which the work is repeated; see streams.Transient.
type Transient struct{ Err error }

// Error returns the text of the cause.
func (e Transient) Error() string { return e.Err.Error() }

// Unwrap returns the cause.
func (e Transient) Unwrap() error { return e.Err }

func isTransient(err error) bool {
	_, ok := errors.AsType[Transient](err)
	return ok || IsOutage(err)
}

// Outage is a transient error of a service that a codec needs. It says nothing about the record, so
// Policy.RetryFor does not limit the retries.
type Outage struct{ Err error }

// Error returns the text of the cause.
func (e Outage) Error() string { return e.Err.Error() }

// Unwrap returns the cause.
func (e Outage) Unwrap() error { return e.Err }

// IsOutage reports whether err wraps an Outage.
func IsOutage(err error) bool {
	_, ok := errors.AsType[Outage](err)
	return ok
}

// retryFor returns the limit on retries after a transient error, like Policy.RetryFor.
func (t *Task) retryFor(err error) time.Duration {
	if IsOutage(err) {
		return 0
	}
	return t.config.Policy.RetryFor
}

// Abandoned is work that has failed with transient errors for Policy.RetryFor. The step does not
// run it again, and applies the policy to Err.
type Abandoned struct {
	Work string
	Err  error
}

// UnflushedError means that a flush met an error after which a step would be repeated. A flush
// cannot be rolled back, so the caller aborts the transaction and starts the task again with
// Routes.Eager. The cause is not wrapped, so that the caller cannot mistake it for its own error.
type UnflushedError struct{ cause error }

// Error describes the cause.
func (e *UnflushedError) Error() string {
	return "emit coalesced updates: " + e.cause.Error()
}

// suspension abandons a step so that it can be repeated. Isolate passes it on, and no policy
// applies to it.
type suspension struct {
	error
	until int64 // wall-clock time; Never if only Wake or a restart helps
}

// work is a step, or the argument of a call of Isolate.
type work struct {
	node       int // -1 for a step
	what       string
	key, value []byte
	position   int64 // the timestamp of isolated work, or the offset of a record
}

// id identifies the work across the repetitions of a step.
func (w *work) id() string {
	return fmt.Sprintf("%d %s %q %q %d", w.node, w.what, w.key, w.value, w.position)
}

// retry is the task's state while it repeats a step. It is lost when the task restarts.
type retry struct {
	stalled   bool // a step of this kind was suspended, and has not completed since
	kind      StepKind
	waiting   bool // no step but a flush runs before until
	until     int64
	failing   map[string]*failing // by work.id
	abandoned []Abandoned
	routes    int // the length of Step.Routes at the suspension

	eager      bool
	eagerUntil int64 // 0 before the first step
}

// failing describes the transient errors of one piece of work.
type failing struct {
	since  int64
	count  int
	pauses int
	outage bool // the latest error was an Outage
}

// Runnable reports whether Process would take a record: the task is Ready, and is not waiting to
// repeat a step.
func (t *Task) Runnable() bool { return !t.retry.waiting && t.Ready() }

// Deadline returns the wall-clock time before which Tick does nothing, or Never. A call of Tick
// also ends a wait that is over.
func (t *Task) Deadline() int64 {
	switch r := &t.retry; {
	case r.waiting:
		return r.until
	case t.needsInit:
		return 0
	case r.stalled && r.kind == RecordStep:
		return Never // timers do not overtake the record
	}
	return t.timerDeadline()
}

// Wake ends the wait of a step for which Routes.Lookup had no result.
func (t *Task) Wake() {
	if r := &t.retry; r.until == Never {
		r.waiting = false
	}
}

// SuspendedRoutes returns the number of topics in Step.Routes of the suspended step, if any.
func (t *Task) SuspendedRoutes() int { return t.retry.routes }

func (r *retry) endWait(now int64) {
	if r.waiting && now >= r.until {
		r.waiting = false
	}
}

// admit reports whether the step may run, and adds to it what earlier attempts have decided.
func (r *retry) admit(step *Step) bool {
	if step.Kind == FlushStep {
		return true
	}
	if r.eagerUntil == 0 {
		r.eagerUntil = step.Now + eagerMillis
	}
	r.eager = r.eager && (r.stalled || step.Now < r.eagerUntil)
	step.Eager, step.Abandoned = r.eager, r.abandoned
	r.endWait(step.Now)
	return !r.waiting
}

// suspend makes the task wait. The step has been rolled back.
func (t *Task) suspend(s suspension) error {
	if t.step.Kind == FlushStep {
		return &UnflushedError{s.error}
	}
	r := &t.retry
	r.stalled, r.kind, r.waiting, r.until = true, t.step.Kind, true, s.until
	r.routes = len(t.step.Routes)
	// A service that limits its rate might never accept all of a tick's timers in a row.
	r.eager = r.eager || r.kind == TickStep && t.isolated > 0
	return nil
}

// complete is called after each step that completes while the task is stalled.
func (r *retry) complete(step *Step) {
	if step.Kind == r.kind || step.Kind == RecordStep {
		*r = retry{eager: r.eager, eagerUntil: step.Now + eagerMillis}
	}
}

// attempt runs work that starts at a savepoint, and rolls it back if it fails. The error is a
// suspension, a fatalFailure, or subject to the policy.
func (t *Task) attempt(w *work, start savepoint, run func()) error {
	if len(t.step.Abandoned) > 0 {
		id := w.id()
		for _, a := range t.step.Abandoned {
			if a.Work == id {
				return a.Err
			}
		}
	}
	for attempts := 1; ; attempts++ {
		err := t.try(run)
		if err == nil {
			if len(t.retry.failing) > 0 && t.step.Kind != FlushStep {
				delete(t.retry.failing, w.id()) // RetryFor restarts with its next error
			}
			return nil
		}
		t.rollback(start)
		if err = t.classify(w, attempts, err); err != nil {
			return err
		}
	}
}

// classify returns the result of work whose latest attempt failed with err, or nil to attempt it
// again at once.
func (t *Task) classify(w *work, attempts int, err error) error {
	isolated, flushing := w.node >= 0, t.step.Kind == FlushStep
	switch {
	case endsStep(err):
		return err
	case t.context.Err() != nil:
		// Libraries report cancellation in many ways, so no error is trusted during a shutdown.
		if isolated && flushing && t.extendContext() {
			return nil
		}
		return suspension{err, Never}
	case isUnskippable(err):
		return fatalFailure{t.stepFailure(err)}
	case !isTransient(err) || t.retryFor(err) < 0:
		return err
	case t.synchronous():
		return t.simulateBackoff(attempts, err)
	case isolated && attempts < immediateAttemptsMax && (flushing || t.isolated > 0),
		isolated && !flushing && t.isolated > 0 && t.pause(w, t.retryFor(err)):
		t.counters.Retries++
		return nil
	}
	return t.backOff(w.id(), err)
}

// pause blocks before the next attempt of isolated work that follows other work of a repeated step,
// and reports whether it did. The timers and windows of one instant of stream time cannot be split
// among steps, and a service that limits its rate would never accept them all in a row. Work that
// keeps failing soon uses up its pauses, so that an outage does not hold up other tasks.
func (t *Task) pause(w *work, limit time.Duration) bool {
	r, sleep := &t.retry, t.config.Routes.Sleep
	if !r.stalled || sleep == nil || t.step.Kind == TickStep && !t.step.Eager {
		return false
	}
	f := t.failingWork(w.id())
	if f.pauses == pausesMax || limit > 0 && backoffTotal(f.pauses+1) > limit {
		return false
	}
	f.pauses++
	return sleep(wait.Backoff(f.pauses, backoffMin, backoffMax)) == nil
}

// failingWork returns the entry of retry.failing, which the first call creates.
func (t *Task) failingWork(id string) *failing {
	r := &t.retry
	if r.failing == nil {
		r.failing = map[string]*failing{}
	}
	if r.failing[id] == nil {
		r.failing[id] = &failing{since: t.step.Now}
	}
	return r.failing[id]
}

// backoffTotal returns the sum of the delays after a number of failures.
func backoffTotal(failures int) (total time.Duration) {
	for i := range failures {
		total += wait.Backoff(i+1, backoffMin, backoffMax)
	}
	return total
}

// endsStep reports whether err passes through Isolate.
func endsStep(err error) bool {
	switch err.(type) {
	case fatalFailure, suspension:
		return true
	}
	return false
}

// backOff returns the suspension that follows a transient error. Work that has failed for RetryFor
// is abandoned, and the step is repeated at once with that verdict, as a replay would run it.
func (t *Task) backOff(id string, err error) suspension {
	r, now, limit := &t.retry, t.step.Now, t.retryFor(err)
	f := t.failingWork(id)
	if IsOutage(err) { // it must not use up the time of the callbacks
		f.outage = true
	} else if f.outage {
		f.outage, f.since = false, now
	}
	elapsed := time.Duration(now-f.since) * time.Millisecond
	if limit > 0 && elapsed >= limit {
		r.abandoned = append(r.abandoned, Abandoned{id, t.exhausted(err)})
		return suspension{err, now}
	}
	f.count++
	t.counters.Retries++
	if warn := t.config.Warn; warn != nil {
		message := "a task is retrying after a transient error; ErrorPolicy.RetryFor limits how long"
		if f.outage {
			message = "a task is waiting for a service that its codec needs"
		}
		warn(message, "task", fmt.Sprintf("%d_%d", t.config.Subtopology, t.config.Partition),
			"elapsed", elapsed, "error", t.stepFailure(err))
	}
	delay := wait.Backoff(f.count, backoffMin, backoffMax)
	if limit > 0 {
		delay = min(delay, limit-elapsed)
	} else if f.outage {
		delay = min(delay, outageBackoffMax)
	}
	return suspension{err, now + max(delay.Milliseconds(), 1)}
}

// simulateBackoff is classify for a transient error in a synchronous task. The delays only count
// toward RetryFor.
func (t *Task) simulateBackoff(attempts int, err error) error {
	switch limit := t.retryFor(err); {
	case limit > 0 && !t.step.Decided &&
		(backoffTotal(attempts-1) >= limit || attempts == synchronousAttemptsMax):
		return t.exhausted(err)
	case attempts == synchronousAttemptsMax && IsOutage(err):
		return fatalFailure{t.stepFailure(fmt.Errorf("an outage persists after %d attempts, and an "+
			"application would wait for its end: %w", attempts, err))}
	case attempts == synchronousAttemptsMax:
		return fatalFailure{t.stepFailure(fmt.Errorf("a transient error persists after %d attempts, "+
			"and an application would retry forever; let the callback succeed, or set "+
			"ErrorPolicy.RetryFor: %w", attempts, err))}
	}
	t.counters.Retries++
	return nil
}

func (t *Task) exhausted(err error) error {
	return fmt.Errorf("still failing after %v of retries: %w", t.config.Policy.RetryFor, err)
}
