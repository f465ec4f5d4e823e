package main

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"odradek/streams"
	"odradek/streams/streamstest"
)

func TestVisitsEndAfterAGapOrWhenIdle(t *testing.T) {
	d := streamstest.NewDriver(t, topology(), streamstest.DriverConfig{})
	clicks := streamstest.Input(d, "clicks", streams.String, streams.String)
	for _, second := range []int64{100, 120, 110, 200} {
		clicks.PipeAt("user-1", "/home", time.Unix(second, 0))
	}
	d.AdvanceWallClock(time.Minute)

	want := []visit{
		{Start: time.Unix(100, 0), End: time.Unix(120, 0), Clicks: 3},
		{Start: time.Unix(200, 0), End: time.Unix(200, 0), Clicks: 1},
	}
	got := streamstest.Output(d, "visits", streams.String, streams.JSON[visit]()).ReadValues()
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
}
