package stage

import (
	"time"

	"odradek/core/kafka"
)

// Breakpoint suspends Await at a simulated time. It schedules no event, so it changes no run.
type Breakpoint struct {
	// At may be lowered while the world runs, but not below the present.
	At time.Duration
	// Reached is called after all events up to At. It either raises At and returns true, or returns
	// false, which ends the Await as if its time were over.
	Reached func() bool
}

// runWhile is World.RunWhile with the stage's breakpoint.
func (s *Stage) runWhile(until kafka.Instant, cond func() bool) (stopped bool) {
	b := s.Breakpoint
	if b == nil {
		return s.World.RunWhile(until, cond)
	}
	for {
		at := b.At
		limit := min(until, kafka.Instant(at))
		stopped = s.World.RunWhile(limit, func() bool { return b.At == at && cond() })
		switch {
		case b.At != at:
			continue
		case stopped || limit == until || !s.World.RunUntil(limit):
			return stopped
		case !b.Reached():
			return true
		}
	}
}
