package task

import "time"

// Policy mirrors streams.ErrorPolicy, which documents the fields.
type Policy struct {
	Skip            bool
	DeadLetterTopic string
	RejectedOutput  bool
	RetryFor        time.Duration
}

// rejectedError is the failure of a step whose output the broker rejects.
type rejectedError struct{ error }

// Unwrap returns the cause.
func (e rejectedError) Unwrap() error { return e.error }

// stops reports whether the failure err stops the task.
func (p Policy) stops(err error) bool {
	_, rejected := err.(rejectedError)
	return !p.Skip && p.DeadLetterTopic == "" || rejected && !p.RejectedOutput
}
