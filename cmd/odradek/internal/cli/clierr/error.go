package clierr

import (
	"errors"
	"fmt"
	"io/fs"
	"strings"

	"odradek/internal/admin"
)

// ErrInterrupted means that a signal stopped the command before it finished.
var ErrInterrupted = errors.New("interrupted")

// ErrMissingResult means that a response omits a resource that the request named.
var ErrMissingResult = admin.ErrMissingResult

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

// Wrap prefixes cause with an operation, as in "create topic orders: ...". Format derives the hint
// from cause. Wrap returns nil if cause is nil.
func Wrap(op string, cause error) error {
	if cause == nil {
		return nil
	}
	return &Error{Message: op + ": " + Message(cause), Cause: cause}
}

// WrapResponse is like Wrap, but prefers the error message in the broker's response, which is more
// specific than the error code.
func WrapResponse(op string, cause error, message string) error {
	if cause == nil || message == "" {
		return Wrap(op, cause)
	}
	return &Error{Message: op + ": " + message, Cause: cause}
}

// File formats a file system error as "PATH: cause".
func File(err error) error {
	var op *fs.PathError
	if errors.As(err, &op) {
		return &Error{Message: op.Path + ": " + op.Err.Error(), Cause: err}
	}
	return &Error{Message: err.Error(), Cause: err}
}

// UnreachableError means that none of the bootstrap brokers responded.
type UnreachableError struct {
	Seeds []string
	// Profile is the connection profile that supplied the addresses, if any.
	Profile string
	// Silent is an address that accepts connections but does not respond, if any.
	Silent string
	Cause  error
}

// Error returns the message.
func (e *UnreachableError) Error() string {
	return fmt.Sprintf("cannot connect to a broker at %s: %s",
		strings.Join(e.Seeds, ", "), RootCause(e.Cause))
}

// Unwrap returns the cause.
func (e *UnreachableError) Unwrap() error { return e.Cause }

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
