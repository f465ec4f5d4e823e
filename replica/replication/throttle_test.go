package replication

import (
	"testing"
	"time"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/replica"
	"odradek/replica/partitions"
	"odradek/replica/shardtest"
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

// A move takes as long as its backlog needs at the rate, however fast the partition grows.
func TestMoveThrottleExemptsNewRecords(t *testing.T) {
	const rate, backlog, step = 1000, 20_000, 100 * time.Millisecond
	for _, growth := range []int64{0, 50, 5000} {
		th := moveThrottle{size: -1, bucket: throttle{perSecond: rate}}
		size, sent, now := int64(backlog), int64(0), kafka.Instant(0)
		th.allowance(now, size)
		for sent < size && now.Since(0) < time.Minute {
			now = now.Plus(step)
			size += growth
			bytes := min(th.allowance(now, size), size-sent)
			th.consume(bytes)
			sent += bytes
		}
		if took := now.Since(0); took != backlog/rate*time.Second {
			t.Errorf("with %d new bytes per step, the move took %v", growth, took)
		}
	}
}
