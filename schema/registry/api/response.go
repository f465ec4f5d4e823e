package api

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strings"

	"odradek/schema"
	"odradek/schema/avro"
	"odradek/schema/protobuf"
	"odradek/schema/registry/state"
)

const mediaType = "application/vnd.schemaregistry.v1+json"

// The values of headers, which all responses share.
var (
	noSniff      = []string{"nosniff"}
	noStore      = []string{"no-store"}
	registryJSON = []string{mediaType}
	plainJSON    = []string{"application/json"}
)

// The bodies that respond does not simply marshal.
type (
	// text is a schema's text.
	text string
	// versionList can be as large as the registry, so it is sent one element at a time.
	versionList []state.Version
	noContent   struct{}
)

// respond sends a handler's result, and returns the status. A write fails only if the client is
// gone.
func (q *request) respond(body any, err error) (status int) {
	if _, large := body.(versionList); large && err == nil {
		err = q.acquireTransfer()
	}
	w, status := q.writer, http.StatusOK
	if err != nil {
		status, body = q.describe(err)
	}
	w.Header()["Content-Type"] = registryJSON
	if accept := q.Header.Get("Accept"); !strings.Contains(accept, mediaType) &&
		(strings.Contains(accept, "application/json") || strings.Contains(accept, "text/html")) {
		w.Header()["Content-Type"] = plainJSON
	}
	if body == (noContent{}) {
		status = http.StatusNoContent
	}
	w.WriteHeader(status)
	encoder := json.NewEncoder(w)
	switch body := body.(type) {
	case noContent:
	case text:
		_, _ = io.WriteString(w, string(body))
	case *versionBody:
		_, _ = w.Write(q.handler.encodings.encode(body))
	case versionList:
		_, err = io.WriteString(w, "[")
		for i := 0; i < len(body) && err == nil; i++ {
			if i > 0 {
				_, _ = io.WriteString(w, ",")
			}
			err = encoder.Encode(q.present(body[i]))
		}
		_, _ = io.WriteString(w, "]\n")
	default:
		_ = encoder.Encode(body)
	}
	return status
}

// describe returns the status and the body of an error, and sets its headers.
func (q *request) describe(err error) (status int, body any) {
	failure, ok := errors.AsType[*state.Error](err)
	if !ok {
		failure = &state.Error{Code: http.StatusInternalServerError, Message: err.Error()}
	}
	switch status = failure.Status(); {
	case status == http.StatusUnauthorized:
		q.writer.Header().Set("WWW-Authenticate",
			`Basic realm="Odradek schema registry", charset="UTF-8"`)
	case status == http.StatusForbidden || status == http.StatusMisdirectedRequest:
		q.log("schema registry request denied", "error", failure.Message)
	case status >= http.StatusInternalServerError && q.route != nil && q.Context().Err() == nil:
		q.handler.options.Logger.Warn("schema registry request failed", "error", failure.Message)
	}
	return status, failure
}

// log records a change or a denial with its sender.
func (q *request) log(message string, attributes ...any) {
	if q.user != nil {
		attributes = append(attributes, "user", q.user.Name())
	}
	q.handler.options.Logger.Info(message, append(attributes, "client", q.RemoteAddr)...)
}

// acceptsNewFields reports whether the client tolerates the fields that older clients reject.
func (q *request) acceptsNewFields() bool {
	value := q.Header.Get("Confluent-Accept-Unknown-Properties")
	return value != "" && !strings.EqualFold(value, "false")
}

// versionBody is a version in a response.
type versionBody struct {
	schema.Version
	Deleted bool `json:"deleted,omitempty"`
	MaxID   int  `json:"maxId,omitempty"`
}

// fields returns what to marshal. Older clients reject an ID in a body that has no subject.
func (a *versionBody) fields() any {
	if a.Subject != "" || a.ID != 0 {
		return a
	}
	return struct {
		*versionBody
		ID int `json:"id,omitempty"`
	}{versionBody: a}
}

// present returns a version with the fields that the client accepts.
func (q *request) present(v state.Version) *versionBody {
	if !q.acceptsNewFields() {
		v.GUID, v.Deleted = "", false
	}
	if q.query.Get("referenceFormat") == "qualified" {
		references := make([]schema.Reference, len(v.References))
		for i, r := range v.References {
			r.Subject = schema.Qualify(v.Subject, r.Subject)
			references[i] = r
		}
		v.References = references
	}
	return &versionBody{Version: v.Version, Deleted: v.Deleted}
}

// formatted applies the parameter format to a version's text. Clients send the same format for
// every type of schema, so one that does not apply to the type has no effect.
func (q *request) formatted(v state.Version) (state.Version, error) {
	format := q.query.Get("format")
	if v.Type == schema.Protobuf && format == "ignore_extensions" {
		return v, state.Errorf(http.StatusUnprocessableEntity,
			"format=%s is not supported; omit it to get the schema as it was registered", format)
	}
	resolved := v.Format() == schema.Avro && format == "resolved"
	if !resolved && (v.Type != schema.Protobuf || format != "serialized") {
		return v, nil
	}
	s, err := q.registry.Cached(q.ctx)
	if err == nil && resolved {
		err = q.requireReferences(s, v.Subject, v.Definition)
	}
	if err != nil {
		return v, err
	}
	parsed, err := s.Parse(v.Subject, v.Definition)
	switch parsed := parsed.(type) {
	case *protobuf.Schema:
		v.Text = parsed.Serialized()
	case *avro.Schema:
		v.Text = parsed.Resolved()
	}
	return v, err
}

// versionResponse returns the body for a version that was looked up with the given result.
func (q *request) versionResponse(v state.Version, err error) (any, error) {
	if err == nil {
		v, err = q.formatted(v)
	}
	return q.present(v), err
}

// textResponse is like versionResponse for the schema alone.
func (q *request) textResponse(v state.Version, err error) (any, error) {
	if err == nil {
		v, err = q.formatted(v)
	}
	return text(v.Text), err
}
