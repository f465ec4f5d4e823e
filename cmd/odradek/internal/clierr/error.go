package clierr

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"odradek/internal/admin"
)

// ErrInterrupted ends a command that a signal asked to stop before it was done.
var ErrInterrupted = errors.New("interrupted")

// ErrMissingResult means that a response omits a resource that the request named.
var ErrMissingResult = admin.ErrMissingResult

// Error is a failure with what a person can do about it.
type Error struct {
	Message string
	Hint    string
	Cause   error
}

func (f *Error) Error() string { return f.Message }
func (f *Error) Unwrap() error { return f.Cause }

// Wrap makes a fault about a thing: "create topic orders: <what the broker
// said>". It keeps the cause, from which explain takes the hint.
func Wrap(about string, cause error) error {
	if cause == nil {
		return nil
	}
	return &Error{Message: about + ": " + Message(cause), Cause: cause}
}

// WrapResponse is fail for an answer that may carry the broker's own words, which say
// more than its error code.
func WrapResponse(about string, cause error, message string) error {
	if cause == nil || message == "" {
		return Wrap(about, cause)
	}
	return &Error{Message: about + ": " + message, Cause: cause}
}

// File is an error of the operating system about a file, as a sentence.
func File(err error) error {
	var about *fs.PathError
	if errors.As(err, &about) {
		return &Error{Message: about.Path + ": " + about.Err.Error(), Cause: err}
	}
	return &Error{Message: err.Error(), Cause: err}
}

// UnreachableError: no broker answered.
type UnreachableError struct {
	Seeds []string
	Cause error
}

func (e *UnreachableError) Error() string {
	return fmt.Sprintf("no broker answers at %s: %s", strings.Join(e.Seeds, ", "), RootCause(e.Cause))
}

func (e *UnreachableError) Unwrap() error { return e.Cause }

// ErrLogged wraps an error that is in the log already and is not to be printed again.
var ErrLogged = errors.New("logged")

// UsageError is a command line that cannot be meant; it ends with status 2.
type UsageError struct {
	// Message says what is wrong and what to write instead.
	Message string
}

func (e *UsageError) Error() string { return e.Message }

func Usagef(format string, args ...any) error {
	return &UsageError{fmt.Sprintf(format, args...)}
}
