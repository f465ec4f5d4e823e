package task

import "errors"

// unskippable is the cause of a failure that stops the task under every policy.
type unskippable struct{ error }

func (e unskippable) Unwrap() error { return e.error }

// Unskippable marks an error of a codec that is not the record's fault, like Operator.Stop.
func Unskippable(err error) error { return unskippable{err} }

func isUnskippable(err error) bool {
	_, ok := errors.AsType[unskippable](err)
	return ok
}

// Skippable reports whether Policy.Skip alone lets a task continue after the failure.
func (f *Failure) Skippable() bool {
	_, fatal := errors.AsType[unskippable](f.Err)
	_, rejected := errors.AsType[rejectedError](f.Err)
	return !fatal && !rejected
}

// Retrying reports whether the task is repeating a step after a transient error.
func (t *Task) Retrying() bool { return len(t.retry.failing) > 0 }
