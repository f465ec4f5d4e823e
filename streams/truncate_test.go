package streams_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"odradek/dev/testkit/suite"
	"odradek/streams"
	"odradek/streams/streamstest"
)

// truncateEvents returns an unwrapped truncate event as an ordinary and a compacted topic have it.
func truncateEvents() map[string]streams.Record[[]byte, []byte] {
	headers := []streams.Header{{Key: "__odradek.truncate", Value: []byte("public.rows")}}
	at := time.UnixMilli(5)
	return map[string]streams.Record[[]byte, []byte]{
		"null":  {NullKey: true, NullValue: true, Time: at, Headers: headers},
		"empty": {Key: []byte{}, Value: []byte{}, Time: at, Headers: headers},
	}
}

func TestStreamPassesATruncateEventInItsForm(t *testing.T) {
	number, raw := streams.JSON[int](), streams.Bytes
	for name, event := range truncateEvents() {
		t.Run(name, func(t *testing.T) {
			topology := streams.NewTopology("app")
			in := streams.From(topology, "in", number, number)
			in.Repartition("moved", 0).To("to", number, number)
			in.ToWith(streams.Destination[int, int]{Topic: "with"}, number, number)
			d := streamstest.NewDriver(t, topology, streamstest.DriverConfig{})
			suite.NoError(t, streamstest.Input(d, "in", raw, raw).TryPipe(event))
			for _, topic := range []string{"to", "with"} {
				got := streamstest.Output(d, topic, raw, raw).Read()
				if fmt.Sprint(got) != fmt.Sprint([]streams.Record[[]byte, []byte]{event}) {
					t.Errorf("%s has %v, want %v", topic, got, event)
				}
			}
		})
	}
}

// A step that dropped the event would leave all earlier rows in the copy of its output.
func TestTruncateEventPassesJoinsAndNewKeys(t *testing.T) {
	type stream = *streams.Stream[string, string]
	text, raw := streams.String, streams.Bytes
	concat := func(a, b string) string { return a + b }
	joined := func(t *streams.Topology, in stream) stream {
		return streams.JoinTable(in, streams.FromTable(t, "rows", "rows", text, text), "join", concat)
	}
	for kind, step := range map[string]func(*streams.Topology, stream) stream{
		"JoinTable": joined,
		"JoinGlobal": func(t *streams.Topology, in stream) stream {
			rows := streams.FromGlobalTable(t, "rows", "rows", text, text)
			return streams.JoinGlobal(in, rows, concat, concat)
		},
		"SelectKey": func(_ *streams.Topology, in stream) stream { return streams.SelectKey(in, concat) },
		"repartitioned join": func(t *streams.Topology, in stream) stream {
			return joined(t, streams.MapKeys(in, strings.ToLower).WithCodecs(text, text))
		},
	} {
		for name, event := range truncateEvents() {
			t.Run(kind+", "+name, func(t *testing.T) {
				topology := streams.NewTopology("app")
				step(topology, input(topology, "in")).To("out", text, text)
				d := streamstest.NewDriver(t, topology, streamstest.DriverConfig{})
				suite.NoError(t, streamstest.Input(d, "in", raw, raw).TryPipe(event))
				got := streamstest.Output(d, "out", raw, raw).Read()
				if fmt.Sprint(got) != fmt.Sprint([]streams.Record[[]byte, []byte]{event}) {
					t.Errorf("got %v, want %v", got, event)
				}
			})
		}
	}
}

// With a key, the event would be a row to the readers of the output.
func TestTruncateEventWithAValueGetsNoKey(t *testing.T) {
	type stream = *streams.Stream[[]byte, []byte]
	type pair = streams.KeyValue[[]byte, []byte]
	raw, key := streams.Bytes, []byte("k")
	event := truncateEvents()["null"]
	event.Value = []byte(`{"op":"t"}`)
	event.NullValue = false
	for kind, test := range map[string]struct {
		step       func(stream) stream
		keepsValue bool
	}{
		"MapKeys": {func(s stream) stream {
			return streams.MapKeys(s, func([]byte) []byte { return key })
		}, true},
		"SelectKey": {func(s stream) stream {
			return streams.SelectKey(s, func(_, _ []byte) []byte { return key })
		}, true},
		"Map": {func(s stream) stream {
			return streams.Map(s, func(_, v []byte) ([]byte, []byte) { return key, v })
		}, false},
		"FlatMap": {func(s stream) stream {
			return streams.FlatMap(s, func(_, _ []byte) []pair { return nil })
		}, false},
	} {
		t.Run(kind, func(t *testing.T) {
			topology := streams.NewTopology("app")
			test.step(streams.From(topology, "in", raw, raw)).To("out", raw, raw)
			d := streamstest.NewDriver(t, topology, streamstest.DriverConfig{})
			suite.NoError(t, streamstest.Input(d, "in", raw, raw).TryPipe(event))
			want := truncateEvents()["null"]
			if test.keepsValue {
				want = event
			}
			got := streamstest.Output(d, "out", raw, raw).Read()
			if fmt.Sprint(got) != fmt.Sprint([]streams.Record[[]byte, []byte]{want}) {
				t.Errorf("got %v, want %v", got, want)
			}
		})
	}
}

func TestComputedDestinationStopsAtATruncateEvent(t *testing.T) {
	text, raw := streams.String, streams.Bytes
	topology := streams.NewTopology("app")
	first := func(_, _ string, _ int32) int32 { return 0 }
	to := streams.Destination[string, string]{Topic: "out", Partition: first}
	input(topology, "in").ToWith(to, text, text)
	d := streamstest.NewDriver(t, topology, streamstest.DriverConfig{})
	err := streamstest.Input(d, "in", raw, raw).TryPipe(truncateEvents()["null"])
	if !strings.Contains(fmt.Sprint(err), "DropDeletes") {
		t.Errorf("got %v, want an error that names DropDeletes", err)
	}
}

// The tests of package engine run the remedy.
func TestTableStopsAtATruncateEvent(t *testing.T) {
	text, raw := streams.String, streams.Bytes
	skipping := streamstest.DriverConfig{OnError: streams.ErrorPolicy{Skip: true}}
	for kind, build := range map[string]version{
		"table":  func(t *streams.Topology) { streams.FromTable(t, "in", "t", text, text) },
		"global": func(t *streams.Topology) { streams.FromGlobalTable(t, "in", "in", text, text) },
		"after steps": func(t *streams.Topology) {
			streams.MapKeys(input(t, "in").DropDeletes(), strings.ToLower).ToTable("t")
		},
	} {
		for name, event := range truncateEvents() {
			t.Run(kind+", "+name, func(t *testing.T) {
				topology := streams.NewTopology("app")
				build(topology)
				d := streamstest.NewDriver(t, topology, skipping)
				err := streamstest.Input(d, "in", raw, raw).TryPipe(event)
				if want := `StartAtTime(time.UnixMilli(6), "in")`; !strings.Contains(fmt.Sprint(err), want) {
					t.Errorf("got %v, want an error that names %s", err, want)
				}
			})
		}
	}
}
