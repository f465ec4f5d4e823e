package web

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"odradek/client/connectapi"
)

const (
	// auditValueBytesMax bounds one name or value. It fits a topic name and a partition.
	auditValueBytesMax = 300
	// auditFieldBytesMax bounds a field of a line. It is below the length at which the logger
	// truncates.
	auditFieldBytesMax = 2000
	// rejectedFormBytesMax bounds the body that is read only to describe a rejected request.
	rejectedFormBytesMax = 64 << 10
)

// NoAudit stands for the value of something that is not set.
const NoAudit = "(none)"

// AuditEntry collects the line of one request. Only the request's goroutine may use it.
type AuditEntry struct {
	// User is the name that has signed in, and Form is the request's parsed form.
	User string
	Form url.Values
	// Shared means that the request was admitted to a console without sign-in.
	Shared bool
	// Object, if set, replaces the fields of AuditAction.Object.
	Object string
	// Partial means that only a part of the change was applied. Unchanged means that there was
	// nothing to do, if the request succeeds.
	Partial, Unchanged bool

	changes       string
	omitted       int
	done, skipped bool
	status        int
	detail        string
}

type auditEntryKey struct{}

// AuditOf returns the entry of a request. If the request has not passed AuditLog.Handler, it is not
// logged.
func AuditOf(r *http.Request) *AuditEntry {
	if e, ok := r.Context().Value(auditEntryKey{}).(*AuditEntry); ok {
		return e
	}
	return &AuditEntry{}
}

// AuditRejection records a rejection that occurs before routing. Call it before writing the
// response.
func AuditRejection(r *http.Request, status int, reason string) {
	r.Body = http.MaxBytesReader(nil, r.Body, rejectedFormBytesMax)
	_ = r.ParseForm() // the line then lacks the form's fields
	e := AuditOf(r)
	e.Form = r.Form
	e.Fail(status, reason)
}

// Change records the old and new value of something. Call it before applying the change. The
// recorded changes replace the fields of AuditAction.Change.
func (e *AuditEntry) Change(name string, before, after any) {
	e.Note("%s: %s -> %s", clip(name, auditValueBytesMax),
		clip(fmt.Sprint(before), auditValueBytesMax), clip(fmt.Sprint(after), auditValueBytesMax))
}

// Setting is like Change, and hides the values if they look like secrets. nil is an unset value.
func (e *AuditEntry) Setting(name string, before, after *string) {
	show := func(value *string) string {
		if value == nil {
			return NoAudit
		}
		return connectapi.Mask(name, *value, connectapi.SuggestsSecret(name))
	}
	e.Change(name, show(before), show(after))
}

// Note is like Change, for a change that has no old value.
func (e *AuditEntry) Note(format string, arguments ...any) {
	const countBytes = 30 // reserved for the count of omitted changes
	text := clip(fmt.Sprintf(format, arguments...), auditFieldBytesMax/2)
	if e.omitted > 0 || len(e.changes)+len(text) > auditFieldBytesMax-countBytes {
		e.omitted++
	} else {
		e.changes += text + "; "
	}
}

// Skip marks a request that attempts no change, such as a preview. It is not logged.
func (e *AuditEntry) Skip() { e.skipped = true }

// Done records success, with the message that the user sees.
func (e *AuditEntry) Done(message string) { e.done, e.detail = true, message }

// Fail records an error and its HTTP status.
func (e *AuditEntry) Fail(status int, message string) { e.status, e.detail = status, message }

func (e *AuditEntry) change() string {
	if e.omitted > 0 {
		return fmt.Sprintf("%sand %d more", e.changes, e.omitted)
	}
	return strings.TrimSuffix(e.changes, "; ")
}

// outcome returns the field of that name. "refused" covers the console and the cluster. After
// "failed", such as a timeout, the change may still apply.
func (e *AuditEntry) outcome() string {
	switch {
	case e.Partial:
		return "partial"
	case e.done && e.Unchanged:
		return "unchanged"
	case e.done:
		return "applied"
	case e.status >= http.StatusBadRequest && e.status < http.StatusInternalServerError:
		return "refused"
	}
	return "failed"
}

// isAnonymousRejection reports whether the request has no user and cannot have changed anything.
func (e *AuditEntry) isAnonymousRejection() bool {
	return e.User == "" && (!e.Shared || e.outcome() == "refused")
}

// summary returns the message. A private error ends before its cause or first quotation, unless it
// is a denial, which does not depend on the input.
func (e *AuditEntry) summary(private bool) string {
	end := strings.IndexAny(e.detail, `:"`)
	if !private || e.done || e.status == http.StatusForbidden || end < 0 {
		return e.detail
	}
	return strings.TrimSpace(e.detail[:end])
}

func clip(text string, bytesMax int) string {
	if len(text) <= bytesMax {
		return text
	}
	return strings.ToValidUTF8(text[:bytesMax], "") + "..."
}
