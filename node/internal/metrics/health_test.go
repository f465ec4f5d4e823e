package metrics

import (
	"testing"

	"odradek/core/env"
)

func TestWatchdogDetectsAStalledShard(t *testing.T) {
	d, lines := NewShardHealth(2), 0
	var queued []func()
	for range stallTicksDead + 1 {
		d.tick(func(env.Level, string, ...any) { lines++ }, func(shard int, check func()) {
			if shard == 0 {
				check()
			} else {
				queued = append(queued, check)
			}
		})
	}
	if got := d.NotLive(); got != "shard 1 is not responding" {
		t.Errorf("NotLive returned %q", got)
	}
	if queued[0](); lines != 1 || len(queued) != 1 || d.stalled(0) != "" {
		t.Errorf("%d lines, %d checks, %q after the stall", lines, len(queued), d.stalled(0))
	}
}
