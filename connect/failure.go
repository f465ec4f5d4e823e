package connect

import (
	"fmt"
	"time"
)

// HaltError is a danger to data, such as a restored database: continuing could lose, repeat or
// corrupt records. The worker does not retry it. The task stays failed until an operator restarts
// or reconfigures the connector, or changes its offsets. The connector must then detect the danger
// again if it remains, however much time has passed.
type HaltError struct{ Err error }

// Halt returns err as a *HaltError, or nil if err is nil. err should name the cause and the remedy.
func Halt(err error) error {
	if err == nil {
		return nil
	}
	return &HaltError{err}
}

// Error implements error.
func (e *HaltError) Error() string { return fmt.Sprint(e.Err) }

// Unwrap returns the cause.
func (e *HaltError) Unwrap() error { return e.Err }

// TopicError is a failure of a sink that affects one consumed topic only, such as a missing table.
// The worker closes the sink and opens another without that topic's partitions. It retries the
// topic with a backoff, in a sink that has no other topic, unless Err is a *HaltError. The error of
// Task.Reject has the same effect. A *HaltError that wraps a TopicError halts the whole task.
type TopicError struct {
	// Topic is the topic of the records' Origin.
	Topic string
	Err   error
}

// Error implements error.
func (e *TopicError) Error() string { return fmt.Sprint(e.Err) }

// Unwrap returns the cause.
func (e *TopicError) Unwrap() error { return e.Err }

// DelayError is a transient failure that the worker retries no sooner than after Delay, as when a
// server limits the request rate.
type DelayError struct {
	Delay time.Duration
	Err   error
}

// Error implements error.
func (e *DelayError) Error() string { return fmt.Sprint(e.Err) }

// Unwrap returns the cause.
func (e *DelayError) Unwrap() error { return e.Err }

// FailPart reports that the connector has stopped one part of its work, such as "topic orders" or
// "file app.log", and continues with the others. The worker logs each new cause, and shows the task
// as failed until RecoverPart is called or the source or sink is closed. If cause is a *HaltError,
// the part shows as halted, but the next source or sink must detect that again.
func (t *Task) FailPart(part string, cause error) {
	if t.OnPart != nil {
		t.OnPart(part, cause)
	}
}

// RecoverPart reverts FailPart. It does nothing if the part has not failed.
func (t *Task) RecoverPart(part string) { t.FailPart(part, nil) }

// ReportLoss logs and counts a loss of data that the connector could not avoid, such as a file that
// was deleted before it was read.
func (t *Task) ReportLoss(part string, cause error) {
	t.Logger.Warn("data was lost", "part", part, "cause", cause)
	if t.OnLoss != nil {
		t.OnLoss(part, cause)
	}
}

// ReportWaiting shows in the status of a running task which input does not exist yet, such as "a
// file that matches /var/log/*.log". That is no failure, but its name may be mistyped. An empty
// input ends the report.
func (t *Task) ReportWaiting(input string) {
	if t.OnWaiting != nil {
		t.OnWaiting(input)
	}
}

// ReportRetry counts an error that the connector retries by itself, without failing its task.
func (t *Task) ReportRetry() {
	if t.OnRetry != nil {
		t.OnRetry()
	}
}

// ReportCaughtUp reports that a source has committed all the data that existed at the given time.
// The task's metric of delay is the age of the latest such time, so call it every few seconds, also
// when idle. The first call starts the metric at 0, even if its time is zero.
func (t *Task) ReportCaughtUp(at time.Time) {
	if t.OnCaughtUp != nil {
		t.OnCaughtUp(at)
	}
}
