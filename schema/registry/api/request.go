package api

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"unicode/utf8"

	"odradek/schema"
	"odradek/schema/registry"
	"odradek/schema/registry/state"
)

const (
	// bodyBytesMax fits the largest schema with JSON's escapes, or as base64.
	bodyBytesMax = 4 << 20
	// smallBodyBytesMax is the size above which a body counts towards transfersMax.
	smallBodyBytesMax = 64 << 10
)

// flags are the Boolean query parameters.
var flags = []string{"deleted", "deletedOnly", "latestOnly", "permanent", "normalize", "verbose",
	"defaultToGlobal", "force", "fetchMaxId", "configured"}

// request is a request in progress.
type request struct {
	*http.Request
	handler  *Handler
	registry *registry.Registry
	ctx      context.Context
	writer   http.ResponseWriter
	user     *user // nil without authentication

	route   *route
	path    []string // without the prefix /contexts/{context}
	context string   // from that prefix, or ""
	// subject is the qualified {subject} or {scope}. If the route has neither, it is the context of
	// the prefix, or "".
	subject       string
	query         url.Values
	offset, limit int
	body          []byte
	transferring  bool
}

// parseQuery validates the query, and sets the fields that come from it.
func (q *request) parseQuery() (err error) {
	if q.limit = -1; q.URL.RawQuery == "" {
		return nil
	}
	if q.query, err = url.ParseQuery(q.URL.RawQuery); err != nil {
		return state.Errorf(http.StatusBadRequest, "invalid query: %v", err)
	}
	for _, name := range flags {
		value := q.query.Get(name)
		if value != "" && !q.flag(name) && !strings.EqualFold(value, "false") {
			return state.Errorf(http.StatusBadRequest, "invalid %s=%.40q; use true or false", name, value)
		}
	}
	if q.offset, err = q.number("offset", 0); err != nil {
		return err
	}
	q.limit, err = q.number("limit", q.limit)
	return err
}

// readBody receives the body, if the method has one.
func (q *request) readBody() (err error) {
	if q.Method != http.MethodPost && q.Method != http.MethodPut {
		return nil
	}
	if q.ContentLength < 0 || q.ContentLength > smallBodyBytesMax {
		if err := q.acquireTransfer(); err != nil {
			return err
		}
	}
	q.body, err = io.ReadAll(http.MaxBytesReader(q.writer, q.Body, bodyBytesMax))
	if errors.As(err, new(*http.MaxBytesError)) {
		return state.Errorf(http.StatusRequestEntityTooLarge, "the request has more than %d bytes; "+
			"a schema can have %d", bodyBytesMax, schema.TextBytesMax)
	} else if err != nil {
		return state.Errorf(http.StatusRequestTimeout, "receive the request's body: %v", err)
	}
	return nil
}

// flag returns a Boolean parameter. Python's client sends "True".
func (q *request) flag(name string) bool { return strings.EqualFold(q.query.Get(name), "true") }

func (q *request) number(name string, absent int) (int, error) {
	text := q.query.Get(name)
	if text == "" {
		return absent, nil
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < absent {
		return 0, state.Errorf(http.StatusBadRequest, "invalid %s=%.40q; use a number from %d",
			name, text, absent)
	}
	return n, nil
}

// decode parses the body. It ignores unknown fields, which newer clients send.
func (q *request) decode(into any) error {
	if !utf8.Valid(q.body) { // package json would replace the invalid bytes
		return state.Errorf(http.StatusBadRequest, "the request's body is not UTF-8")
	}
	err := json.Unmarshal(q.body, into)
	if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok && wrong.Field != "" {
		if wrong.Field == "schema" {
			return state.Errorf(http.StatusBadRequest, `the field "schema" must be a string that `+
				`contains the schema, as in {"schema": "{\"type\": \"string\"}"}`)
		}
		return state.Errorf(http.StatusBadRequest, "the field %q cannot be a JSON %.40s",
			wrong.Field, wrong.Value)
	} else if ok {
		return state.Errorf(http.StatusBadRequest, "the request's body must be a JSON object")
	} else if err != nil {
		return state.Errorf(http.StatusBadRequest, "the request's body is not valid JSON: %v", err)
	}
	return nil
}

// qualify applies the prefix /contexts/{context} to a subject, or to a prefix of subjects.
func (q *request) qualify(subject string) string {
	if q.context == "" || strings.HasPrefix(subject, ":.") || strings.HasPrefix(subject, allContexts) {
		return subject
	}
	return schema.JoinSubject(q.context, subject)
}

// version returns the {version} in the path.
func (q *request) version() (int, error) {
	text := q.variable("{version}")
	if strings.EqualFold(text, "latest") || text == "-1" {
		return schema.Latest, nil
	}
	n, err := strconv.ParseInt(text, 10, 32)
	if err != nil || n < 1 {
		return 0, state.Errorf(state.CodeInvalidVersion,
			`invalid version %.40q; use a number from 1 to 2147483647, or "latest"`, text)
	}
	return int(n), nil
}

// allContexts is the prefix that selects the subjects of every context.
const allContexts = ":*:"

// filter returns the parameters of a list. prefix is the default of subjectPrefix.
func (q *request) filter(prefix string) state.Filter {
	if q.query.Has("subjectPrefix") || q.context != "" {
		prefix = q.qualify(q.query.Get("subjectPrefix"))
	}
	return state.Filter{Prefix: prefix, Deleted: q.flag("deleted"),
		DeletedOnly: q.flag("deletedOnly"), LatestOnly: q.flag("latestOnly")}
}

// page applies offset and limit. The result is never nil, which JSON would spell null.
func page[T any](q *request, all []T) []T {
	all = all[min(q.offset, len(all)):]
	if q.limit >= 0 {
		all = all[:min(q.limit, len(all))]
	}
	if all == nil {
		return []T{}
	}
	return all
}
