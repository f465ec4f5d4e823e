package client

import (
	"errors"
	"fmt"
	"net/http"

	"github.com/twmb/franz-go/pkg/sr"

	"odradek/schema"
)

// The error codes that callers distinguish.
const (
	CodeNoSubject     = 40401
	CodeNoVersion     = 40402
	CodeOvertaken     = 41201
	CodeInvalidSchema = 42201
)

// Code returns the registry's error code in err, such as 40401, or 0 if there is none.
func Code(err error) int {
	if response, ok := errors.AsType[*sr.ResponseError](err); ok {
		return response.ErrorCode
	}
	return 0
}

// Status returns the HTTP status in err, or 0 if there was no response.
func Status(err error) int {
	if response, ok := errors.AsType[*sr.ResponseError](err); ok {
		return response.StatusCode
	}
	return 0
}

// Unsupported reports whether err means that the server lacks the route, as older registries do.
func Unsupported(err error) bool {
	status := Status(err)
	return status == http.StatusMethodNotAllowed || status == http.StatusNotImplemented ||
		status == http.StatusNotFound && !errors.Is(err, schema.ErrNotFound)
}

// classify wraps an error of sr with its class. Only a registry's own error codes count as a
// verdict on a schema: a proxy without a backend also responds with 404.
func classify(err error) error {
	response, ok := errors.AsType[*sr.ResponseError](err)
	switch {
	case err == nil:
		return nil
	case !ok:
		return fmt.Errorf("%w: %w", schema.ErrUnavailable, err)
	}
	switch status, code := response.StatusCode, response.ErrorCode; {
	case status == http.StatusUnauthorized || status == http.StatusForbidden:
		return responseError{schema.ErrDenied, response}
	case status == http.StatusNotFound && code/100 == status:
		return responseError{schema.ErrNotFound, response}
	case code != 0 && (status == http.StatusConflict || status == http.StatusUnprocessableEntity ||
		status == http.StatusBadRequest || status == http.StatusRequestEntityTooLarge ||
		code == CodeOvertaken):
		return responseError{schema.ErrRejected, response}
	}
	return responseError{schema.ErrUnavailable, response}
}

type responseError struct {
	class    error
	response *sr.ResponseError
}

func (e responseError) Unwrap() []error { return []error{e.class, e.response} }

func (e responseError) Error() string {
	r := e.response
	if e.class != schema.ErrUnavailable && r.ErrorCode != 0 {
		return fmt.Sprintf("%v: %s", e.class, r.Message)
	}
	return fmt.Sprintf("%v: %s %s returned %d %s: %.300q",
		e.class, r.Method, r.URL, r.StatusCode, http.StatusText(r.StatusCode), r.Error())
}
