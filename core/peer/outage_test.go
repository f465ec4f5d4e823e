package peer

import (
	"testing"
	"time"

	"odradek/core/env"
	"odradek/core/kafka"
)

func TestWarningsOfAnOutage(t *testing.T) {
	for _, test := range []struct {
		name     string
		err      error
		interval time.Duration
		shutDown bool
		warnings int
	}{
		{"a dead peer", env.ErrRefused, time.Second, false, 2},
		{"a peer that was shut down", env.ErrRefused, time.Second, true, 0},
		{"occasional requests, such as in elections", env.ErrRefused, 20 * time.Second, false, 0},
		{"another node", ErrWrongNode, time.Second, true, 3},
		{"another protocol", errBadResponse, time.Second, false, 3},
	} {
		warnings := 0
		p := New(&env.World{Log: func(level env.Level, _ string, _ ...any) {
			if level >= env.LevelWarn {
				warnings++
			}
		}}, "peer:9093", "test")
		p.HasShutDown = func(kafka.BrokerID) bool { return test.shutDown }
		for now := kafka.Instant(0); now.Since(0) < 80*time.Second; now = now.Plus(test.interval) {
			p.discountIdleTime(now)
			p.logFailure(now, test.err)
		}
		if warnings != test.warnings {
			t.Errorf("%s: %d warnings, want %d", test.name, warnings, test.warnings)
		}
	}
}
