package streams_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"odradek/streams"
	"odradek/streams/streamstest"
)

type (
	textStream = *streams.Stream[string, string]
	textRecord = streams.Record[string, string]
)

// textApp drives a topology from the topic "in" to the topic "out".
type textApp struct {
	*streamstest.Driver
	t   streamstest.T
	in  *streamstest.InputTopic[string, string]
	out *streamstest.OutputTopic[string, string]
}

func newTextApp(
	t streamstest.T, config streamstest.DriverConfig,
	build func(*streams.Topology, textStream) textStream,
) *textApp {
	t.Helper()
	topology, text := streams.NewTopology("app"), streams.String
	build(topology, streams.From(topology, "in", text, text)).To("out", text, text)
	d := streamstest.NewDriver(t, topology, config)
	in, out := streamstest.Input(d, "in", text, text), streamstest.Output(d, "out", text, text)
	return &textApp{d, t, in, out}
}

// pipe processes one record and checks the output. A key or value of "-" stands for null.
func (a *textApp) pipe(key, value string, millis int64, want string) {
	a.t.Helper()
	a.in.PipeRecord(textRecord{
		Key: key, Value: value, NullKey: key == "-", NullValue: value == "-",
		Time: time.UnixMilli(millis),
	})
	a.expect(a.out.Read(), want)
}

// wait advances the wall clock and checks the output.
func (a *textApp) wait(millis int64, want string) {
	a.t.Helper()
	a.AdvanceWallClock(time.Duration(millis) * time.Millisecond)
	a.expect(a.out.Read(), want)
}

// expect compares records with a list of key=value@time.
func (a *textApp) expect(records []textRecord, want string) {
	a.t.Helper()
	var got []string
	for _, r := range records {
		if r.NullKey {
			r.Key = "-"
		}
		if r.NullValue {
			r.Value = "-"
		}
		got = append(got, fmt.Sprintf("%s=%s@%d", r.Key, r.Value, r.Time.UnixMilli()))
	}
	if got := strings.Join(got, " "); got != want {
		a.t.Fatalf("got %q, want %q", got, want)
	}
}

func TestStatelessSteps(t *testing.T) {
	hasKey := func(k, _ string) bool { return k != "" }
	for _, test := range []struct {
		name        string
		step        func(textStream) textStream
		plain, null string // expected output for the record k=ab, and for an all-null record
	}{
		{"Filter", func(s textStream) textStream { return s.Filter(hasKey) }, "k=ab@1", "-=-@2"},
		{"Repartition", func(s textStream) textStream {
			return s.Repartition("r", 3)
		}, "k=ab@1", "-=-@2"},
		{"MapValues", func(s textStream) textStream {
			return streams.MapValues(s, strings.ToUpper)
		}, "k=AB@1", "-=-@2"},
		{"FlatMapValues", func(s textStream) textStream {
			return streams.FlatMapValues(s, func(v string) []string { return strings.Split(v, "") })
		}, "k=a@1 k=b@1", "-=-@2"},
		{"SelectKey", func(s textStream) textStream {
			return streams.SelectKey(s, func(_, v string) string { return v })
		}, "ab=ab@1", ""},
		{"Map", func(s textStream) textStream {
			return streams.Map(s, func(k, v string) (string, string) { return v, k })
		}, "ab=k@1", ""},
		{"FlatMap", func(s textStream) textStream {
			return streams.FlatMap(s, func(k, v string) []streams.KeyValue[string, string] {
				return []streams.KeyValue[string, string]{{Key: k, Value: "1"}, {Key: v, Value: "2"}}
			})
		}, "k=1@1 ab=2@1", ""},
		{"Peek", func(s textStream) textStream {
			var seen string
			s = s.Peek(func(k, v string) { seen = k + v })
			return streams.MapValues(s, func(string) string { return seen })
		}, "k=kab@1", "-=-@2"},
		{"Branch and Merge", func(s textStream) textStream {
			keyed, rest := s.Branch(hasKey)
			return s.Merge(streams.MapValues(keyed, strings.ToUpper), rest)
		}, "k=AB@1 k=ab@1", "-=-@2 -=-@2 -=-@2"},
	} {
		t.Run(test.name, func(t *testing.T) {
			build := func(_ *streams.Topology, s textStream) textStream { return test.step(s) }
			a := newTextApp(t, streamstest.DriverConfig{}, build)
			a.pipe("k", "ab", 1, test.plain)
			a.pipe("-", "-", 2, test.null)
		})
	}
}

func TestEventTimeReplacesTimestamp(t *testing.T) {
	build := func(topology *streams.Topology, _ textStream) textStream {
		length := func(_, v string) time.Time { return time.UnixMilli(int64(len(v))) }
		return streams.From(topology, "timed", streams.String, streams.String, streams.EventTime(length))
	}
	a := newTextApp(t, streamstest.DriverConfig{}, build)
	a.in = streamstest.Input(a.Driver, "timed", streams.String, streams.String)
	a.pipe("k", "abc", -1, "k=abc@3")
	a.pipe("k", "-", 9, "k=-@9")
}
