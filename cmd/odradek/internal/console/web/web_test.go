package web

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/twmb/franz-go/pkg/kerr"
	"pgregory.net/rapid"

	_ "odradek/dev/testkit/suite/fixedseed"
)

// serve sends one request to a handler. The session has no client.
func serve(o Options, pattern string, h Handler, target, form string) *httptest.ResponseRecorder {
	router := NewRouter(o)
	own := fstest.MapFS{"page.html": {Data: []byte(`{{template "topic" .}}`)}}
	router.Section("test", own, nil).Handle(pattern, h)
	method, _, _ := strings.Cut(pattern, " ")
	ctx := WithSession(context.Background(), &Session{ctx: context.Background()})
	r := httptest.NewRequestWithContext(ctx, method, target, strings.NewReader(form))
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	w := httptest.NewRecorder()
	router.ServeHTTP(w, r)
	return w
}

func TestAnyNameSurvivesAPath(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		name := rapid.StringMatching(`([./~%?# é\\]|<i>){0,4}`).Draw(t, "name")
		got := "no request"
		w := serve(Options{}, "GET /topics/{topic}", func(r *Request) error {
			got = r.Name("topic")
			return r.Render(Page{Template: "page.html", Title: got})
		}, Path("topics", name), "")
		if got != name || w.Code != http.StatusOK || strings.Contains(w.Body.String(), "<i>") {
			t.Fatalf("got name %q, status %d:\n%s", got, w.Code, w.Body)
		}
	})
}

func TestChangesAreGuarded(t *testing.T) {
	remove := func(r *Request) error {
		if err := r.Confirm(Confirmation{Title: "Delete?", Type: "orders"}); err != nil {
			return err
		}
		return r.Done("/", "Deleted.")
	}
	for _, c := range []struct {
		name, target, form string
		readOnly           bool
		status             int
	}{
		{"unconfirmed", "/delete", "", false, 200},
		{"confirmed in the URL", "/delete?confirm=orders", "", false, 200},
		{"wrong name", "/delete", "confirm=order", false, 400},
		{"confirmed", "/delete", "confirm=orders", false, 303},
		{"read-only", "/delete", "confirm=orders", true, 403},
		{"oversized", "/delete", strings.Repeat("x", formBytesMax+1), false, 413},
	} {
		w := serve(Options{ReadOnly: c.readOnly}, "POST /delete", remove, c.target, c.form)
		if w.Code != c.status {
			t.Errorf("%s: got status %d, want %d:\n%s", c.name, w.Code, c.status, w.Body)
		}
	}
}

func TestErrorStatus(t *testing.T) {
	for cause, want := range map[error]int{
		kerr.GroupAuthorizationFailed: 403, kerr.UnknownTopicOrPartition: 404,
		kerr.InvalidConfig: 400, kerr.LeaderNotAvailable: 503, context.DeadlineExceeded: 503,
	} {
		w := serve(Options{}, "GET /x", func(*Request) error { return Wrap("read", cause) }, "/x", "")
		if w.Code != want || !strings.Contains(w.Body.String(), "Cannot read: ") {
			t.Errorf("%v: got status %d, want %d:\n%s", cause, w.Code, want, w.Body)
		}
	}
}

func TestPaginate(t *testing.T) {
	for page, want := range map[string][2]int{"x": {1, 50}, "2": {51, 100}, "99": {101, 120}} {
		var list List[int]
		serve(Options{}, "GET /x", func(r *Request) error {
			list = Paginate(r, make([]int, 120))
			return nil
		}, "/x?page="+page, "")
		if got := [2]int{list.First, list.Last}; got != want {
			t.Errorf("page %s: got rows %v, want %v", page, got, want)
		}
	}
}
