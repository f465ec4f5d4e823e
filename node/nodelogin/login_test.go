package nodelogin

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"

	"odradek/core/env"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
)

// slowSource waits for a result from the test, and caches a success.
type slowSource struct {
	source
	started              chan struct{}
	results              chan error
	cached               atomic.Bool
	requests, rejections atomic.Int32
}

func (s *slowSource) Mechanism() sasl.Mechanism {
	return oauth.Oauth(func(ctx context.Context) (a oauth.Auth, err error) {
		if !s.cached.Load() {
			s.requests.Add(1)
			s.started <- struct{}{}
			select {
			case err = <-s.results:
			case <-ctx.Done():
				err = ctx.Err()
			}
			s.cached.Store(err == nil)
		}
		return oauth.Auth{Token: "token"}, err
	})
}

func (s *slowSource) Rejected(string) { s.rejections.Add(1) }

func newSlowSource() *slowSource {
	return &slowSource{started: make(chan struct{}, 10), results: make(chan error, 10)}
}

// Tasks time out while the service hangs. They share one request, whose result a later task gets.
func TestARequestOutlastsTheTasksThatWait(t *testing.T) {
	s, loop, posts := newSlowSource(), task.NewLoop(1), make(chan func(), 10)
	all := &Logins{t.Context(), map[string]*login{"A": newLogin(s, config.MechanismGSSAPI, nil)}}
	credentials := all.Bind(func(fn func()) bool { posts <- fn; return true })
	var results []error
	var last env.Authentication
	begin := func(deadline kafka.Instant) {
		loop.Spawn("test", func(on *task.Task) {
			a, err := credentials.Begin(on, "A", "host:1", deadline)
			last, results = a, append(results, err)
		})
		loop.Turn(loop.Now())
	}
	begin(10)
	<-s.started
	begin(10)
	loop.Turn(11)
	if len(results) != 2 || !errors.Is(results[0], task.ErrDeadline) ||
		!strings.Contains(results[1].Error(), "the KDC") {
		t.Fatalf("results: %v", results)
	}
	s.results <- nil
	for begin(kafka.Never); len(results) < 3; loop.Turn(12) {
		(<-posts)()
	}
	if results[2] != nil || !strings.Contains(string(last.First), "token") || s.requests.Load() != 1 {
		t.Fatalf("error %v after %d requests", results[2], s.requests.Load())
	}
	last.Rejected()
	if s.rejections.Load() != 1 {
		t.Error("the rejection did not reach the source")
	}
}

func TestAnOutageIsLoggedOnce(t *testing.T) {
	var levels []env.Level
	o := &outage{log: func(level env.Level, _ string, _ ...any) { levels = append(levels, level) }}
	down := errors.New("down")
	for _, err := range []error{nil, down, down, down, nil, nil} {
		o.report(err)
	}
	if len(levels) != 2 || levels[0] != env.LevelWarn || levels[1] != env.LevelInfo {
		t.Errorf("logged at the levels %v", levels)
	}
}
