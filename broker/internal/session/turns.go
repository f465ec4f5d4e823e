package session

import (
	"strconv"
	"time"

	"odradek/core/kafka"
	"odradek/core/stats"
	"odradek/core/task"
)

const (
	// A turn is slow from slowTurnMin, which a busy machine can cause by itself. From stalledTurnMin
	// it is logged as a warning.
	slowTurnMin    = 100 * time.Millisecond
	stalledTurnMin = time.Second
	// turnWindow is the period for which the longest turn is recorded.
	turnWindow = time.Minute
)

// turnStats describes how long the shard's connections have had to wait for the event loop.
type turnStats struct {
	slow int64
	// longest belongs to the window that ends at windowEnd, and previous to the one before.
	longest, previous time.Duration
	windowEnd         kafka.Instant
}

func (w *turnStats) advance(now kafka.Instant) {
	if now < w.windowEnd {
		return
	}
	w.previous = w.longest
	if now.Since(w.windowEnd) >= turnWindow {
		w.previous = 0
	}
	w.longest = 0
	w.windowEnd = now.Plus(turnWindow)
}

// observeTurn records a turn, and logs it if it is slow and the longest of its window so far.
func (s *Server) observeTurn(turn task.TurnReport) {
	w := &s.turns
	w.advance(s.World.Loop.Now().Plus(turn.Duration))
	isLongest := turn.Duration > w.longest
	w.longest = max(w.longest, turn.Duration)
	if turn.Duration < slowTurnMin {
		return
	}
	w.slow++
	if !isLongest {
		return
	}
	log := s.World.Log.Info
	if turn.Duration >= stalledTurnMin {
		log = s.World.Log.Warn
	}
	log("slow turn of the event loop", "shard", s.Index(),
		"duration", turn.Duration.Round(time.Millisecond), "longest_step", turn.Step,
		"step_duration", turn.StepDuration.Round(time.Millisecond))
}

func (s *Server) addTurnMetrics(into *stats.Snapshot) {
	w, shard := &s.turns, strconv.Itoa(s.Index())
	w.advance(s.World.Loop.Now())
	longest := max(w.longest, w.previous)
	into.Add(longest.Milliseconds(), "odradek_loop_longest_turn_ms", "shard", shard)
	into.Add(w.slow, "odradek_loop_slow_turns_total", "shard", shard)
}
