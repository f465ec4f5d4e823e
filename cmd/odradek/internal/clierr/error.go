package clierr

import (
	"fmt"
	"strings"

	"odradek/client/admin"
	"odradek/cmd/internal/cli"
)

// ErrMissingResult means that a response omits a resource that the request named.
var ErrMissingResult = admin.ErrMissingResult

// Wrap prefixes cause with an operation, as in "create topic orders: ...". Format derives the hint
// from cause. Wrap returns nil if cause is nil.
func Wrap(op string, cause error) error {
	if cause == nil {
		return nil
	}
	return &cli.Error{Message: op + ": " + Message(cause), Cause: cause}
}

// WrapResponse is like Wrap, but prefers the error message in the broker's response, which is more
// specific than the error code.
func WrapResponse(op string, cause error, message string) error {
	if cause == nil || message == "" {
		return Wrap(op, cause)
	}
	return &cli.Error{Message: op + ": " + message, Cause: cause}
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
