package checks

import (
	"testing"
	"time"

	"odradek/core/kafka"
	"odradek/sim/internal/disturbance"
)

func TestTimeoutNeedsRecentAndLongEnoughFaults(t *testing.T) {
	at := func(ms int) kafka.Instant { return kafka.Instant(ms) * kafka.Instant(time.Millisecond) }
	during := func(k disturbance.Kind, from, to int) disturbance.Entry {
		return disturbance.Entry{Kind: k, From: at(from), To: at(to)}
	}
	type list = disturbance.Entries
	long := timeout{limit: 10 * time.Second, healthy: time.Second}
	short := timeout{limit: 300 * time.Millisecond, healthy: 100 * time.Millisecond}
	for _, c := range []struct {
		name    string
		timeout timeout
		found   list
		want    bool
	}{
		{"no fault", long, nil, false},
		{"a long partition", long, list{during(disturbance.NetworkPartition, 50_000, 60_000)}, true},
		{"a brief partition", long, list{during(disturbance.NetworkPartition, 59_000, 60_000)}, false},
		{"an old partition", long, list{during(disturbance.NetworkPartition, 10_000, 30_000)}, false},
		{"consecutive delays add up", long, list{during(disturbance.Paused, 52_000, 55_000),
			during(disturbance.DiskSlow, 55_000, 58_000)}, true},
		{"concurrent delays do not", long, list{during(disturbance.Paused, 52_000, 55_000),
			during(disturbance.DiskSlow, 52_000, 55_000)}, false},
		{"a reset and a long timeout", long, list{during(disturbance.Reset, 59_700, 59_700)}, false},
		{"a reset and a short timeout", short, list{during(disturbance.Reset, 59_700, 59_700)}, true},
		{"a startup after a crash", short, list{during(disturbance.Down, 59_000, 59_010)}, true},
		{"latency tails", short, list{during(disturbance.Jitter, 59_700, 59_760),
			during(disturbance.Jitter, 59_800, 59_860)}, true},
		{"one latency tail", short, list{during(disturbance.Jitter, 59_700, 59_760)}, false},
		{"a clock jump", short, list{during(disturbance.ClockJump, 59_900, 59_900)}, false},
		{"a timeout below the healthy silence", timeout{time.Second, 2 * time.Second}, nil, true},
	} {
		if got := c.timeout.explainedBy(c.found, at(60_000), at(60_000)); got != c.want {
			t.Errorf("%s: explained is %v, want %v", c.name, got, c.want)
		}
	}
}
