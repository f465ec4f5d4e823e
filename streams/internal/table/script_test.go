package table_test

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"odradek/streams"
	"odradek/streams/streamstest"
)

const (
	tombstone = "-"      // a null value
	poison    = "poison" // a value on which callbacks panic
)

type textTable = streams.Table[string, string]

func textStream(t *streams.Topology, topic string) *streams.Stream[string, string] {
	return streams.From(t, topic, streams.String, streams.String)
}

// burstTable returns a table that applies all comma-separated values of a record in one step. Such
// a burst makes a foreign-key join receive stale responses, and a poison value rolls back the
// burst's earlier updates.
func burstTable(t *streams.Topology, topic string) *textTable {
	bursts := streams.From(t, topic, streams.String, streams.Nullable(streams.String))
	updates := streams.FlatMapValues(bursts, func(burst *string) (values []*string) {
		for value := range strings.SplitSeq(show(burst), ",") {
			values = append(values, when(value != tombstone, value))
		}
		return values
	}).Peek(func(key string, value *string) { rejectPoison(key, show(value)) })
	return streams.MapTableValues(updates.ToTable(topic), show).WithCodec(streams.String)
}

func rejectPoison(_, value string) {
	if value == poison {
		panic(poison)
	}
}

func show(value *string) string {
	if value == nil {
		return tombstone
	}
	return *value
}

func concat(a, b string) string           { return a + b }
func innerPair(l, r string) string        { return outerPair(&l, &r) }
func leftPair(l string, r *string) string { return outerPair(&l, r) }
func outerPair(l, r *string) string       { return "(" + show(l) + " " + show(r) + ")" }

// script drives a topology of strings that has one output.
type script struct {
	*streamstest.Driver
	t   streamstest.T
	out *streamstest.OutputTopic[string, *string]
}

func start(
	t streamstest.T, topology *streams.Topology, out *streams.Stream[string, string],
	config streamstest.DriverConfig,
) *script {
	out.To("out", streams.String, streams.String)
	s := &script{Driver: streamstest.NewDriver(t, topology, config), t: t}
	return s.reading("out")
}

// reading returns a script that checks another topic.
func (s *script) reading(topic string) *script {
	out := streamstest.Output(s.Driver, topic, streams.String, streams.Nullable(streams.String))
	return &script{s.Driver, s.t, out}
}

func (s *script) pipe(topic, key, value string, millis int64) {
	s.t.Helper()
	streamstest.Input(s.Driver, topic, streams.String, streams.Nullable(streams.String)).
		PipeAt(key, when(value != tombstone, value), time.UnixMilli(millis))
}

// expect checks the unread output, written as key=value@time.
func (s *script) expect(want ...string) {
	s.t.Helper()
	var got []string
	for _, r := range s.out.Read() {
		got = append(got, fmt.Sprintf("%s=%s@%d", r.Key, show(r.Value), r.Time.UnixMilli()))
	}
	if !slices.Equal(got, want) {
		s.t.Fatalf("output is %q, want %q", got, want)
	}
}
