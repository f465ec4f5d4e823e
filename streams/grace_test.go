package streams_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"odradek/streams"
	"odradek/streams/streamstest"
)

func TestOnlyDeployedWindowsNeedNoGrace(t *testing.T) {
	minutes := streams.TumblingWindows(time.Minute)
	joined := func(grace time.Duration) version {
		return func(t *streams.Topology) {
			in := input(t, "a")
			streams.Join(in, in, "w", streams.JoinWindows{Grace: grace}, strings.Compare)
		}
	}
	build := func(v version) *streams.Topology {
		topology := streams.NewTopology("app")
		v(topology)
		return topology
	}
	for want, test := range map[string]struct{ unset, zero version }{
		`Count "w" has no grace period; call Windows.Grace`: {
			windowed(minutes), windowed(minutes.Grace(0))},
		`Join "w" has no grace period; set JoinWindows.Grace`: {joined(0), joined(streams.NoGrace)},
	} {
		reading := build(func(t *streams.Topology) { input(t, "a") })
		d := streamstest.NewDriver(t, reading, streamstest.DriverConfig{})
		got := fmt.Sprint(d.TryUpgrade(build(test.unset)))
		if !strings.Contains(got, want) || !strings.Contains(got, "_test.go:") {
			t.Errorf("got %s, want %s and its line", got, want)
		}
		d.Upgrade(build(test.zero))
		streamstest.Input(d, "a", streams.String, streams.String).Pipe("k", "v")
		d.Upgrade(build(test.unset))
	}
}
