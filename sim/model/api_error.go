package model

import (
	"fmt"

	"odradek/core/kafka"
)

// apiError is an error code with an optional message. A nil *apiError means success.
type apiError struct {
	code kafka.ErrorCode
	// reason is the error message, or nil if Kafka sends none.
	reason *string
}

// errorf returns an apiError with a formatted message.
func errorf(code kafka.ErrorCode, format string, arguments ...any) *apiError {
	reason := fmt.Sprintf(format, arguments...)
	return &apiError{code, &reason}
}

// codeError returns an apiError without a message.
func codeError(code kafka.ErrorCode) *apiError { return &apiError{code: code} }

// fields returns the error code and message for a response. It accepts a nil receiver.
func (e *apiError) fields() (code int16, reason *string) {
	if e == nil {
		return int16(kafka.None), nil
	}
	return int16(e.code), e.reason
}

// Kafka's default error messages. Source: Kafka, Errors.
const (
	notHosted   = "This server does not host this topic-partition."
	idNotHosted = "This server does not host this topic ID."
	malformed   = "This most likely occurs because of a request being malformed by the client " +
		"library or the message was sent to an incompatible broker. See the broker logs for more " +
		"details."
)
