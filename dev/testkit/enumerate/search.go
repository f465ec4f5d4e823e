package enumerate

import (
	"slices"
	"testing"
)

// Bounds limits a search. A case that has reached a bound continues with default options.
type Bounds struct {
	// Deviations is the largest number of deviations in a case.
	Deviations int
	// Depth is the number of leading choices that vary. Zero means all of them.
	Depth int
}

// Stats describes a finished search.
type Stats struct {
	Cases  int // executions of the body
	States int // distinct fingerprints given to Visited
}

// Run calls body for every case within the bounds, and logs their number. It fails the test at the
// first case that fails.
func Run(t testing.TB, bounds Bounds, body func(*Case)) Stats {
	t.Helper()
	if replayRequested(t, body) {
		return Stats{Cases: 1}
	}
	s := &search{
		bounds: bounds,
		queues: make([][]branch, bounds.Deviations+1),
		visits: map[uint64]visit{},
	}
	s.queues[0] = []branch{{last: turn{position: -1}}}
	for deviations := range s.queues {
		for len(s.queues[deviations]) > 0 {
			next := s.queues[deviations][0]
			s.queues[deviations] = s.queues[deviations][1:]
			if c := s.explore(t, next, deviations, body); c.Failed() {
				t.Fatalf("case %d failed; %s", s.cases, explain(c, body))
			}
		}
	}
	t.Logf("%d cases and %d states within %+v", s.cases, len(s.visits), bounds)
	return Stats{Cases: s.cases, States: len(s.visits)}
}

type search struct {
	bounds Bounds
	queues [][]branch // the cases still to run, by their number of deviations
	visits map[uint64]visit
	cases  int
}

// branch is a case that follows an earlier one up to its last turn.
type branch struct {
	earlier path
	last    turn
	options int // the number of options that the earlier case had at the last turn
}

// visit records which case reached a state, and after how many choices.
type visit struct{ number, position int }

// explore runs one case, and queues a branch for each alternative after its last turn.
func (s *search) explore(t testing.TB, b branch, deviations int, body func(*Case)) *Case {
	s.cases++
	c := &Case{TB: t}
	c.decide = func(options, free int) int {
		if c.position < b.last.position {
			return b.earlier.optionAt(c.position)
		}
		if c.position > b.last.position {
			s.queueAlternatives(c, options, free, deviations)
			return 0
		}
		if options != b.options {
			c.Fatalf("choice %d has %d options, but had %d", c.position, options, b.options)
		}
		return b.last.option
	}
	c.visited = func(fingerprint func() uint64) bool {
		return c.position > b.last.position && s.visited(fingerprint(), c.position)
	}
	c.run(body)
	if !c.Failed() && c.position <= b.last.position {
		c.Errorf("the case ended before choice %d, which it had reached", b.last.position)
	}
	return c
}

func (s *search) queueAlternatives(c *Case, options, free, deviations int) {
	if s.bounds.Depth > 0 && c.position >= s.bounds.Depth {
		return
	}
	for option := 1; option < options; option++ {
		cost := deviations
		if option >= free {
			cost++
		}
		if cost > s.bounds.Deviations {
			return
		}
		next := branch{slices.Clip(c.taken), turn{c.position, option}, options}
		s.queues[cost] = append(s.queues[cost], next)
	}
}

// visited relies on the order of the search: no earlier case had more deviations. A case that
// returns to a state of its own continues, so that the body can detect a livelock.
func (s *search) visited(fingerprint uint64, position int) bool {
	first, known := s.visits[fingerprint]
	shallower := s.bounds.Depth > 0 && position < min(first.position, s.bounds.Depth)
	if known && !shallower {
		return first.number != s.cases
	}
	s.visits[fingerprint] = visit{s.cases, position}
	return false
}
