//go:build !portable

package netio

import (
	"testing"
	"time"
)

func TestOnlyAnIdleShardReleasesItsP(t *testing.T) {
	var d idleDetector
	now := time.Unix(1, 0)
	for _, step := range []struct {
		gap  time.Duration
		want int
	}{{time.Second, 100}, {0, busyCredits - 1}, {time.Millisecond, 0}, {2 * creditTime, 53},
		{2 * creditTime, 100}} {
		idle := 0
		for range 100 {
			if now = now.Add(step.gap); d.beginSleep(now) {
				idle++
			}
		}
		if idle != step.want {
			t.Errorf("%d of 100 sleeps %v apart are idle, want %d", idle, step.gap, step.want)
		}
	}
}
