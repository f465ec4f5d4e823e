package web

import (
	"cmp"
	"context"
	"log/slog"
	"net/http"
	"net/url"
	"strings"

	"odradek/core/env"
	"odradek/node/logging"
)

// The audit log has one line for each attempted change, and for each page that is denied.
//
// AuditLog.Handler wraps the whole console, so it also sees the requests that are rejected before
// routing. An AuditAction describes a route by the fields that are safe to log. The router records
// the outcome in the request's AuditEntry, and a route's handler adds what only it knows, such as
// old values.
//
// The log must never have a form field that no AuditAction lists, or a line of unbounded length.
// See docs/guides/console.md.

const auditMessage = "console action"

// AuditAction describes a route that changes something.
type AuditAction struct {
	// Name is a verb and a noun, such as "delete topic".
	Name string
	// Object and Change list the form fields, separated by spaces, that identify the object and the
	// requested change. A wildcard of the route is written as in its pattern: "{topic}".
	Object, Change string
	// ObjectOf, if set, extracts the object from a field that is not safe to log as a whole.
	ObjectOf func(url.Values) string
	// Private is set if an error can quote a secret or a record. Only its first words are logged.
	Private bool
}

// AuditLog is the audit log of a console.
type AuditLog struct {
	// Actions has an entry for each pattern that changes something.
	Actions map[string]AuditAction
	// Name decodes the value of a wildcard.
	Name   func(string) string
	Logger *slog.Logger
}

// Handler returns a handler that gives each request an AuditEntry, and logs it when next has
// returned.
func (l AuditLog) Handler(next http.Handler) http.Handler {
	serve := func(action AuditAction) http.HandlerFunc {
		return func(w http.ResponseWriter, r *http.Request) {
			e := &AuditEntry{}
			defer l.finish(r, action, e) // also after a panic
			next.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), auditEntryKey{}, e)))
		}
	}
	mux := http.NewServeMux()
	mux.Handle("/", serve(AuditAction{Name: "unknown"}))
	mux.Handle("GET /", serve(AuditAction{Name: "view"}))
	for pattern, action := range l.Actions {
		mux.Handle(pattern, serve(action))
	}
	return mux
}

func (l AuditLog) finish(r *http.Request, action AuditAction, e *AuditEntry) {
	reads := r.Method == http.MethodGet || r.Method == http.MethodHead
	if e.skipped && !e.done || reads && e.status != http.StatusForbidden {
		return
	}
	client := VisitOf(r).Client
	attrs := []any{"user", clip(e.User, auditValueBytesMax), "client", client,
		"path", clip(r.URL.EscapedPath(), auditFieldBytesMax), "applied", e.outcome() == "applied",
		"action", action.Name}
	add := func(key, value string) {
		if value != "" {
			attrs = append(attrs, key, clip(value, auditFieldBytesMax))
		}
	}
	if e.Object == "" && action.ObjectOf != nil {
		e.Object = action.ObjectOf(e.Form)
	}
	add("object", cmp.Or(e.Object, l.fields(r, e, action.Object, true)))
	add("change", cmp.Or(e.change(), l.fields(r, e, action.Change, false)))
	add("outcome", e.outcome())
	add("detail", e.summary(action.Private))
	if client != r.RemoteAddr {
		add("proxy", r.RemoteAddr)
	} else {
		claim := strings.Join(r.Header.Values("X-Forwarded-For"), ", ")
		claim = cmp.Or(claim, r.Header.Get("X-Real-IP"))
		add("forwarded_for", claim[max(0, len(claim)-auditValueBytesMax):]) // a proxy appends
	}
	if h, ok := l.Logger.Handler().(*logging.Handler); !ok {
		l.Logger.Info(auditMessage, attrs...)
	} else if e.isAnonymousRejection() { // any peer could otherwise fill the log
		h.Limited(auditMessage+": "+action.Name, env.LevelInfo, auditMessage, attrs...)
	} else {
		h.Always(env.LevelInfo, auditMessage, attrs...)
	}
}

// fields formats the listed fields as NAME=VALUE. If bare is set, a list of one omits the name.
func (l AuditLog) fields(r *http.Request, e *AuditEntry, list string, bare bool) string {
	var parts []string
	for field := range strings.FieldsSeq(list) {
		name := strings.Trim(field, "{}")
		value := strings.TrimSpace(strings.Join(e.Form[name], ","))
		if name != field {
			value = l.Name(r.PathValue(name))
		}
		if bare && field == list {
			return value
		} else if value != "" {
			parts = append(parts, name+"="+clip(value, auditValueBytesMax))
		}
	}
	return strings.Join(parts, " ")
}
