package console

import (
	"context"
	"html"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/odradek/internal/console/web"
	"odradek/netio/wait"
)

// visitor sends requests to the pages as one session.
type visitor struct {
	t       *testing.T
	router  *web.Router
	session *web.Session
}

func visit(t *testing.T, addrs []string, options ...kgo.Opt) *visitor {
	session, err := web.NewSession("", append(options, kgo.SeedBrokers(addrs...),
		kgo.RetryTimeout(time.Minute))...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(session.Close)
	return &visitor{t, routes(web.Options{Timeout: time.Minute}, nil), session}
}

// get requests a page as a live update from live.js, so that the response includes the slow data
// that an initial load omits.
func (v *visitor) get(target string) response {
	r := httptest.NewRequest(http.MethodGet, target, nil)
	r.Header.Set("X-Live", "1")
	return v.send(r)
}

// post submits a form, given as pairs of name and value.
func (v *visitor) post(target string, pairs ...string) response {
	form := url.Values{}
	for pair := range slices.Chunk(pairs, 2) {
		form.Add(pair[0], pair[1])
	}
	r := httptest.NewRequest(http.MethodPost, target, strings.NewReader(form.Encode()))
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	return v.send(r)
}

func (v *visitor) send(r *http.Request) response {
	w := httptest.NewRecorder()
	v.router.ServeHTTP(w, r.WithContext(web.WithSession(v.t.Context(), v.session)))
	return response{w, v.t}
}

// await reloads a page until it shows all texts.
func (v *visitor) await(target string, texts ...string) response {
	v.t.Helper()
	ctx, cancel := context.WithTimeout(v.t.Context(), time.Minute)
	defer cancel()
	var r response
	wait.Until(ctx, 50*time.Millisecond, func() bool {
		r = v.get(target)
		return r.shows(http.StatusOK, texts)
	})
	return r.expect(http.StatusOK, texts...)
}

type response struct {
	*httptest.ResponseRecorder
	t *testing.T
}

var tags = regexp.MustCompile(`<[^>]*>`)

// text returns the page without its markup, with single spaces between elements.
func (r response) text() string {
	words := strings.Fields(tags.ReplaceAllString(r.Body.String(), " "))
	return html.UnescapeString(strings.Join(words, " "))
}

func (r response) shows(status int, texts []string) bool {
	page := r.text()
	return r.Code == status &&
		!slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(page, text) })
}

func (r response) expect(status int, texts ...string) response {
	r.t.Helper()
	if !r.shows(status, texts) {
		r.t.Fatalf("want status %d with %q, got %d: %s", status, texts, r.Code, r.text())
	}
	return r
}
