package nodeopts

import (
	"errors"
	"fmt"
)

// ErrConfig means that the settings are invalid. Package node exports it under the same name.
var ErrConfig = errors.New("invalid configuration")

// Error is a startup error with the parts that the serve command prints separately.
type Error struct {
	// Err is the cause. Kind is an optional sentinel, such as ErrConfig, that errors.Is matches but
	// that is not part of the message.
	Err, Kind error
	// Hint is the remedy, if one is known.
	Hint string
	// Warnings are about settings, and were not logged because the log was not open yet.
	Warnings []string
}

// Configf returns an error that matches ErrConfig.
func Configf(format string, args ...any) error {
	return &Error{Kind: ErrConfig, Err: fmt.Errorf(format, args...)}
}

// Error returns the cause, followed by the hint.
func (e *Error) Error() string {
	if e.Hint == "" {
		return e.Err.Error()
	}
	return e.Err.Error() + "; " + e.Hint
}

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Err }

// Is reports whether target is the error's kind.
func (e *Error) Is(target error) bool { return target == e.Kind }
