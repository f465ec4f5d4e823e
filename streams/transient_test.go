package streams_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"odradek/client/gateway"
	"odradek/streams"
	"odradek/streams/internal/graph"
	"odradek/streams/internal/store"
	"odradek/streams/internal/task"
	"odradek/streams/streamstest"
)

var errOutage = errors.New("outage")

// outages holds the number of calls for each value that have yet to fail.
type outages map[string]int

func (o outages) call(value string) (string, error) {
	if o[value]--; o[value] >= 0 {
		return "", fmt.Errorf("call: %w", streams.Transient(errOutage))
	}
	return value, nil
}

// flakyCodec is a string codec whose Decode has outages.
type flakyCodec struct {
	streams.Codec[string]
	outages
}

func (c flakyCodec) Decode(data []byte) (string, error) { return c.call(string(data)) }

// delayed emits each word of a record from a wall-clock timer.
func delayed(s textStream) textStream {
	return streams.Process(s, "delay", textProcessor{
		OnRecord: func(c textContext, r textRecord) error {
			for word := range strings.FieldsSeq(r.Value) {
				c.SetTimer(streams.Timer[string]{Key: word, Time: time.UnixMilli(10), WallClock: true})
			}
			return nil
		},
		OnTimer: func(c textContext, timer streams.Timer[string]) error {
			c.Emit(timer.Key, timer.Key)
			return nil
		},
	})
}

func coalesced(s textStream) textStream {
	last := func(_, next string) string { return next }
	return s.GroupByKey().Reduce("last", last).Coalesce().ToStream()
}

// recovering turns the panic with which a later step fails into an error of its own.
func recovering(s textStream) textStream {
	forward := func(c textContext, r textRecord) (err error) {
		defer func() {
			if recover() != nil {
				err = errors.New("recovered")
			}
		}()
		c.Emit(r.Key, r.Value)
		return nil
	}
	return streams.Process(s, "p", textProcessor{OnRecord: forward})
}

func TestDriverRetries(t *testing.T) {
	for name, before := range map[string]func(textStream) textStream{
		"record": func(s textStream) textStream { return s },
		"timer":  delayed, "coalesced update": coalesced, "recovered panic": recovering,
	} {
		for _, test := range []struct {
			retryFor time.Duration
			failures int
			want     string
		}{
			{0, 99, "[v], 99 retries, 0 skipped"},
			{time.Second, 5, "[v], 5 retries, 0 skipped"},
			{time.Second, 6, "[], 5 retries, 1 skipped"},
			{time.Hour, 100, "[], 99 retries, 1 skipped"},
			{-1, 1, "[], 0 retries, 1 skipped"},
		} {
			policy := streams.ErrorPolicy{Skip: true, RetryFor: test.retryFor}
			a := newTextApp(t, streamstest.DriverConfig{OnError: policy},
				func(_ *streams.Topology, s textStream) textStream {
					return streams.TryMapValues(before(s), outages{"v": test.failures}.call)
				})
			a.in.Pipe("k", "v")
			a.AdvanceWallClock(time.Second)
			n := a.Counters()
			got := fmt.Sprintf("%v, %d retries, %d skipped", a.out.ReadValues(), n.Retries, n.Skipped)
			if got != test.want {
				t.Errorf("%s, %+v: got %s", name, test, got)
			}
		}
	}
}

func TestDriverReportsEndlessRetries(t *testing.T) {
	a := newTextApp(t, withDeadLetters(), func(_ *streams.Topology, s textStream) textStream {
		return streams.TryMapValues(s, outages{"v": 100}.call)
	})
	err := a.in.TryPipe(textRecord{Value: "v"})
	expectMatch(t, err, `offset 0: a transient error persists after 100 attempts.*call: outage`)
	if !errors.Is(err, errOutage) || streams.Transient(nil) != nil {
		t.Error("Transient hides its cause, or wraps nil")
	}
}

// steppedTask runs the first task of a topology as an engine would, on a clock that it controls.
type steppedTask struct {
	*task.Task
	t      *testing.T
	now    int64
	steps  []task.Step
	output []string // topic-partition:value
}

func newSteppedTask(t *testing.T, topology *streams.Topology, config task.Config) *steppedTask {
	s, stores := &steppedTask{t: t}, map[*graph.Store]*store.Store{}
	var err error
	if config.Graph, err = graph.Of(topology).Build(); err != nil {
		t.Fatal(err)
	}
	for _, spec := range config.Graph.Stores {
		stores[spec] = store.NewMemory(store.Options{})
	}
	config.Partitions = graph.Partitions{"in": 1, "other": 1, "out": 1}
	config.Store = func(spec *graph.Store) *store.Store { return stores[spec] }
	config.Send = func(p gateway.TopicPartition, r gateway.Record) {
		s.output = append(s.output, fmt.Sprintf("%v:%s", p, r.Value))
	}
	if s.Task, err = task.New(config); err != nil {
		t.Fatal(err)
	}
	return s
}

// withEngine returns the configuration of a task that waits between attempts.
func withEngine(policy streams.ErrorPolicy) task.Config {
	lookup := func(string, bool) (int32, error) { return 1, nil }
	return task.Config{Policy: task.Policy(policy), Routes: task.Routes{Lookup: lookup}}
}

func (s *steppedTask) add(topic, value string, timestamp int64) {
	s.addKeyed(topic, "k", value, timestamp)
}

