package stage

import (
	"errors"
	"slices"
	"time"

	"odradek/core/kafka"
	"odradek/internal/lab/scenario"
	"odradek/sim/chance"
	"odradek/sim/trace"
)

// setupLatency applies while the cluster forms, and to admin requests.
const setupLatency = 100 * time.Microsecond

// delay is uniformly distributed in [base, base+jitter].
type delay struct{ base, jitter time.Duration }

// latencyException is the delay between any two of its ends.
type latencyException struct {
	delay
	ends []Selection
}

type latencies struct {
	general    delay
	exceptions []latencyException
	// byLink caches the delay between two machines.
	byLink map[[2]int]delay
	noise  chance.Stream
}

// SetLatency runs a latency statement.
func (t *Traffic) SetLatency(s *scenario.Statement) error {
	base := s.Duration("duration")
	e := latencyException{delay: delay{base: base, jitter: base / 10}}
	if s.Has("jitter") {
		e.jitter = s.Duration("jitter")
	}
	for _, target := range s.List("between") {
		end, err := t.stage.Select(target)
		if err != nil {
			return err
		}
		e.ends = append(e.ends, end)
	}
	switch {
	case len(e.ends) == 0:
		t.general = e.delay
	case slices.Contains(s.List("between"), "clients") || t.hasLink(e):
		t.exceptions = append(t.exceptions, e)
	default:
		return errors.New("there is no link between these targets")
	}
	clear(t.byLink)
	return nil
}

func (t *Traffic) hasLink(e latencyException) bool {
	for i, a := range t.stage.Machines {
		for _, b := range t.stage.Machines[:i] {
			if e.covers(a, b) {
				return true
			}
		}
	}
	return false
}

func (e latencyException) covers(a, b *Machine) bool {
	for i, first := range e.ends {
		for j, second := range e.ends {
			if (i != j || len(e.ends) == 1) && first(a) && second(b) {
				return true
			}
		}
	}
	return false
}

// Latency implements network.Director.
func (t *Traffic) Latency(from, to int) time.Duration {
	link := [2]int{from, to}
	d, ok := t.byLink[link]
	if !ok {
		d = t.delayBetween(t.stage.Machines[from], t.stage.Machines[to])
		t.byLink[link] = d
	}
	return t.noise.Between(d.base, d.base+d.jitter)
}

func (t *Traffic) delayBetween(a, b *Machine) delay {
	if a.Name() == Admin || b.Name() == Admin {
		return delay{base: setupLatency}
	}
	for _, e := range slices.Backward(t.exceptions) {
		if e.covers(a, b) {
			return e.delay
		}
	}
	return t.general
}

// OmitInFlight removes from a closed recording the messages that had no time to arrive. A timeline
// would show them as lost.
func (t *Traffic) OmitInFlight(r *trace.Recording) {
	const readTime = 100 * time.Microsecond // the receiver needs a few turns
	r.Messages = slices.DeleteFunc(r.Messages, func(m trace.Message) bool {
		if m.Received != kafka.Never {
			return false
		}
		c := r.Connections[m.Connection]
		d := t.delayBetween(t.stage.Machine(c.From), t.stage.Machine(c.To))
		return m.Sent.Plus(d.base+d.jitter+readTime) >= t.stage.World.Now()
	})
}
