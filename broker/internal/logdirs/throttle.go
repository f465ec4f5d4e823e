package logdirs

import (
	"time"

	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
)

// unthrottled is the rate at which the throttle is off. Any lower rate times time.Second fits an
// int64.
const unthrottled = 1 << 33

// throttle limits the rate of all moves of a node. Only shard 0's instance is used.
type throttle struct {
	// debt is the number of bytes by which the moves were ahead of the rate at paidAt.
	debt   int64
	paidAt kafka.Instant
}

// charge adds copied bytes, and returns how long to wait before the next call; 0 allows copying.
func (th *throttle) charge(bytes int64, now kafka.Instant, perSecond int64) time.Duration {
	paid := perSecond * int64(min(now.Since(th.paidAt), time.Second)) / int64(time.Second)
	if th.debt += bytes; paid > 0 {
		th.debt, th.paidAt = max(th.debt-paid, 0), now
	}
	if th.debt == 0 {
		return 0
	}
	return min(kafka.Milliseconds(1+th.debt*1000/max(perSecond, 1)), pollInterval)
}

// pace runs after each step of a copy. It waits for the throttle, and returns an error if the move
// must be aborted.
func (m *Manager) pace(t *task.Task, mv *move, bytes int64) error {
	for t.Yield(); m.abortReason(mv) == nil; bytes = 0 {
		var wait time.Duration
		if rate := m.View(m.Image).Layers().DynamicNumber(config.AlterLogDirsRate); rate < unthrottled {
			m.shards.On(t, 0, "throttle a move", func(t *task.Task, first *Manager) {
				wait = first.throttle.charge(bytes, t.Now(), rate)
			})
		}
		if m.World.Trace.Sometimes("a move is throttled", wait > 0); wait == 0 {
			break
		}
		t.Sleep(wait)
	}
	return m.abortReason(mv)
}
