package main

import (
	"math"
	"math/rand/v2"
	"time"
)

// Schedule gives the next round to the test that has had the least CPU time. A test's first round
// has the size of the quick suite, and later ones that of the long suite. A test gets no more
// rounds once it has failed or is exhausted. A Schedule is not safe for concurrent use.
type Schedule struct {
	// Tallies has an entry for each test.
	Tallies []*Tally
	random  *rand.Rand
}

// Tally sums up the completed rounds of a test.
type Tally struct {
	Test
	Rounds int           `json:"rounds"`
	CPU    time.Duration `json:"cpu_ns"`
	// Replay is the command that repeats the test's failure, if there was one.
	Replay string `json:"replay,omitempty"`

	started int
}

// NewSchedule returns a schedule whose rounds have seeds derived from seed.
func NewSchedule(tests []Test, seed uint64) *Schedule {
	s := &Schedule{random: rand.New(rand.NewPCG(seed, 0))}
	for _, t := range tests {
		s.Tallies = append(s.Tallies, &Tally{Test: t})
	}
	return s
}

// Next starts a round. It returns false if no test needs another.
func (s *Schedule) Next() (Round, bool) {
	var next *Tally
	for _, t := range s.Tallies {
		if !t.finished() && (next == nil || t.precedes(next)) {
			next = t
		}
	}
	if next == nil {
		return Round{}, false
	}
	round := Round{Test: next.Test, Long: next.started > 0}
	if !round.Exhaustive {
		round.Seed = 1 + s.random.Uint64N(math.MaxInt64) // with 0, rapid would choose the seed
	}
	next.started++
	return round, true
}

// Record completes a round from Next.
func (s *Schedule) Record(round Round, result Result) {
	for _, t := range s.Tallies {
		if t.Test != round.Test {
			continue
		}
		t.Rounds++
		t.CPU += result.CPU
		if result.Failed {
			t.Replay = round.Command()
		}
	}
}

func (t *Tally) finished() bool {
	exhausted := t.Exhaustive && t.started == 2
	return exhausted || t.Replay != ""
}

// precedes prefers the test with fewer rounds in flight, because their CPU time is not yet known.
func (t *Tally) precedes(other *Tally) bool {
	if t.inFlight() != other.inFlight() {
		return t.inFlight() < other.inFlight()
	}
	return t.CPU < other.CPU
}

func (t *Tally) inFlight() int { return t.started - t.Rounds }
