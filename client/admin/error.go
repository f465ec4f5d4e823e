package admin

import (
	"cmp"
	"errors"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
)

// ErrMissingResult means that a response omits a resource that the request named.
var ErrMissingResult = errors.New("missing from the broker's response")

// Error is a failed request. Its parts are separate so that each front end can format the cause.
type Error struct {
	// Op names the operation and its object, such as "describe group payments".
	Op  string
	Err error
	// Detail is the error message in the response, if there is one.
	Detail string
}

// Error returns the operation followed by the broker's message or the cause.
func (e *Error) Error() string { return e.Op + ": " + cmp.Or(e.Detail, e.Err.Error()) }

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Err }

// wrap returns an *Error, or nil if err is nil.
func wrap(op string, err error) error {
	if err == nil {
		return nil
	}
	e := &Error{Op: op, Err: err}
	var response *kadm.ErrAndMessage
	if errors.As(err, &response) {
		e.Detail = response.ErrMessage
	}
	return e
}

// ResponseError returns an *Error for the error code and message of a response, or nil if the code
// is 0.
func ResponseError(op string, code int16, message *string) error {
	if code == 0 {
		return nil
	}
	e := &Error{Op: op, Err: kerr.ErrorForCode(code)}
	if message != nil {
		e.Detail = *message
	}
	return e
}

// partialError is the failure of a change of which a part was applied.
type partialError struct{ error }

func (e partialError) Unwrap() error { return e.error }

// PartialIf returns err, which may be nil. If applied is set, the result satisfies IsPartial.
func PartialIf(applied bool, err error) error {
	if !applied || err == nil {
		return err
	}
	return partialError{err}
}

// IsPartial reports whether a part of a failed change is known to have been applied.
func IsPartial(err error) bool { return errors.As(err, new(partialError)) }
