package logdirs

import (
	"time"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
)

// unthrottled is the rate that turns the throttle off. A lower one times time.Second fits an int64.
const unthrottled = 1 << 33

// throttle limits the rate of all moves of a node. Only that of shard 0 is used.
type throttle struct {
	// debt is the number of bytes by which the moves were ahead of the rate at paidAt.
	debt   int64
	paidAt kafka.Instant
}

// charge adds copied bytes, and returns how long to wait before the next call; 0 allows copying.
func (b *throttle) charge(bytes int64, now kafka.Instant, perSecond int64) time.Duration {
	paid := perSecond * int64(min(now.Since(b.paidAt), time.Second)) / int64(time.Second)
	if b.debt += bytes; paid > 0 {
		b.debt, b.paidAt = max(b.debt-paid, 0), now
	}
	if b.debt == 0 {
		return 0
	}
	return min(kafka.Milliseconds(1+b.debt*1000/max(perSecond, 1)), pollInterval)
}

// pace follows each step of a copy. It waits for the throttle, and returns any obstacle.
func (s *Manager) pace(t *task.Task, m *move, bytes int64) error {
	for t.Yield(); s.obstacle(m) == nil; bytes = 0 {
		var wait time.Duration
		if rate := s.View(s.Image).Layers().DynamicNumber(config.AlterLogDirsRate); rate < unthrottled {
			s.shards.On(t, 0, "throttle a move", func(t *task.Task, first *Manager) {
				wait = first.throttle.charge(bytes, t.Now(), rate)
			})
		}
		if s.World.Trace.Sometimes("a move is throttled", wait > 0); wait == 0 {
			break
		}
		t.Sleep(wait)
	}
	return s.obstacle(m)
}
