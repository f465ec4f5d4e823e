package httpsink

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
	"time"

	"odradek/connect"
)

// restarts opens one sink after another, with a simulated clock and a shared committed offset.
type restarts struct {
	*testing.T
	server    *httptest.Server
	elapsed   time.Duration
	committed connect.SinkOffset
}

func (r *restarts) open(settings string, others ...connect.SinkOffset) *sink {
	s, err := openSink(r.server, settings)
	checkError(r, err, "")
	s.now = func() time.Time { return time.Unix(1e9, 0).Add(r.elapsed) }
	s.sleep = func(_ context.Context, delay time.Duration) bool {
		r.elapsed += delay
		return true
	}
	s.task.Commit = func(offsets []connect.SinkOffset) error {
		r.committed = offsets[0]
		return nil
	}
	checkError(r, s.Resume(r.Context(), append(others, r.committed)), "")
	return s
}

func TestRetryAfterOutlivesTheSink(t *testing.T) {
	for value, want := range map[string]time.Duration{
		"7200": 2 * time.Hour, "1e30": 7 * 24 * time.Hour, "2000-01-01T03:00:00Z": 3 * time.Hour,
		"Sun, 02 Jan 2000 00:00:00 GMT": 24 * time.Hour, "Sat, 01 Jan 2000 02:00:00 +0100": time.Hour,
	} {
		var sent []time.Duration
		r := &restarts{T: t}
		r.server = serve(t, func(w http.ResponseWriter, _ *http.Request) {
			sent = append(sent, r.elapsed)
			w.Header().Set("Date", "Sat, 01 Jan 2000 00:00:00 GMT")
			w.Header().Set("Retry-After", value)
			w.WriteHeader([]int{429, 403, 200}[len(sent)-1])
		})
		for _, r.elapsed = range []time.Duration{0, want / 2, want - time.Second} {
			err := r.open("").Write(t.Context(), records(nil, "a"))
			if d, ok := errors.AsType[*connect.DelayError](err); !ok || d.Delay != want-r.elapsed%want {
				t.Fatalf("%s after %v: got %v", value, r.elapsed, err)
			}
		}
		checkError(t, r.open("retry.after.max.ms=1000").Write(t.Context(), records(nil, "a")), "")
		if !slices.Equal(sent, []time.Duration{0, want, want}) {
			t.Errorf("%s: sent after %v", value, sent)
		}
	}
}

func TestBackoff(t *testing.T) {
	var seconds []float64
	keys := map[string]bool{}
	var previous time.Duration
	r := &restarts{T: t}
	r.server = serve(t, func(w http.ResponseWriter, request *http.Request) {
		keys[request.Header.Get("Idempotency-Key")] = true
		w.Header().Set("Retry-After", []string{"40", "soon", "-1", "", ""}[len(seconds)])
		w.WriteHeader(http.StatusServiceUnavailable)
		gap := (r.elapsed - previous).Truncate(20 * time.Second) // removes the jitter
		seconds, previous = append(seconds, gap.Seconds()), r.elapsed
	})
	err := r.open("retry.backoff.ms=20000 max.retries=4").Write(t.Context(), records(nil, "a"))
	if checkError(t, err, "after 4 retries"); !slices.Equal(seconds, []float64{0, 40, 40, 60, 60}) {
		t.Errorf("waited %v", seconds)
	}
	if len(keys) != 1 {
		t.Errorf("the retries had the keys %v", keys)
	}
}

func TestFailingTopicYieldsToOthers(t *testing.T) {
	r := &restarts{T: t,
		server: serve(t, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(500) })}
	bad := records(nil, "a")
	bad[0].Origin.Topic = "bad"
	s := r.open("retry.backoff.ms=3000",
		connect.SinkOffset{TopicPartition: bad[0].Origin.TopicPartition})
	err := s.Write(t.Context(), bad)
	if e, ok := errors.AsType[*connect.TopicError](err); !ok || e.Topic != "bad" ||
		r.elapsed > maxSharedWait {
		t.Errorf("got %v after %v", err, r.elapsed)
	}
	s, err = openSink(r.server, "retry.backoff.ms=6000 max.retries=1",
		func(task *connect.Task) { task.Suspended = []string{"topic good"} })
	checkError(t, err, "")
	if err := s.Write(t.Context(), records(nil, "a")); !errors.As(err, new(*connect.DelayError)) {
		t.Errorf("a retry of the topic alone: %v", err)
	}
}

func TestStopDuringASlowRequest(t *testing.T) {
	t.Parallel()
	inFlight := make(chan int64)
	var meanwhile int64
	r := &restarts{T: t, server: serve(t, func(_ http.ResponseWriter, r *http.Request) {
		if body, _ := io.ReadAll(r.Body); string(body) == "c,d" {
			meanwhile = <-inFlight
		}
	})}
	s := r.open("batch.max.size=2")
	s.lastHeartbeat = s.now().Add(time.Millisecond - commitInterval)
	s.task.KeepAlive = func() error {
		select {
		case inFlight <- r.committed.Offset:
			return errors.New("stopping")
		default:
			return nil
		}
	}
	checkError(t, s.Write(t.Context(), records(nil, "a", "b", "c", "d", "e")), "stopping")
	if meanwhile != 2 || r.committed.Offset != 4 {
		t.Errorf("committed %d during the request, and %d after it", meanwhile, r.committed.Offset)
	}
}

func TestOutagesSkipNothing(t *testing.T) {
	server := serve(t, func(w http.ResponseWriter, r *http.Request) {
		var status int
		_, _ = fmt.Sscanf(r.URL.Path, "/%d", &status) // every path is a status
		w.Header().Set(r.FormValue("header"), "3600")
		w.WriteHeader(status)
		fmt.Fprint(w, r.FormValue("body"))
	})
	const skipAll = "behavior.on.error=log reject.on.status.codes=400-,501,503 http.api.url=URL/"
	for _, response := range []string{"401", "403", "407", "408", "429", "500", "502", "503", "504",
		"400?header=WWW-Authenticate", "413?header=Retry-After", "400?body=API_KEY_INVALID",
		"400?body=The+plain+HTTP+request+was+sent+to+HTTPS+port",
		"400 auth.type=oauth2 oauth2.token.url=URL/400 oauth2.client.id=a oauth2.client.secret=b",
	} {
		checkError(t, send(server, skipAll+response, nil, "a"), "returned "+response[:3])
	}
	for _, response := range []string{"404", "501", "400?body=invalid_token"} {
		checkError(t, send(server, skipAll+response, nil, "invalid_token"), "")
	}
}
