package explore

import (
	"context"
	"fmt"
	"time"

	"odradek/sim"
)

// Search executes an explorer's runs in parallel.
type Search struct {
	Explorer *Explorer
	// Jobs is the number of parallel runs, and Runs the total. Runs may be 0 for no limit.
	Jobs, Runs int
	// Time, if not 0, is how long the search starts new runs.
	Time time.Duration
	// Execute executes one run, usually with Run. It is called concurrently.
	Execute func(sim.Config) Outcome
	// Completed is called after the explorer has added an outcome. An error ends the search.
	Completed func(Recipe, Outcome) error
}

const (
	// lookahead is the number of runs that are chosen before their predecessors' outcomes are known.
	// Outcomes are added in the order of choice, so the choices do not depend on how fast each run is.
	lookahead = 32
	// runTimeout is how long a run may take, in real time. The slowest take a few seconds.
	// interruptedRunTimeout applies instead once the search is interrupted.
	runTimeout            = 10 * time.Minute
	interruptedRunTimeout = time.Minute
	ruleRunEnds           = "run-ends"
)

// job is a chosen run. outcome is closed without a value if the run is not started.
type job struct {
	recipe  Recipe
	outcome chan Outcome
}

// Do searches until the runs or the time are used up, and waits for the runs in progress. If ctx is
// done, it reports the runs that have ended and discards the others. A run cannot be stopped, so
// one that does not end is reported as a failure and ends the search.
func (s *Search) Do(ctx context.Context) error {
	ctx, abandon := context.WithCancel(ctx)
	defer abandon()
	starting, stop := context.WithCancel(ctx)
	defer stop()
	if s.Time > 0 {
		defer time.AfterFunc(s.Time, stop).Stop()
	}
	window := lookahead
	if s.Runs == 0 { // such a search is not repeatable anyway, and may use more cores
		window = max(lookahead, 4*s.Jobs)
	}
	queue := make(chan job, window)
	defer close(queue)
	for range s.Jobs {
		go s.work(starting, queue)
	}
	var pending []job
	for chosen := 0; ; pending = pending[1:] {
		for ; len(pending) < window && (s.Runs == 0 || chosen < s.Runs) &&
			starting.Err() == nil; chosen++ {
			j := job{s.Explorer.Next(), make(chan Outcome, 1)}
			pending = append(pending, j)
			queue <- j
		}
		if len(pending) == 0 {
			return nil
		}
		o, known := pending[0].await(ctx)
		if !known {
			continue
		}
		if o.Rule == ruleRunEnds {
			abandon()
		}
		s.Explorer.Add(pending[0].recipe, o)
		if err := s.Completed(pending[0].recipe, o); err != nil {
			return err
		}
	}
}

func (s *Search) work(starting context.Context, queue <-chan job) {
	for j := range queue {
		if starting.Err() == nil {
			j.outcome <- s.Execute(j.recipe.Config())
		}
		close(j.outcome)
	}
}

// await waits for the run's outcome. It counts seconds instead of reading the clock, so that the
// time for which the process is stopped, as by Ctrl-Z, is not held against the run.
func (j job) await(ctx context.Context) (o Outcome, known bool) {
	var waited time.Duration
	for ; waited < runTimeout && ctx.Err() == nil; waited += time.Second {
		select {
		case o, known = <-j.outcome:
			return o, known
		case <-ctx.Done():
		case <-time.After(time.Second):
		}
	}
	if len(j.outcome) > 0 {
		return <-j.outcome, true
	}
	return failed(ruleRunEnds, fmt.Sprintf("the run did not end within %v", waited)),
		waited >= interruptedRunTimeout
}
