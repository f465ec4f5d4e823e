package engine_test

import (
	"cmp"
	"errors"
	"log/slog"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/gateway"
	"odradek/client/gateway/franz"
	"odradek/dev/testkit/suite"
	"odradek/streams"
	"odradek/streams/internal/engine"
	"odradek/streams/internal/graph"
)

// steppedEngine is an engine whose Step the test calls directly. It wraps the gateway to control
// the clock and the commit results.
type steppedEngine struct {
	gateway.Gateway
	f      *fixture
	engine *engine.Engine
	config engine.Config // optional settings

	stopped       time.Time     // if set, replaces the real clock
	skew          time.Duration // added to the clock; counts toward the transaction timeout
	timeout       time.Duration // longest transaction timeout of any producer
	loseResponses bool          // commits succeed, but their outcome is unknown
	noMetadata    bool          // the check before a commit fails
}

func (s *steppedEngine) start(f *fixture, t *streams.Topology) {
	g, err := graph.Of(t).Build()
	suite.NoError(f, err)
	cluster, err := franz.New(
		f.Context(), slog.New(slog.DiscardHandler), kgo.SeedBrokers(f.cluster.Addrs()...))
	suite.NoError(f, err)
	f.Cleanup(cluster.Close)
	s.f, s.Gateway = f, cluster
	c := s.config
	c.Graph, c.Gateway, c.InstanceID, c.CommitInterval = g, s, "1", time.Millisecond
	s.engine, err = engine.New(c)
	suite.NoError(f, err)
	f.Cleanup(func() { suite.NoError(f, s.engine.Close()) })
}

func (s *steppedEngine) until(what string, done func(*engine.View) bool) {
	s.f.Helper()
	s.f.await(what, func() bool {
		suite.NoError(s.f, s.engine.Step())
		return done(s.engine.View())
	})
}

func (s *steppedEngine) process(total int64) {
	s.f.Helper()
	s.until("the input", func(v *engine.View) bool { return v.Processed >= total })
}

func (s *steppedEngine) Now() time.Time { return cmp.Or(s.stopped, time.Now()).Add(s.skew) }

// ListOffsets reports the changelog as empty, as a deposed leader that has seen no writes would.
func (s *steppedEngine) ListOffsets(
	b gateway.Boundary, p []gateway.TopicPartition,
) ([]int64, error) {
	if p[0].Topic == changelogTopic {
		b = gateway.LogStartOffset
	}
	return s.Gateway.ListOffsets(b, p)
}

func (s *steppedEngine) IgnoreStop(f func(gateway.Gateway) error) error {
	if s.noMetadata {
		return errors.New("timed out")
	}
	return s.Gateway.IgnoreStop(f)
}

func (s *steppedEngine) NewProducer(config gateway.ProducerConfig) (gateway.Producer, error) {
	p, err := s.Gateway.NewProducer(config)
	s.timeout = max(s.timeout, config.Timeout)
	return &steppedProducer{p, s, s.skew}, err
}

type steppedProducer struct {
	gateway.Producer
	s    *steppedEngine
	skew time.Duration // the clock skew at the previous commit
}

func (p *steppedProducer) Commit(g gateway.Generation, o []gateway.Offset) gateway.CommitResult {
	if p.s.skew-p.skew > p.s.timeout {
		return gateway.Failed(errors.New("transaction timed out"))
	}
	p.skew = p.s.skew
	result := p.Producer.Commit(g, o)
	if p.s.loseResponses {
		return gateway.CommitResult{Outcome: gateway.Unknown, Err: errors.New("response lost")}
	}
	return result
}

func slowHandler(f *fixture) {
	var s steppedEngine
	s.start(f, wordCountWith(func(line string) []string {
		s.skew += 25 * time.Second
		return strings.Fields(line)
	}))
	f.write(5)
	s.process(6)
	f.expectCounts()
	// The handler causes two failures. A busy broker can cause more, and each can double the timeout.
	failures := s.engine.View().FailedCommits
	if s.timeout < 40*time.Second || s.timeout > 10*time.Second<<failures {
		f.Errorf("the transaction timeout is %v after %d failed commits", s.timeout, failures)
	}
}

func unknownOutcome(f *fixture) {
	var s steppedEngine
	s.start(f, wordCount())
	s.until("the initial offsets", func(*engine.View) bool {
		offsets, err := f.admin.FetchOffsets(f.Context(), "app")
		return err == nil && len(offsets.Sorted()) == 4
	})
	s.loseResponses = true
	f.write(1)
	s.until("both subtopologies", func(v *engine.View) bool { return v.FailedCommits == 2 })
	s.loseResponses = false
	f.write(1)
	s.process(2)
	f.expectCounts()
}

func maintenance(f *fixture) {
	var s steppedEngine
	s.start(f, wordCount())
	f.write(10)
	s.process(11)
	s.until("trimming", func(*engine.View) bool {
		s.skew += time.Minute
		starts, err := f.admin.ListStartOffsets(f.Context(), repartition)
		return err == nil && starts[repartition][0].Offset+starts[repartition][1].Offset >= 10
	})
}
