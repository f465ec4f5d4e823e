package cli

import (
	"errors"
	"fmt"
	"io/fs"
)

// ErrInterrupted means that a signal stopped the command before it finished.
var ErrInterrupted = errors.New("interrupted")

// Error is an error message with an optional hint that suggests a remedy.
type Error struct {
	Message string
	Hint    string
	Cause   error
}

// Error returns the message.
func (e *Error) Error() string { return e.Message }

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Cause }

// FileError formats a file system error as "PATH: cause".
func FileError(err error) error {
	var op *fs.PathError
	if errors.As(err, &op) {
		return &Error{Message: op.Path + ": " + op.Err.Error(), Cause: err}
	}
	return &Error{Message: err.Error(), Cause: err}
}

// ErrLogged marks an error that has already been logged and must not be printed again.
var ErrLogged = errors.New("logged")

// UsageError reports an invalid command line. It results in ExitUsage.
type UsageError struct {
	// Message describes the mistake and the correct usage.
	Message string
}

// Error returns the message.
func (e *UsageError) Error() string { return e.Message }

// Usagef returns a *UsageError with a formatted message.
func Usagef(format string, args ...any) error {
	return &UsageError{fmt.Sprintf(format, args...)}
}
