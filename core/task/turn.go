package task

import (
	"time"

	"odradek/core/kafka"
)

// TurnReport describes a finished turn.
type TurnReport struct {
	Duration time.Duration
	// Step is the name of the turn's longest step: a task, or what was passed to Lap.
	Step         string
	StepDuration time.Duration
}

// Lap ends a step of the turn, and returns the time since the previous step ended. The environment
// calls it after the work that it does outside Turn.
func (l *Loop) Lap(step string) time.Duration {
	spent := l.SinceLap()
	l.lapped = l.lapped.Plus(spent)
	l.turn.Duration += spent
	if spent > l.turn.StepDuration {
		l.turn.Step, l.turn.StepDuration = step, spent
	}
	return spent
}

// SinceLap returns the duration of the current step so far. It is zero without ReadClock.
func (l *Loop) SinceLap() time.Duration {
	if l.ReadClock == nil {
		return 0
	}
	return max(l.ReadClock().Since(l.lapped), 0)
}

// EndTurn passes the steps since Advance to ObserveTurn. The environment calls it after the last.
func (l *Loop) EndTurn() {
	if l.ObserveTurn != nil {
		l.ObserveTurn(l.turn)
	}
}

// Overloaded reports whether tasks are left over from an earlier turn, or the current step has
// taken a turn's time. A callback should then leave its work to a task. It reads the clock.
func (l *Loop) Overloaded() bool { return !l.backlog.empty() || l.SinceLap() >= turnTimeMax }

// setClock advances the clock. The time that has passed belongs to no step.
func (l *Loop) setClock(now kafka.Instant) {
	l.now = max(l.now, now)
	l.lapped = max(l.lapped, now)
}
