package log_test

import (
	"math"
	"testing"

	"odradek/core/journal/disktest"
	"odradek/core/kafka"
	"odradek/core/log"
	"odradek/core/task"
)

// The test advances the clock by milliseconds. Retention and compaction must never find work before
// their deadlines, and must rarely be due without work.
func TestDeadlinesPrecedeWork(t *testing.T) {
	for name, c := range map[string]struct {
		set     func(*log.Config)
		hasWork bool
	}{
		"retention.ms":    {func(c *log.Config) { c.RetentionMs = 5000 }, true},
		"retention.bytes": {func(c *log.Config) { c.RetentionBytes = 1500 }, true},
		"unlimited":       {func(c *log.Config) { c.RetentionMs = -1 }, false},
		"overflow":        {func(c *log.Config) { c.RetentionMs = math.MaxInt64 }, false},
		"minimum lag":     {func(c *log.Config) { c.Compact, c.MinCompactionLagMs = true, 5000 }, true},
		"maximum lag": {func(c *log.Config) {
			c.Compact, c.DirtyRatioMin, c.MaxCompactionLagMs = true, 1_000_000, 5000
		}, true},
	} {
		config := log.DefaultConfig()
		config.SegmentBytes = 1500
		c.set(&config)
		withLog(t, disktest.New(), config, func(tt *task.Task, n *node, l *log.Log) {
			fill(t, tt, n, l, 3)
			end, deadline, visits, worked := l.LogEndOffset(), log.AlwaysDue, 0, false
			for ms := kafka.Timestamp(0); ms < 6000 && !worked; ms++ {
				now := n.clock.wall + ms
				if ms == 0 {
					deadline = min(l.RetentionDeadline(end), l.CompactionDeadline(now, end))
				}
				retain(t, l, now, end)
				worked = l.LogStartOffset() > 0 || l.Dirt(now, end).Due()
				if now >= deadline {
					visits++
					deadline = min(l.RetentionDeadline(end), l.CompactionDeadline(now, end))
				} else if worked {
					t.Errorf("%s: work at %d, before the deadline %d", name, now, deadline)
				}
			}
			if worked != c.hasWork || visits > 2 {
				t.Errorf("%s: worked %v in %d visits", name, worked, visits)
			}
		})
	}
}

// After the clock has moved back, a segment's creation can be even further ahead than its records.
func TestACompactionDeadlineIgnoresALaterCreationTime(t *testing.T) {
	const lagMs, hourMs = 1000, 3600_000
	config := log.DefaultConfig()
	config.Compact = true
	config.MinCompactionLagMs = lagMs
	config.MaxCompactionLagMs = 2 * lagMs
	withLog(t, disktest.New(), config, func(_ *task.Task, n *node, l *log.Log) {
		stamped := n.clock.wall - 500
		expect := func(want kafka.Timestamp) {
			t.Helper()
			if got := l.CompactionDeadline(stamped-hourMs, l.LogEndOffset()) - stamped; got != want {
				t.Errorf("the deadline is %d ms after the record, want %d", got, want)
			}
		}
		mustAppend(t, l, keyed(stamped, "a=1"), 0)
		expect(2 * lagMs)
		if err := l.Roll(); err != nil {
			t.Fatal(err)
		}
		expect(lagMs)
	})
}
