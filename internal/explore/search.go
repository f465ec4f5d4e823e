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
	// Execute executes one run, usually with Run. It is called concurrently.
	Execute func(sim.Config) Outcome
	// Completed is called after the explorer has added an outcome. An error ends the search.
	Completed func(Recipe, Outcome) error
}

const (
	// lookahead is the least number of runs that are chosen before their predecessors' outcomes are
	// known. Outcomes are added in the order of choice, so a search with up to lookahead/4 jobs makes
	// the same choices however fast each run is.
	lookahead = 32
	// runTimeout is how long a run may take, in real time. The slowest take a few seconds.
	runTimeout = 10 * time.Minute
)

// job is a chosen run.
type job struct {
	recipe  Recipe
	outcome chan Outcome
}

// Do searches until the runs are used up or ctx is done. It does not wait for the runs that are
// then in progress, and discards them. A run cannot be stopped, so one that does not end is
// reported as a failure and ends the search.
func (s *Search) Do(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	window := max(lookahead, 4*s.Jobs)
	queue := make(chan job, window)
	defer close(queue)
	for range s.Jobs {
		go s.work(ctx, queue)
	}
	var pending []job
	for chosen := 0; ctx.Err() == nil; pending = pending[1:] {
		for ; len(pending) < window && (s.Runs == 0 || chosen < s.Runs); chosen++ {
			j := job{s.Explorer.Next(), make(chan Outcome, 1)}
			pending = append(pending, j)
			queue <- j
		}
		if len(pending) == 0 {
			return nil
		}
		select {
		case <-ctx.Done():
		case <-time.After(runTimeout):
			return s.Completed(pending[0].recipe,
				failed("run-ends", fmt.Sprintf("the run did not end within %v", runTimeout)))
		case o := <-pending[0].outcome:
			s.Explorer.Add(pending[0].recipe, o)
			if err := s.Completed(pending[0].recipe, o); err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *Search) work(ctx context.Context, queue <-chan job) {
	for j := range queue {
		if ctx.Err() == nil {
			j.outcome <- s.Execute(j.recipe.Config())
		}
	}
}
