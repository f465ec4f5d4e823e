package task

import (
	"fmt"
	"path"
	"runtime" //tidy:allow banned-import for the file and line in error messages
	"strings"

	"odradek/client/gateway"
	"odradek/core/assert"
)

// Failure mirrors streams.RecordError, which documents the fields.
type Failure struct {
	Topic     string
	Partition int32
	Offset    int64
	Err       error
}

// Error names the record and the cause.
func (f *Failure) Error() string {
	if f.Offset == gateway.NoOffset {
		return fmt.Sprintf("process topic %s, partition %d: %v", f.Topic, f.Partition, f.Err)
	}
	return fmt.Sprintf("process topic %s, partition %d, offset %d: %v",
		f.Topic, f.Partition, f.Offset, f.Err)
}

// Unwrap returns the cause.
func (f *Failure) Unwrap() error { return f.Err }

// fatalFailure wraps a failure that must stop the task. Isolate passes it on instead of applying
// the error policy.
type fatalFailure struct{ *Failure }

// Isolate runs work that is triggered by the current step but fails independently of it: a timer, a
// closed window or a flushed update. If run fails and the policy is to continue, only its effects
// are rolled back, and its dead letter has the given key, value and timestamp. The argument what
// names the work, such as "timer". After a transient error, run may be called again.
//
// Remove the work from its queue outside of run, or it would fail again with every later record.
func (o *Operator) Isolate(what string, key, value []byte, timestamp int64, run func()) {
	t := o.task
	if t.raised != nil {
		t.fail(t.raised)
	}
	start := t.save()
	if err := t.attempt(&work{o.node.ID, what, key, value, timestamp}, start, run); err != nil {
		if endsStep(err) {
			t.fail(err)
		}
		failure := t.taskFailure(fmt.Errorf("%s of %s at %s, key %.64q: %w",
			what, o.node.Kind, o.node.Site, string(key), err))
		if t.config.Policy.stops(err) {
			t.fail(fatalFailure{failure})
		}
		t.tolerate(failure, gateway.Record{Key: key, Value: value, Timestamp: timestamp})
	}
	t.saved = t.saved[:start.saved]
	t.isolated++
}

// stop is fail for an error that no policy may skip.
func (t *Task) stop(err error) { t.fail(fatalFailure{t.stepFailure(unskippable{err})}) }

func (t *Task) fail(err error) {
	// A callback may recover the panic and return an error of its own. That must not turn a retry into
	// a failure that the policy skips.
	if _, suspends := t.raised.(suspension); !suspends && !isTransient(t.raised) {
		t.raised = err
	}
	panic(err)
}

// try calls run, and returns the failure that it raises or its panic as an error. An assertion
// violation panics again, because it is a library bug that no policy may skip.
func (t *Task) try(run func()) (err error) {
	returned := false
	defer func() {
		if t.raised != nil {
			err, t.caught, t.raised = t.raised, t.raised, nil
		}
		if returned {
			return
		}
		cause := recover()
		if _, ours := cause.(*assert.Violation); ours {
			panic(cause)
		}
		if err == nil {
			err = panicError(cause)
			t.caught = err
		}
	}()
	run()
	returned = true
	return nil
}

// panicError describes the current panic and its origin. Unlike a stack trace, the text is
// deterministic, which dead letters require.
func panicError(cause any) error {
	err, ok := cause.(error)
	if !ok {
		err = fmt.Errorf("%v", cause)
	}
	var callers [16]uintptr
	frames := runtime.CallersFrames(callers[:runtime.Callers(3, callers[:])])
	for {
		f, more := frames.Next()
		inRuntime := strings.HasPrefix(f.Function, "runtime.") ||
			strings.HasPrefix(f.Function, "internal/")
		if !inRuntime || !more {
			return fmt.Errorf("panic at %s:%d: %w", path.Base(f.File), f.Line, err)
		}
	}
}

func (t *Task) stepFailure(err error) *Failure {
	if stop, ok := err.(fatalFailure); ok {
		return stop.Failure
	}
	if t.step.Kind != RecordStep {
		return t.taskFailure(err)
	}
	return &Failure{t.step.Topic, t.config.Partition, t.step.Record.Offset, err}
}

// taskFailure returns a failure that is not attributed to an input record.
func (t *Task) taskFailure(err error) *Failure {
	return &Failure{t.inputs[0].Topic, t.config.Partition, gateway.NoOffset, err}
}
