package simtest

import (
	"bytes"
	"errors"
	"fmt"
	"runtime/debug"

	"odradek/sim/apprun"
)

var (
	errPanic  = errors.New("panicked")
	errGoexit = errors.New("called runtime.Goexit")
)

// guard calls fn, and passes its result to done, even if fn panics or ends the goroutine.
func guard(who string, fn func() error, done func(error)) {
	err := apprun.MarkInconclusive(fmt.Errorf("%s %w", who, errGoexit))
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("%s %w: %v\n%s", who, errPanic, cause, bytes.TrimSpace(debug.Stack()))
		}
		done(err)
	}()
	err = fn()
}

// isAbrupt reports whether err comes from a guarded function that did not return.
func isAbrupt(err error) bool { return errors.Is(err, errPanic) || errors.Is(err, errGoexit) }

// ruleOf returns the value of Failure.Rule.
func ruleOf(err error) string {
	if v, ok := errors.AsType[*apprun.Violation](err); ok {
		return v.Rule
	}
	if errors.Is(err, errPanic) {
		return "no-panic"
	}
	return "test"
}
