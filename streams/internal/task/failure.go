package task

import (
	"fmt"
	"path"
	"runtime" //tidy:allow banned-import for the file and line in error messages
	"slices"
	"strconv"
	"strings"

	"odradek/core/assert"
	"odradek/internal/gateway"
)

// The headers of a dead letter. Kafka Streams uses the same names (KIP-1034).
const (
	HeaderTopic     = "__streams.errors.topic"
	HeaderPartition = "__streams.errors.partition"
	HeaderOffset    = "__streams.errors.offset"
	HeaderMessage   = "__streams.errors.message"
)

// messageBytesMax bounds the error text in a dead letter, since an error may quote its input.
const messageBytesMax = 1024

// Policy converts from streams.ErrorPolicy, which documents it.
type Policy struct {
	Skip            bool
	DeadLetterTopic string
}

func (p Policy) stops() bool { return !p.Skip && p.DeadLetterTopic == "" }

// Failure converts to streams.RecordError, which documents it.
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

// stopping carries a failure that stops the task to the end of the step, through any Isolate.
type stopping struct{ *Failure }

// Isolate runs work that the current record only triggers: a timer, a closed window, a flushed
// update. If the work fails and the policy continues, it alone is rolled back, and its dead letter
// has the given key, value and timestamp. The argument what names the work, such as "timer".
//
// Remove the work from its queue outside of run, or it would fail again with every later record.
func (o *Operator) Isolate(what string, key, value []byte, timestamp int64, run func()) {
	t := o.task
	if t.raised != nil {
		t.fail(t.raised)
	}
	start := t.save()
	if err := t.try(run); err != nil {
		if _, stops := err.(stopping); stops {
			t.fail(err)
		}
		failure := t.taskFailure(fmt.Errorf("%s of %s at %s, key %.64q: %w",
			what, o.node.Kind, o.node.Site, string(key), err))
		if t.config.Policy.stops() {
			t.fail(stopping{failure})
		}
		t.rollback(start)
		t.tolerate(failure, gateway.Record{Key: key, Value: value, Timestamp: timestamp})
	}
	t.saved = t.saved[:start.saved]
}

func (t *Task) fail(err error) {
	t.raised = err
	panic(err)
}

// try returns the failure that run raises, or its panic. A violated assertion is a bug in the
// library, which no policy may skip.
func (t *Task) try(run func()) (err error) {
	returned := false
	defer func() {
		if t.raised != nil {
			err, t.raised = t.raised, nil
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
		}
	}()
	run()
	returned = true
	return nil
}

// panicError describes the current panic and its origin. Unlike a stack trace, the text is the
// same in every run, as a dead letter must be.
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
	if stop, ok := err.(stopping); ok {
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

// tolerate records a failure that has been rolled back, and writes its dead letter.
func (t *Task) tolerate(f *Failure, r gateway.Record) {
	t.failures = append(t.failures, f)
	if t.output.deadLetters == nil {
		return
	}
	message := f.Err.Error()
	message = strings.ToValidUTF8(message[:min(len(message), messageBytesMax)], "?")
	r.Headers = slices.Concat(r.Headers, []gateway.Header{
		{Key: HeaderTopic, Value: []byte(f.Topic)},
		{Key: HeaderPartition, Value: strconv.AppendInt(nil, int64(f.Partition), 10)},
		{Key: HeaderOffset, Value: strconv.AppendInt(nil, f.Offset, 10)},
		{Key: HeaderMessage, Value: []byte(message)},
	})
	if r.Timestamp < 0 || r.Timestamp > TimeMax {
		r.Timestamp = max(t.step.Now, 0)
	}
	t.output.deadLetters.Send(r.Key, r)
}

func (t *Task) reportFailures() {
	for _, f := range t.failures {
		if t.output.deadLetters != nil {
			t.counters.DeadLettered++
		} else {
			t.counters.Skipped++
		}
		if t.config.OnFailure != nil {
			t.config.OnFailure(f)
		}
	}
	t.failures = nil
}
