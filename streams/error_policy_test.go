package streams_test

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"odradek/streams"
	"odradek/streams/streamstest"
)

func withDeadLetters() streamstest.DriverConfig {
	return streamstest.DriverConfig{OnError: streams.ErrorPolicy{DeadLetterTopic: "dead"}}
}

func (a *textApp) deadLetters() []textRecord {
	return streamstest.Output(a.Driver, "dead", streams.String, streams.String).Read()
}

func expectMatch(t *testing.T, got any, pattern string) {
	t.Helper()
	if text := fmt.Sprintf("%s", got); !regexp.MustCompile(pattern).MatchString(text) {
		t.Errorf("got %q, want a match of %q", text, pattern)
	}
}

func TestFailedRecordLeavesNoTrace(t *testing.T) {
	for _, test := range []struct {
		policy streams.ErrorPolicy
		want   streamstest.Counters
	}{
		{streams.ErrorPolicy{}, streamstest.Counters{Processed: 3, Produced: 3}},
		{streams.ErrorPolicy{Skip: true}, streamstest.Counters{Processed: 4, Produced: 3, Skipped: 1}},
		{withDeadLetters().OnError, streamstest.Counters{Processed: 4, Produced: 4, DeadLettered: 1}},
	} {
		for _, how := range []string{"fail", "panic"} {
			a := newTextApp(t, streamstest.DriverConfig{OnError: test.policy}, commands)
			a.pipe("a", "put:1 timer:50", 1, "")
			bad := textRecord{Key: "a", Value: "put:2 get timer:9:x " + how, Time: time.UnixMilli(9999)}
			err := a.in.TryPipe(bad)
			if err == nil {
				err = a.Failures()[0]
			}
			if _, ok := errors.AsType[*streams.RecordError](err); !ok || !errors.Is(err, errCommand) {
				t.Errorf("got %#v, want a RecordError that wraps the cause", err)
			}
			expectMatch(t, err, `topic in, partition 0, offset 1: \w+ at processor_test.go:\d+: told`)
			a.pipe("a", "get clocks", 10, "a=1@10 a=10/0@10")
			a.Restart()
			a.pipe("a", "", 50, "a=fired@50")
			if got := a.Counters(); got != test.want {
				t.Errorf("%+v, %s: got %+v, want %+v", test.policy, how, got, test.want)
			}
		}
	}
}

func TestDeadLetterKeepsOriginal(t *testing.T) {
	a := newTextApp(t, withDeadLetters(), func(_ *streams.Topology, s textStream) textStream {
		return streams.Process(s, "p", textProcessor{OnRecord: func(_ textContext, r textRecord) error {
			clear(r.Headers[0].Value)
			return errors.New(strings.Repeat("é", 5000))
		}})
	})
	headers := []streams.Header{{Key: "trace", Value: []byte("7")}}
	a.in.PipeRecord(textRecord{NullKey: true, Value: "v", Time: time.UnixMilli(3), Headers: headers})
	a.expect(a.deadLetters(), "-=v@3")
	expectMatch(t, a.deadLetters()[0].Headers, `^\[{trace 7} {__streams.errors.topic in} `+
		`{\S+partition 0} {\S+offset 0} {\S+message Process at \S+ é{400,512}\??}]$`)
}

func TestBadInputFollowsPolicy(t *testing.T) {
	a := newTextApp(t, withDeadLetters(), func(topology *streams.Topology, _ textStream) textStream {
		quoted := streams.From(topology, "json", streams.Decimal, streams.JSON[string]())
		parse := func(v string) (float64, error) { return strconv.ParseFloat(v, 64) }
		out := streams.Map(quoted, func(k int64, v string) (string, string) { return fmt.Sprint(k), v })
		streams.TryMapValues(quoted, parse).To("floats", streams.Decimal, streams.JSON[float64]())
		return out
	})
	a.in = streamstest.Input(a.Driver, "json", streams.String, streams.String)
	for i, test := range []struct {
		key, value string
		time       int64
		want       string
	}{
		{"x", `"1"`, 1, `From at .* decode key: "x" is not a decimal`},
		{"1", `{`, 2, "decode value: unexpected end"},
		{"1", `"x"`, 3, "TryMapValues at .* invalid syntax"},
		{"1", `"NaN"`, 4, "To at .* encode value"},
		{"1", `"1"`, -1, "invalid timestamp -1"},
		{"1", `"1"`, 10_000_000_000_000, "invalid timestamp .* between 1970 and 2262"},
	} {
		a.pipe(test.key, test.value, test.time, "")
		expectMatch(t, a.Failures()[i], test.want)
	}
	a.pipe("1", `"2"`, 5, "1=2@5")
	a.expect(a.deadLetters(), `x="1"@1 1={@2 1="x"@3 1="NaN"@4 1="1"@0 1="1"@0`)
}

