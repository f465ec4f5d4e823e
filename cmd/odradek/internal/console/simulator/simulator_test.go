package simulator

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/odradek/internal/console/web"
)

const script = "testdata/child.sh"

// serve returns a function that requests a page and checks its status and text.
func serve(t *testing.T, enabled bool) func(string, int, string) *httptest.ResponseRecorder {
	session, err := web.NewSession("", kgo.SeedBrokers("127.0.0.1:0")) // never used
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(session.Close)
	router := web.NewRouter(web.Options{ReadOnly: true})
	Register(router, Options{script, []Workload{{Name: "pass"}, {Name: "fail"}, {Name: "crash"}},
		enabled})
	return func(path string, status int, text string) *httptest.ResponseRecorder {
		t.Helper()
		w := httptest.NewRecorder()
		router.ServeHTTP(w, httptest.NewRequestWithContext(web.WithSession(t.Context(), session),
			http.MethodGet, "/simulator"+path, nil))
		if w.Code != status || !strings.Contains(w.Body.String(), text) {
			t.Fatalf("%s: want status %d with %q, got %d: %s", path, status, text, w.Code, w.Body)
		}
		return w
	}
}

func TestTimelineReplacesLoadingPage(t *testing.T) {
	t.Setenv("ODRADEK_PASSWORD", "secret")
	get := serve(t, true)
	const query = "?seed=18446744073709551615&nodes=5"
	get("/run"+query, 200, "Running the pass workload")
	get("/wait"+query, 204, "")
	w := get("/run"+query, 200, "--seed 18446744073709551615 --workload pass --nodes 5")
	if page := w.Body.String(); strings.Contains(page, "PASSWORD") ||
		!strings.Contains(page, "GOMEMLIMIT") {
		t.Errorf("unexpected environment: %s", page)
	}
	const want = "default-src 'none'; script-src 'sha256-a'; style-src 'sha256-b'; " +
		"base-uri 'none'; form-action 'none'; frame-ancestors 'none'"
	if got := w.Header().Get("Content-Security-Policy"); got != want {
		t.Errorf("policy: %s", got)
	}
}

func TestFailingSeedHasTimelineButCrashDoesNot(t *testing.T) {
	get := serve(t, true)
	get("/wait?seed=1&workload=fail", 204, "")
	get("/run?seed=1&workload=fail", 200, "failed</html>")
	get("/wait?seed=1&workload=crash", 500, "panic: &lt;b&gt;")
}

func TestRejectedRequests(t *testing.T) {
	get, disabled := serve(t, true), serve(t, false)
	disabled("", 200, "--simulator")
	for _, path := range []string{"/run", "/wait"} {
		disabled(path+"?seed=1", 403, "does not run simulations")
		get(path, 400, "Invalid seed")
		get(path+"?seed=-1", 400, "Invalid seed")
		get(path+"?seed=18446744073709551616", 400, "Invalid seed")
		get(path+"?seed=1&nodes=99", 400, "expected 1, 3 or 5")
		get(path+"?seed=1&workload=--help", 400, "Unknown workload")
	}
}

func TestChildFailures(t *testing.T) {
	usual := child{script, time.Hour, 4096}
	for _, c := range []struct {
		child
		workload, want string
	}{
		{usual, "flood", "output limit"},
		{usual, "memory", "memory limit"},
		{usual, "no-policy", "no timeline"},
		{child{script, 20 * time.Millisecond, 4096}, "hang", "time limit"},
		{child{"testdata/missing", time.Hour, 4096}, "pass", "no such file"},
	} {
		_, err := c.run(t.Context(), spec{Workload: c.workload})
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: want %q, got %v", c.workload, c.want, err)
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	time.AfterFunc(20*time.Millisecond, cancel)
	if _, err := usual.run(ctx, spec{Workload: "hang"}); !errors.Is(err, errCancelled) {
		t.Errorf("cancelled run: %v", err)
	}
}

func TestChildHasMemoryLimit(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("the hard limit requires Linux")
	}
	c := child{script, time.Minute, 4096}
	if _, err := c.run(t.Context(), spec{Workload: "limited"}); err != nil {
		t.Fatal(err)
	}
}

func TestRequestsQueueAndShareOneRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		runs, finish := 0, make(chan struct{})
		r := newRunner(func(_ context.Context, s spec) (*timeline, error) {
			runs++
			<-finish
			return &timeline{spec: s}, nil
		})
		for range requestsMax {
			go func() {
				if err := r.ensure(t.Context(), spec{}); err != nil {
					t.Error(err)
				}
			}()
		}
		synctest.Wait()
		if err := r.ensure(t.Context(), spec{}); web.Explain(err).Status != 429 {
			t.Errorf("request over the limit: %v", err)
		}
		close(finish)
		if synctest.Wait(); runs != 1 {
			t.Errorf("%d runs", runs)
		}
	})
}

func TestCacheEvictsOldest(t *testing.T) {
	r, half := newRunner(nil), make([]byte, cacheBytesMax/2)
	for seed := range uint64(3) {
		r.store(&timeline{spec: spec{Seed: seed}, gzipped: half})
	}
	if len(r.cache) != 2 || r.cached(spec{Seed: 0}) != nil {
		t.Errorf("the cache has %d timelines, from seed %d", len(r.cache), r.cache[0].spec.Seed)
	}
}

func TestSlowRunKeepsTheConnectionAlive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := pages{runner: newRunner(func(context.Context, spec) (*timeline, error) {
			<-time.After(web.KeepAliveInterval * 5 / 2) // on the fake clock
			return nil, errors.New("crashed")
		})}
		w := httptest.NewRecorder()
		p.stream(&web.Request{Request: httptest.NewRequest("GET", "/", nil), Writer: w}, spec{})
		if got := w.Body.String(); got != "\n\ncrashed" {
			t.Errorf("got %q", got)
		}
	})
}
