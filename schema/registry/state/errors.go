package state

import (
	"fmt"

	"odradek/schema"
)

// The error codes of Confluent's REST API.
const (
	CodeSubjectNotFound       = 40401
	CodeVersionNotFound       = 40402
	CodeSchemaNotFound        = 40403
	CodeSubjectSoftDeleted    = 40404
	CodeSubjectNotSoftDeleted = 40405
	CodeVersionSoftDeleted    = 40406
	CodeVersionNotSoftDeleted = 40407
	CodeNoConfig              = 40408
	CodeNoMode                = 40409
	CodeIncompatible          = 409
	CodeInvalidSchema         = 42201
	CodeInvalidVersion        = 42202
	CodeInvalidLevel          = 42203
	CodeInvalidMode           = 42204
	CodeNotPermitted          = 42205
	CodeReferenced            = 42206
	CodeIDMismatch            = 42207
	CodeInvalidSubject        = 42208
	CodeTooLarge              = 42209
	CodeInvalidRuleSet        = 42210
	CodeStorage               = 50001
	CodeTimeout               = 50002
)

// CodeOvertaken is Odradek's code for a failed Registration.After.
const CodeOvertaken = 41201

// Error is the failure of a request, with the JSON fields of the REST API.
type Error struct {
	Code    int    `json:"error_code"`
	Message string `json:"message"`
}

// Errorf returns an *Error.
func Errorf(code int, format string, args ...any) error {
	return &Error{code, fmt.Sprintf(format, args...)}
}

// Error implements error.
func (e *Error) Error() string { return e.Message }

// Status returns the HTTP status.
func (e *Error) Status() int {
	if e.Code < 1000 {
		return e.Code
	}
	return e.Code / 100
}

// Unwrap returns the error's class in package schema.
func (e *Error) Unwrap() error {
	switch status := e.Status(); {
	case status == 404:
		return schema.ErrNotFound
	case status == 401 || status == 403:
		return schema.ErrDenied
	case status < 500:
		return schema.ErrRejected
	}
	return schema.ErrUnavailable
}

// Clients match the wording of the following errors, which is Confluent's.

func subjectNotFound(subject string) error {
	return Errorf(CodeSubjectNotFound, "Subject '%s' not found.", subject)
}

func versionNotFound(version int) error {
	return Errorf(CodeVersionNotFound, "Version %d not found.", version)
}
