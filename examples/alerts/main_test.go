package main

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"odradek/streams"
	"odradek/streams/streamstest"
)

func TestOnlySlowWindowsAlert(t *testing.T) {
	d := streamstest.NewDriver(t, topology(), streamstest.DriverConfig{})
	latencies := streamstest.Input(d, "latencies", streams.String, streams.Decimal)
	latencies.PipeAt("search", 900, time.Unix(1, 0))
	latencies.PipeAt("login", 500, time.Unix(2, 0))
	latencies.PipeAt("search", 10, time.Unix(11, 0))
	latencies.PipeAt("search", 300, time.Unix(9, 0)) // within the grace period
	d.AdvanceWallClock(time.Minute)

	want := []string{"1970-01-01T00:00:00Z: mean latency 600 ms over 2 requests"}
	got := streamstest.Output(d, "alerts", streams.String, streams.String).ReadValues()
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}
