package engine_test

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"odradek/dev/testkit/suite"
	"odradek/streams"
)

func TestRepeatedSteps(t *testing.T) {
	suite.LongOnly(t)
	scenarios(t, map[string]func(*fixture){
		"outage":                   func(f *fixture) { outage(f, false) },
		"outage after Coalesce":    func(f *fixture) { outage(f, true) },
		"time limit":               func(f *fixture) { retriesEnd(f, false) },
		"limit after Coalesce":     func(f *fixture) { retriesEnd(f, true) },
		"cancelled callback":       cancelledCallback,
		"routed topic changes":     routedTopicChanges,
		"routed coalesced updates": routedCoalescedUpdates,
	})
}

// calling passes the topics "a" and "b" through call to "out", each in a task of its own.
func (f *fixture) calling(
	coalesce bool, call func(context.Context, string) (string, error),
) *streams.Topology {
	t := streams.NewTopology("app")
	for _, topic := range []string{"a", "b"} {
		f.cluster.CreateTopic(topic, 1)
		s := from(t, topic)
		if coalesce {
			s = s.GroupByKey().Reduce(topic, func(_, v string) string { return v }).Coalesce().ToStream()
		}
		streams.TryMapValuesContext(s, call).To("out", streams.String, streams.String)
	}
	return t
}

func (f *fixture) produceEach(topic string, values ...string) {
	for _, value := range values {
		f.produce(topic, value, value)
	}
}

func (f *fixture) expectInOrder(topic string, want ...string) {
	f.Helper()
	var got []string
	for _, r := range f.read(topic, len(want)) {
		got = append(got, string(r.Value))
	}
	if !slices.Equal(got, want) {
		f.Fatalf("topic %s has %v, want %v", topic, got, want)
	}
}

func failingUntil(up *atomic.Bool) func(context.Context, string) (string, error) {
	return func(_ context.Context, value string) (string, error) {
		if value == "stuck" && !up.Load() {
			return "", streams.Transient(errors.New("outage"))
		}
		return value, nil
	}
}

func outage(f *fixture, coalesce bool) {
	var up atomic.Bool
	t := f.calling(coalesce, failingUntil(&up))
	f.produceEach("a", "before", "stuck", "after")
	config := streams.Config{OnError: streams.ErrorPolicy{Skip: true}, StateDir: f.TempDir()}
	in := f.start(t, config)
	in.awaitLog("retrying after a transient error")
	f.await("the retries", func() bool { return in.Metrics().Retries >= 4 })
	f.expectInOrder("out", "before")
	f.produceEach("b", "other")
	f.expectInOrder("out", "before", "other")
	in.stop()
	f.start(t, config).awaitLog("retrying after a transient error")
	up.Store(true)
	f.expectInOrder("out", "before", "other", "stuck", "after")
}

func retriesEnd(f *fixture, coalesce bool) {
	t := f.calling(coalesce, failingUntil(new(atomic.Bool)))
	f.produceEach("a", "before", "stuck", "after")
	policy := streams.ErrorPolicy{DeadLetterTopic: "dead", RetryFor: 100 * time.Millisecond}
	f.start(t, streams.Config{OnError: policy})
	f.expectInOrder("out", "before", "after")
	f.expectInOrder("dead", "stuck")
}

func cancelledCallback(f *fixture) {
	var blocked atomic.Bool
	t := f.calling(false, func(ctx context.Context, value string) (string, error) {
		if value == "slow" && !blocked.Swap(true) {
			<-ctx.Done()
			return "", errors.New("an error that does not wrap the context's")
		}
		return value, nil
	})
	f.produceEach("a", "before", "slow")
	config := streams.Config{OnError: streams.ErrorPolicy{Skip: true}, StateDir: f.TempDir()}
	in := f.start(t, config)
	f.await("the callback", blocked.Load)
	in.stop()
	f.expectInOrder("out", "before")
	f.start(t, config)
	f.expectInOrder("out", "before", "slow")
}
