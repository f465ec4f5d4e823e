package streams_test

import (
	"slices"
	"testing"
	"time"

	"odradek/streams"
	"odradek/streams/internal/task"
)

// closedWindows returns a topology that passes the value of each closed window to call. A window
// lasts 10 ms.
func closedWindows(call func(string) (string, error)) *streams.Topology {
	return textTopology(func(s textStream) textStream {
		last := func(_, next string) string { return next }
		windows := streams.TumblingWindows(10 * time.Millisecond).Grace(0).EmitOnClose()
		key := func(w streams.Windowed[string], _ string) string { return w.Key }
		closed := streams.WindowedBy(s.GroupByKey(), windows).Reduce("last", last).ToStream()
		return streams.TryMapValues(streams.SelectKey(closed, key), call)
	})
}

// pausing returns a task whose clock advances while a step pauses, and the sum of those pauses.
func pausing(t *testing.T, topology *streams.Topology, policy streams.ErrorPolicy) (
	s *steppedTask, paused *time.Duration,
) {
	config, paused := withEngine(policy), new(time.Duration)
	config.Routes.Sleep = func(d time.Duration) error {
		s.now, *paused = s.now+d.Milliseconds(), *paused+d
		return nil
	}
	s = newSteppedTask(t, topology, config)
	return s, paused
}

// closeWindows adds a record for each key, and one that closes their windows.
func (s *steppedTask) closeWindows(keys ...string) {
	for _, key := range keys {
		s.addKeyed("in", key, key, 1)
	}
	s.add("in", "open", 100)
}

func TestClosedWindowsPassARateLimit(t *testing.T) {
	var s *steppedTask
	calls := map[int64]int{} // by second
	s, _ = pausing(t, closedWindows(func(v string) (string, error) {
		if calls[s.now/1000]++; calls[s.now/1000] > 2 {
			return "", streams.Transient(errOutage)
		}
		return v, nil
	}), streams.ErrorPolicy{})
	s.closeWindows("a", "b", "c", "d", "e")
	s.run()
	s.expect("out-0:a out-0:b out-0:c out-0:d out-0:e")
	s.expectReplay(closedWindows(outages{}.call), task.Policy{})
}

func TestFailingWindowPausesOnlyBriefly(t *testing.T) {
	policy := streams.ErrorPolicy{Skip: true, RetryFor: time.Minute}
	s, paused := pausing(t, closedWindows(outages{"b": 1000}.call), policy)
	s.closeWindows("a", "b", "c")
	s.run()
	s.expect("out-0:a out-0:c")
	s.expectReplay(closedWindows(outages{}.call), task.Policy(policy))
	if *paused != 3150*time.Millisecond || s.Counters().Skipped != 1 {
		t.Errorf("paused for %v, with %+v", *paused, s.Counters())
	}
}

func TestRetryForRestartsAfterASuccess(t *testing.T) {
	var s *steppedTask
	o, relapse := outages{"a": 1, "b": 1000}, true
	s = newSteppedTask(t, closedWindows(func(v string) (string, error) {
		if relapse && s.now >= 1000 {
			o["a"], relapse = 1, false
		}
		return o.call(v)
	}), withEngine(streams.ErrorPolicy{Skip: true, RetryFor: time.Second}))
	s.closeWindows("a", "b")
	s.run()
	s.expect("out-0:a")
}

func TestSuspendedIdleAdvanceLosesNoTime(t *testing.T) {
	topology := closedWindows(outages{"a": 3}.call)
	topology.AdvanceWhenIdle(20 * time.Millisecond)
	s := newSteppedTask(t, topology, withEngine(streams.ErrorPolicy{}))
	s.add("in", "a", 1)
	s.run()
	var attempts []int64
	for now := int64(0); len(s.output) == 0 && now < 1000; now += 10 {
		if s.Idle(now) {
			attempts = append(attempts, now)
		}
		if _, err := s.Advance(now); err != nil {
			t.Fatal(err)
		}
	}
	s.expect("out-0:a")
	if !slices.Equal(attempts, []int64{40, 90, 190, 390}) || s.StreamTime() != 1+390-20 {
		t.Errorf("attempts at %v led to stream time %d", attempts, s.StreamTime())
	}
}

func TestRetriedEventTimeKeepsTimeOrder(t *testing.T) {
	topology, text, o := streams.NewTopology("app"), streams.String, outages{"b": 3, "lost": 1000}
	at := streams.TryEventTime(func(r textRecord) (time.Time, error) {
		_, err := o.call(r.Value)
		return r.Time, err
	})
	streams.From(topology, "in", text, text, at).Merge(streams.From(topology, "other", text, text)).
		To("out", text, text)
	policy := streams.ErrorPolicy{Skip: true, RetryFor: time.Second}
	s := newSteppedTask(t, topology, withEngine(policy))
	s.add("other", "a", 1)
	s.add("in", "b", 2)
	s.add("other", "c", 3)
	s.add("in", "lost", 4)
	s.add("in", "d", 5)
	s.run()
	s.expect("out-0:a out-0:b out-0:c out-0:d")
}

func TestSuspendedStepCountsItsRoutes(t *testing.T) {
	topology, text := streams.NewTopology("app"), streams.String
	words := func(string) []string { return []string{"a", "b", "c"} }
	streams.FlatMapValues(streams.From(topology, "in", text, text), words).ToWith(
		streams.Destination[string, string]{TopicFor: func(r textRecord) string { return r.Value }},
		text, text)
	known := map[string]int32{"a": 1, "b": 1}
	lookup := func(topic string, _ bool) (int32, error) { return known[topic], nil }
	s := newSteppedTask(t, topology, task.Config{Routes: task.Routes{Lookup: lookup}})
	s.add("in", "", 1)
	for _, want := range []int{2, 0} {
		if s.run(); s.SuspendedRoutes() != want {
			t.Errorf("%d suspended routes, want %d", s.SuspendedRoutes(), want)
		}
		known["c"] = 1
		s.Wake()
	}
	s.expect("a-0:a b-0:b c-0:c")
}
