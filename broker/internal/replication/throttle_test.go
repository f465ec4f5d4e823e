package replication

import (
	"testing"
	"time"

	"odradek/broker/internal/partitions"
	"odradek/broker/internal/shard/shardtest"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/replica"
)

// A throttle keeps its average rate for any transfer size.
func TestThrottle(t *testing.T) {
	for _, c := range []struct{ rate, batch int64 }{{1000, 1}, {1000, 700}, {1 << 30, 1 << 20},
		{3, 1000}} {
		var th throttle
		th.set(c.rate)
		passed, now := int64(0), kafka.Instant(0)
		const seconds = 1000
		for ; now < kafka.Instant(seconds*time.Second); now = now.Plus(10 * time.Millisecond) {
			if th.allows(now) {
				th.consume(c.batch)
				passed += c.batch
			}
		}
		most := c.rate*(seconds+1) + c.batch
		if passed > most || passed < min(c.rate, 100*c.batch)*seconds-c.batch-c.rate {
			t.Errorf("%d a second, %d at a time: %d in %d seconds", c.rate, c.batch, passed, seconds)
		}
	}
	var th throttle
	th.set(1 << 62)
	th.consume(1 << 40)
	if !th.allows(0) {
		t.Error("an unbounded throttle blocks")
	}
}

func TestLeaderThrottleSelectsReplicas(t *testing.T) {
	m := New(shardtest.New(t).Context, Dependencies{}) // the rate is 0
	m.Node.NodeID = 1
	for list, want := range map[config.ReplicaList]bool{
		"*": true, "0:1": true, "0:2": true, "": false, "0:3": false, "1:1": false} {
		h := &partitions.Hosted{Replica: &replica.Replica{}, Throttled: config.Throttled{Leader: list}}
		if got := m.IsThrottled(h, 2); got != want {
			t.Errorf("%q throttles follower 2 of leader 1: %v, want %v", list, got, want)
		}
	}
}
