package console

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"
)

func TestRankingSpreadsItsWorkOverUpdates(t *testing.T) {
	now := time.Unix(0, 0)
	clock := func() time.Time { return now }
	var names []string
	for i := range 10_000 {
		names = append(names, fmt.Sprint(i))
	}
	var k ranking
	update := func(ctx context.Context, topic string, wantMeasured, wantKnown int) {
		t.Helper()
		measured := 0
		lags := k.lags(ctx, topic, names, 2*time.Second, clock, func(chunk []string) []int64 {
			now = now.Add(200 * time.Millisecond)
			measured += len(chunk)
			return slices.Repeat([]int64{7}, len(chunk))
		})
		if measured != wantMeasured || len(lags) != wantKnown {
			t.Fatalf("measured %d and knows %d", measured, len(lags))
		}
	}
	cancelled, cancel := context.WithCancel(t.Context())
	cancel()
	update(cancelled, "", rankChunk, 0)
	update(t.Context(), "", 5000, 5000)
	now = now.Add(40 * time.Second) // all are due, and those without a sample come first
	update(t.Context(), "", 5000, 10_000)
	update(t.Context(), "", 5000, 10_000)
	update(t.Context(), "", 0, 10_000)
	update(t.Context(), "orders", 5000, 5000)
	now = now.Add(time.Hour)
	update(t.Context(), "", 5000, 5000)
}
