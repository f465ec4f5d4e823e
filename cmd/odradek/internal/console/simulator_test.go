package console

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

const childScript = "testdata/child.sh"

// serveSimulator returns a function that requests a page and checks its status and text.
func serveSimulator(t *testing.T,
	enabled bool) func(string, int, string) *httptest.ResponseRecorder {
	session, err := web.NewSession("", kgo.SeedBrokers("127.0.0.1:0")) // never used
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(session.Close)
	router := web.NewRouter(web.Options{ReadOnly: true})
	workloads := []SimulatorWorkload{{Name: "pass"}, {Name: "fail"}, {Name: "crash"}}
	registerSimulator(router, SimulatorOptions{childScript, workloads, enabled})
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
	get := serveSimulator(t, true)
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
	get := serveSimulator(t, true)
	get("/wait?seed=1&workload=fail", 204, "")
	get("/run?seed=1&workload=fail", 200, "failed</html>")
	get("/wait?seed=1&workload=crash", 500, "panic: &lt;b&gt;")
}

func TestRejectedRequests(t *testing.T) {
	get, disabled := serveSimulator(t, true), serveSimulator(t, false)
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
	usual := simulatorChild{childScript, time.Hour, 4096}
	for _, c := range []struct {
		simulatorChild
		workload, want string
	}{
		{usual, "flood", "output limit"},
		{usual, "memory", "memory limit"},
		{usual, "no-policy", "no timeline"},
		{simulatorChild{childScript, 20 * time.Millisecond, 4096}, "hang", "time limit"},
		{simulatorChild{"testdata/missing", time.Hour, 4096}, "pass", "no such file"},
	} {
		_, err := c.run(t.Context(), runSpec{Workload: c.workload})
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: want %q, got %v", c.workload, c.want, err)
		}
	}
	ctx, cancel := context.WithCancel(t.Context())
	time.AfterFunc(20*time.Millisecond, cancel)
	if _, err := usual.run(ctx, runSpec{Workload: "hang"}); !errors.Is(err, errCancelled) {
		t.Errorf("cancelled run: %v", err)
	}
}

func TestChildHasMemoryLimit(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("the hard limit requires Linux")
	}
	c := simulatorChild{childScript, time.Minute, 4096}
	if _, err := c.run(t.Context(), runSpec{Workload: "limited"}); err != nil {
		t.Fatal(err)
	}
}

func TestRequestsQueueAndShareOneRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		runs, finish := 0, make(chan struct{})
		r := newSimulationRunner(func(_ context.Context, s runSpec) (*timeline, error) {
			runs++
			<-finish
			return &timeline{spec: s}, nil
		})
		for range runRequestsMax {
			go func() {
				if err := r.ensure(t.Context(), runSpec{}); err != nil {
					t.Error(err)
				}
			}()
		}
		synctest.Wait()
		if err := r.ensure(t.Context(), runSpec{}); web.Explain(err).Status != 429 {
			t.Errorf("request over the limit: %v", err)
		}
		close(finish)
		if synctest.Wait(); runs != 1 {
			t.Errorf("%d runs", runs)
		}
	})
}

func TestCacheEvictsOldest(t *testing.T) {
	r, half := newSimulationRunner(nil), make([]byte, cacheBytesMax/2)
	for seed := range uint64(3) {
		r.store(&timeline{spec: runSpec{Seed: seed}, gzipped: half})
	}
	if len(r.cache) != 2 || r.cached(runSpec{Seed: 0}) != nil {
		t.Errorf("the cache has %d timelines, from seed %d", len(r.cache), r.cache[0].spec.Seed)
	}
}

func TestSlowRunKeepsTheConnectionAlive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		crash := func(context.Context, runSpec) (*timeline, error) {
			<-time.After(web.KeepAliveInterval * 5 / 2) // on the fake clock
			return nil, errors.New("crashed")
		}
		p := simulatorPages{runner: newSimulationRunner(crash)}
		w := httptest.NewRecorder()
		p.stream(&web.Request{Request: httptest.NewRequest("GET", "/", nil), Writer: w}, runSpec{})
		if got := w.Body.String(); got != "\n\ncrashed" {
			t.Errorf("got %q", got)
		}
	})
}
