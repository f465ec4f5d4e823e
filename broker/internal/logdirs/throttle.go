package logdirs

import (
	"time"

	"odradek/controller"
	"odradek/controller/healer"
	"odradek/core/kafka"
	"odradek/core/metadata/config"
	"odradek/core/task"
)

// unthrottled is the rate, in bytes per second, at or above which moves are not throttled. Lower
// rates can be multiplied by time.Second without overflowing an int64.
const unthrottled = 1 << 33

// throttle limits the rate of moves. For the limit of the whole node, shard 0's instance is used.
type throttle struct {
	// debt is the number of bytes that the moves had copied in excess of the rate limit at time
	// paidAt.
	debt   int64
	paidAt kafka.Instant
}

// charge records copied bytes. It returns 0 if the move may continue, and otherwise how long to
// wait before calling charge again.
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
		view := controller.ViewOf(m.Context)
		if rate := view.Layers().DynamicNumber(config.AlterLogDirsRate); rate < unthrottled {
			m.shards.On(t, 0, "throttle a move", func(t *task.Task, first *Manager) {
				wait = first.throttle.charge(bytes, t.Now(), rate)
			})
		}
		if mv.healing {
			wait = max(wait, m.chargeHealing(mv, bytes))
		}
		if m.World.Trace.Sometimes("a move is throttled", wait > 0); wait == 0 {
			break
		}
		t.Sleep(wait)
	}
	return m.abortReason(mv)
}

// chargeHealing is throttle.charge for the healer's rate, which exempts appended bytes. The healer
// runs one move per broker, so the shards need not share a throttle.
func (m *Manager) chargeHealing(mv *move, bytes int64) time.Duration {
	size := mv.hosted.Log.SizeBytes()
	exempt := min(max(size-mv.size, 0), bytes)
	mv.size = min(mv.size+exempt, size)
	rate := min(healer.SettingsOf(controller.ViewOf(m.Context)).BytesPerSecond, unthrottled)
	return m.healingThrottle.charge(bytes-exempt, m.World.Loop.Now(), rate)
}