func (s *steppedTask) addKeyed(topic, key, value string, timestamp int64) {
	in := s.Input(topic)
	offset := in.Position() + int64(in.Buffered())
	in.Add([]gateway.Record{
		{Key: []byte(key), Value: []byte(value), Timestamp: timestamp, Offset: offset}}, offset+1)
}

// run works until the task has no deadline, and returns the times at which it woke up.
func (s *steppedTask) run() (wakeups []int64) {
	for range 1000 {
		for _, in := range s.Inputs() {
			in.SetLag(0, true)
		}
		if !s.Runnable() {
			if s.Deadline() == task.Never {
				return wakeups
			}
			s.now = max(s.now, s.Deadline())
			wakeups = append(wakeups, s.now)
		}
		for _, run := range []func(int64) (*task.Step, error){s.Tick, s.Process} {
			if step, err := run(s.now); err != nil {
				s.t.Fatal(err)
			} else if step != nil {
				s.steps = append(s.steps, *step)
			}
		}
	}
	s.t.Fatal("the task does not finish")
	return nil
}

func (s *steppedTask) expect(want string) {
	s.t.Helper()
	if got := strings.Join(s.output, " "); got != want {
		s.t.Errorf("got output %q, want %q", got, want)
	}
}

// expectReplay checks that the steps have the same output in another instance of the topology.
func (s *steppedTask) expectReplay(topology *streams.Topology, policy task.Policy) {
	s.t.Helper()
	replay := newSteppedTask(s.t, topology, task.Config{Policy: policy})
	for _, step := range s.steps {
		if err := replay.Apply(step); err != nil {
			s.t.Fatal(err)
		}
	}
	replay.expect(strings.Join(s.output, " "))
}

func textTopology(build func(textStream) textStream) *streams.Topology {
	t, text := streams.NewTopology("app"), streams.String
	build(streams.From(t, "in", text, text)).To("out", text, text)
	return t
}

func TestBackoffAndVerdict(t *testing.T) {
	topology := func(o outages) *streams.Topology {
		return textTopology(func(s textStream) textStream { return streams.TryMapValues(s, o.call) })
	}
	config := withEngine(streams.ErrorPolicy{Skip: true, RetryFor: time.Second})
	s := newSteppedTask(t, topology(outages{"a": 2, "b": 1000, "c": 1}), config)
	for _, value := range []string{"a", "b", "c"} {
		s.add("in", value, 1)
	}
	want := []int64{50, 150, 200, 300, 500, 900, 1150, 1150, 1200}
	if got := s.run(); !slices.Equal(got, want) {
		t.Errorf("woke up at %v, want %v", got, want)
	}
	s.expect("out-0:a out-0:c")
	s.expectReplay(topology(outages{}), config.Policy)
}

func TestEachTimerHasItsOwnVerdict(t *testing.T) {
	topology := func(o outages) *streams.Topology {
		return textTopology(func(s textStream) textStream {
			return streams.TryMapValues(delayed(s), o.call)
		})
	}
	config := withEngine(streams.ErrorPolicy{Skip: true, RetryFor: time.Second})
	s := newSteppedTask(t, topology(outages{"b": 1000, "c": 4}), config)
	s.add("in", "a b c", 1)
	s.run()
	s.expect("out-0:a out-0:c")
	s.expectReplay(topology(outages{}), config.Policy)
}

func TestManyTimersPassAnUnreliableService(t *testing.T) {
	calls := 0
	s := newSteppedTask(t, textTopology(func(s textStream) textStream {
		return streams.TryMapValues(delayed(s), func(v string) (string, error) {
			if calls++; calls%3 == 0 {
				return "", streams.Transient(errOutage)
			}
			return v, nil
		})
	}), withEngine(streams.ErrorPolicy{}))
	s.add("in", "a b c d e f", 1)
	s.run()
	s.expect("out-0:a out-0:b out-0:c out-0:d out-0:e out-0:f")
}

func TestWallClockTimersPassARateLimit(t *testing.T) {
	var s *steppedTask
	calls := map[int64]int{} // by second
	s = newSteppedTask(t, textTopology(func(in textStream) textStream {
		return streams.TryMapValues(delayed(in), func(v string) (string, error) {
			if calls[s.now/1000]++; calls[s.now/1000] > 2 {
				return "", streams.Transient(errOutage)
			}
			return v, nil
		})
	}), withEngine(streams.ErrorPolicy{}))
	s.add("in", "a b c d e", 1)
	s.run()
	s.expect("out-0:a out-0:b out-0:c out-0:d out-0:e")
}

func TestRetriedDecodeKeepsTimeOrder(t *testing.T) {
	topology, text := streams.NewTopology("app"), streams.String
	late := streams.From(topology, "in", text, flakyCodec{text, outages{"late": 1}})
	late.Merge(streams.From(topology, "other", text, text)).To("out", text, text)
	s := newSteppedTask(t, topology, withEngine(streams.ErrorPolicy{}))
	s.add("in", "late", 2)
	s.add("other", "early", 1)
	s.run()
	s.expect("out-0:early out-0:late")
}

func TestCancellationDuringFlush(t *testing.T) {
	config := withEngine(streams.ErrorPolicy{Skip: true})
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	config.Context = ctx
	s := newSteppedTask(t, textTopology(func(s textStream) textStream {
		return streams.TryMapValuesContext(coalesced(s),
			func(ctx context.Context, v string) (string, error) {
				cancel()
				return v, ctx.Err()
			})
	}), config)
	s.add("in", "a", 1)
	s.run()
	if _, err := s.Flush(0); err != nil {
		t.Fatal(err)
	}
	s.expect("out-0:a")
}
