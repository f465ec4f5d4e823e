package streamstest_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"odradek/streams"
	"odradek/streams/streamstest"
)

// countdown writes each number to "out", and its predecessor back to "in" until it reaches 0.
func countdown() *streams.Topology {
	t := streams.NewTopology("countdown")
	in := streams.From(t, "in", streams.String, streams.Decimal)
	in.To("out", streams.String, streams.Decimal)
	streams.MapValues(in, func(n int64) int64 { return n - 1 }).
		Filter(func(_ string, n int64) bool { return n != 0 }).To("in", streams.String, streams.Decimal)
	return t
}

func TestDriverFollowsTopicsAndPartitions(t *testing.T) {
	config := streamstest.DriverConfig{Partitions: map[string]int32{"in": 2, "out": 3}}
	d := streamstest.NewDriver(t, countdown(), config)
	in := streamstest.Input(d, "in", streams.String, streams.Decimal)
	out := streamstest.Output(d, "out", streams.String, streams.Decimal)
	in.Pipe("a", 2)
	in.Pipe("b", 3)
	if got := out.ReadPartition(1); len(got) != 2 || got[0].Key != "a" {
		t.Errorf("partition 1 has %v, want the records of a", got)
	}
	if got := out.ReadValues(); !slices.Equal(got, []int64{3, 2, 1}) || out.Read() != nil {
		t.Errorf("the other partitions have %v, want 3, 2, 1 once", got)
	}
}

type panickingT struct{}

func (panickingT) Helper()                           {}
func (panickingT) Fatalf(format string, args ...any) { panic(fmt.Sprintf(format, args...)) }

func TestDriverReportsMisuse(t *testing.T) {
	type config = streamstest.DriverConfig
	start := func(c config) *streamstest.Driver {
		return streamstest.NewDriver(panickingT{}, countdown(), c)
	}
	d, text := start(config{}), streams.String
	for _, test := range []struct {
		want string
		run  func()
	}{
		{`"typo" has a partition`, func() { start(config{Partitions: map[string]int32{"typo": 1}}) }},
		{"has 0 partitions", func() { start(config{Partitions: map[string]int32{"in": 0}}) }},
		{"dead-letter", func() { start(config{OnError: streams.ErrorPolicy{DeadLetterTopic: "in"}}) }},
		{"not an input", func() { streamstest.Input(d, "out", text, text) }},
		{"no topic", func() { streamstest.Output(d, "typo", text, text) }},
		{"no partition 1", func() { streamstest.Output(d, "out", text, text).ReadPartition(1) }},
		{"already exists", func() { d.CreateTopic("in", 1) }},
		{"keep the application ID", func() { d.Upgrade(shop(copying)) }},
		{"no store", func() { streamstest.ReadStore[string, string](d, "typo") }},
		{"negative", func() { d.AdvanceWallClock(-1) }},
		{"offset 0", func() { streamstest.Input(d, "in", text, text).Pipe("k", "x") }},
		{"break the cycle", func() { streamstest.Input(d, "in", text, text).Pipe("k", "-1") }},
		{"decode out-0", func() { streamstest.Output(d, "out", text, streams.Int64).Read() }},
	} {
		t.Run(test.want, func(t *testing.T) {
			defer func() {
				if got := fmt.Sprint(recover()); !strings.Contains(got, test.want) {
					t.Errorf("got %q", got)
				}
			}()
			test.run()
		})
	}
}
