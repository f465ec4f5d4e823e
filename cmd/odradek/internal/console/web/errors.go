package web

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/client/admin"
)

// Error is a failure as the user sees it.
type Error struct {
	Status  int
	Message string
	// Hint is the next step, if one is known.
	Hint string
	// partial preserves the result of admin.IsPartial for the audit log.
	partial bool
}

// Error returns the message.
func (e *Error) Error() string { return e.Message }

// Errorf returns an *Error with an HTTP status.
func Errorf(status int, format string, arguments ...any) error {
	return &Error{Status: status, Message: fmt.Sprintf(format, arguments...)}
}

// Invalid reports bad input.
func Invalid(format string, arguments ...any) error {
	return Errorf(http.StatusBadRequest, format, arguments...)
}

// NotFound reports a missing resource.
func NotFound(format string, arguments ...any) error {
	return Errorf(http.StatusNotFound, format, arguments...)
}

// Wrap names the operation that failed, such as "list topics". It returns nil if err is nil.
func Wrap(op string, err error) error { return WrapResponse(op, err, "") }

// WrapResponse is like Wrap, with the error message from the broker's response.
func WrapResponse(op string, err error, message string) error {
	if err == nil {
		return nil
	}
	return &admin.Error{Op: op, Err: err, Detail: message}
}

// Explain returns the status, message and hint for an error, which must not be nil.
func Explain(err error) *Error {
	e := explain(err)
	if admin.IsPartial(err) && !e.partial {
		e.partial, e.Hint = true, strings.TrimSpace("Part of the change was applied. "+e.Hint)
	}
	return e
}

func explain(err error) *Error {
	if e, ok := errors.AsType[*Error](err); ok {
		return e
	}
	if failed, ok := errors.AsType[*admin.Error](err); ok {
		e := Explain(failed.Err)
		if errors.As(failed.Err, new(*admin.Error)) {
			return e // the inner operation is the more specific one
		}
		if failed.Detail != "" {
			e.Message = failed.Detail
		}
		e.Message = "Cannot " + failed.Op + ": " + e.Message
		return e
	}
	if shards, ok := errors.AsType[*kadm.ShardErrors](err); ok && len(shards.Errs) > 0 {
		return Explain(shards.Errs[0].Err)
	}
	if code, ok := errors.AsType[*kerr.Error](err); ok {
		return explainCode(code)
	}
	const hint = "Check that the brokers are running and that the console can reach them."
	switch {
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, os.ErrDeadlineExceeded):
		return &Error{Status: http.StatusServiceUnavailable, Message: "The request timed out.",
			Hint: hint}
	case errors.As(err, new(net.Error)), errors.Is(err, io.EOF):
		return &Error{Status: http.StatusServiceUnavailable, Message: err.Error(), Hint: hint}
	}
	return &Error{Status: http.StatusBadGateway, Message: err.Error()}
}

func explainCode(code *kerr.Error) *Error {
	e := &Error{Status: http.StatusBadRequest, Message: code.Description + " (" + code.Message + ")"}
	switch {
	case strings.HasSuffix(code.Message, "_AUTHORIZATION_FAILED"):
		e.Status, e.Message = http.StatusForbidden, "Access denied ("+code.Message+")."
		e.Hint = "Ask an administrator for an ACL that allows this operation."
	case code == kerr.UnknownTopicOrPartition:
		e.Status, e.Message = http.StatusNotFound, "The topic or partition does not exist."
	case strings.HasSuffix(code.Message, "_NOT_FOUND"):
		e.Status = http.StatusNotFound
	case code.Retriable:
		e.Status, e.Hint = http.StatusServiceUnavailable, "Retry, or check the overview for the cause."
	}
	return e
}

var errorTitles = map[int]string{
	http.StatusBadRequest:         "Invalid request",
	http.StatusForbidden:          "Not allowed",
	http.StatusNotFound:           "Not found",
	http.StatusServiceUnavailable: "Unavailable",
}

func (r *Request) renderError(err error) {
	e := *Explain(err)
	unavailable := e.Status >= http.StatusBadGateway
	if unavailable && r.Method == http.MethodPost {
		e.Hint += " The change may still have been applied."
	}
	retry := unavailable && r.Method == http.MethodGet
	p := Page{Template: "error.html", Title: "Request failed", Err: &e, Data: retry}
	if title, ok := errorTitles[e.Status]; ok {
		p.Title = title
	}
	if u, ok := errors.AsType[*unconfirmed](err); ok {
		p = u.page(r)
	}
	if err := r.Render(p); err != nil {
		http.Error(r.Writer, err.Error(), http.StatusInternalServerError)
	}
}