func TestFailingTimerFailsAlone(t *testing.T) {
	a := newTextApp(t, withDeadLetters(), commands)
	a.pipe("a", "timer:1:put:1", 0, "")
	a.pipe("b", "timer:2:put:2+fail wall:7:panic", 0, "")
	a.pipe("c", "timer:3:put:3", 0, "")
	a.pipe("d", "all", 5, "a=fired@1 c=fired@3 a=1@5 c=3@5")
	a.wait(10, "")
	a.Restart()
	a.wait(10, "")
	a.pipe("a", "get", 6, "a=1@6")
	a.expect(a.deadLetters(), "b=put:2+fail@2 b=panic@7")
	expectMatch(t, a.deadLetters()[0].Headers, `offset -1`)
}

func TestFailingTimerStopsWithoutBeingLost(t *testing.T) {
	a := newTextApp(t, streamstest.DriverConfig{}, commands)
	a.pipe("a", "timer:1:fail", 0, "")
	for range 2 {
		err := a.in.TryPipe(textRecord{Time: time.UnixMilli(1)})
		expectMatch(t, err, `^process topic in, partition 0: timer .*key "a".*told to fail`)
		a.Restart()
	}
}

func TestFailingWindowResultFailsAlone(t *testing.T) {
	type windowed = streams.Windowed[string]
	type windowedContext = *streams.Context[windowed, string, string]
	a := newTextApp(t, withDeadLetters(), func(topology *streams.Topology, s textStream) textStream {
		windows := streams.TumblingWindows(10 * time.Millisecond).Grace(0).EmitOnClose()
		last := streams.WindowedBy(s.GroupByKey(), windows).
			Reduce("last", func(_, v string) string { return v }).ToStream()
		run := func(c windowedContext, r streams.Record[windowed, string]) error {
			c.Emit(r.Key.Key, r.Value)
			return nil
		}
		unwrap := streams.Processor[windowed, string, string, string]{OnRecord: run, KeepsKey: true}
		s = streams.Process(last, "unwrap", unwrap).WithCodecs(streams.String, nil)
		return commands(topology, s)
	})
	a.pipe("a", "fail", 1, "")
	a.pipe("b", "put:1 get", 2, "")
	a.pipe("c", "put:2 get", 10, "b=1@2")
	a.Restart()
	a.pipe("d", "", 20, "c=2@10")
	if got := len(a.deadLetters()); got != 1 {
		t.Errorf("got %d dead letters, want 1", got)
	}
}

func TestRecoverDoesNotHideReturnedError(t *testing.T) {
	a := newTextApp(t, withDeadLetters(), func(topology *streams.Topology, s textStream) textStream {
		guard := func(c textContext, r textRecord) error {
			defer func() { _ = recover() }()
			c.Forward(r)
			return nil
		}
		return commands(topology, streams.Process(s, "g", textProcessor{OnRecord: guard, KeepsKey: true}))
	})
	a.pipe("a", "put:1 get fail", 1, "")
	a.expect(a.deadLetters(), "a=put:1 get fail@1")
}

func TestProcessorMistakeStopsUnderEveryPolicy(t *testing.T) {
	a := newTextApp(t, withDeadLetters(), func(_ *streams.Topology, s textStream) textStream {
		unlisted := streams.NewStore(streams.NewTopology("other"), "s", streams.String, streams.String)
		return streams.Process(s, "p", textProcessor{OnRecord: func(c textContext, r textRecord) error {
			return runCommands(c, unlisted, r.Key, []string{r.Value})
		}})
	})
	expectMatch(t, a.in.TryPipe(textRecord{Value: "get"}), `"s" is missing from Processor.Stores`)
	expectMatch(t, a.in.TryPipe(textRecord{Value: "timer:1"}), `set Processor.OnTimer`)
}
