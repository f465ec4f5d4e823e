package cli

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"syscall"
)

// Exit statuses.
const (
	ExitOK          = 0
	ExitFailed      = 1
	ExitUsage       = 2
	ExitBrokerBug   = 4   // a simulated run has found a bug in Odradek
	ExitInterrupted = 130 // 128 + SIGINT, by shell convention
)

// StatusError gives an error an exit status that its command documents.
type StatusError struct {
	Status int
	Err    error
}

// Error returns the message.
func (e *StatusError) Error() string { return e.Err.Error() }

// ReportWith prints the error, if any, that a command returned, and returns the exit status.
func ReportWith(stderr io.Writer, commandPath string, err error, explain Explainer) int {
	program, _, _ := strings.Cut(commandPath, " ")
	var usage *UsageError
	var status *StatusError
	switch {
	case err == nil:
		return ExitOK
	case errors.As(err, &status):
		fmt.Fprintf(stderr, "%s: %s\n", program, FormatWith(status.Err, explain))
		return status.Status
	case errors.Is(err, ErrLogged) && errors.As(err, &usage):
		return ExitUsage
	case errors.Is(err, ErrLogged):
		return ExitFailed
	case errors.As(err, &usage):
		fmt.Fprintf(stderr, "%s: %s\n", program, usage.Message)
		fmt.Fprintf(stderr, "Run `%s --help` for usage.\n", commandPath)
		return ExitUsage
	case errors.Is(err, ErrInterrupted):
		return ExitInterrupted
	case errors.Is(err, syscall.EPIPE):
		return ExitOK // the reader closed the pipe, as head does
	}
	fmt.Fprintf(stderr, "%s: %s\n", program, FormatWith(err, explain))
	return ExitFailed
}
