package web

import (
	"context"
	"errors"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
	"odradek/core/base/units"
	"odradek/netio/wait"
)

// Request is an HTTP request with its form parsed, and the means to respond to it.
type Request struct {
	*http.Request
	Writer  http.ResponseWriter
	Session *Session

	section *Section
}

func (r *Request) parseForm() error {
	r.Body = http.MaxBytesReader(r.Writer, r.Body, formBytesMax)
	err := r.ParseForm()
	if _, large := errors.AsType[*http.MaxBytesError](err); large {
		return Errorf(http.StatusRequestEntityTooLarge, "The form is larger than %s.",
			units.ByteSize(formBytesMax))
	} else if errors.As(err, new(url.EscapeError)) { // it quotes the input, which may be a password
		return Invalid("The request is malformed: write a percent sign as %%25.")
	} else if err != nil {
		return Invalid("The request is malformed: %v.", err)
	}
	return nil
}

// Audit returns the request's entry in the audit log. Render and Done record the outcome.
func (r *Request) Audit() *AuditEntry { return AuditOf(r.Request) }

// recordOutcome records a response other than that of Done. A page without an error is a preview.
func (r *Request) recordOutcome(err error) {
	if err == nil || r.Method == http.MethodGet && r.Live() {
		r.Audit().Skip()
		return
	}
	e := Explain(err)
	r.Audit().Fail(e.Status, e.Message)
	if e.partial {
		r.Audit().Partial = true
	}
}

// Client returns the session's shared client.
func (r *Request) Client() *kgo.Client { return r.Session.client }

// Admin returns an admin client on the session's connections. Do not close it.
func (r *Request) Admin() *kadm.Client {
	adm := kadm.NewClient(r.Client())
	adm.SetTimeoutMillis(int32(r.Timeout().Milliseconds()))
	return adm
}

// ClusterOperations returns the user's authorized operations on the cluster. The result is empty if
// the broker omits them or the user lacks Describe.
func (r *Request) ClusterOperations() ([]kmsg.ACLOperation, error) {
	const op = "check your permissions on the cluster"
	q := kmsg.NewPtrDescribeClusterRequest()
	q.IncludeClusterAuthorizedOperations = true
	response, err := q.RequestWith(r.Context(), r.Client())
	if err != nil {
		return nil, Wrap(op, err)
	}
	return kadm.DecodeACLOperations(response.ClusterAuthorizedOperations),
		admin.ResponseError(op, response.ErrorCode, response.ErrorMessage)
}

// Timeout returns Options.Timeout.
func (r *Request) Timeout() time.Duration { return r.section.router.options.Timeout }

// ReadOnly returns Options.ReadOnly.
func (r *Request) ReadOnly() bool { return r.section.router.options.ReadOnly }

// Field returns a form or query value without a byte-order mark or surrounding white space.
func (r *Request) Field(name string) string {
	return strings.TrimSpace(strings.TrimPrefix(r.Form.Get(name), "\ufeff"))
}

// Int returns a field as an integer in [least, most], or fallback if the field is empty. It accepts
// the thousands separators that pages display.
func (r *Request) Int(name string, fallback, least, most int64) (int64, error) {
	text := r.Field(name)
	if text == "" {
		return fallback, nil
	}
	n, err := strconv.ParseInt(units.Ungroup(text), 10, 64)
	if err != nil || n < least || n > most {
		return 0, Invalid("Invalid %s %.40q: expected an integer from %s to %s.",
			name, text, units.Count(least), units.Count(most))
	}
	return n, nil
}

// Await polls for up to 3 s until a change is visible, so that the next page shows it. Brokers
// apply a metadata change some time after the controller has acknowledged it.
func (r *Request) Await(visible func(context.Context) bool) {
	ctx, cancel := context.WithTimeout(r.Context(), 3*time.Second)
	defer cancel()
	wait.Until(ctx, 60*time.Millisecond, func() bool { return visible(ctx) })
}
