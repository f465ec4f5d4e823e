package main

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"odradek/sim/seedrun"
)

// seedsPerBatch is the number of seeds considered at a time. Within a batch, the seeds that reach a
// mutation are run, cheapest first.
const seedsPerBatch = 100

// evaluateAll runs the simulator on the mutations, resuming each after its last evaluated seed.
func (s *sample) evaluateAll(ctx context.Context, all []*candidate) error {
	for to := uint64(0); to < s.budget; {
		from := to + 1
		to = min(to+seedsPerBatch, s.budget)
		pending := slices.DeleteFunc(slices.Clone(all),
			func(c *candidate) bool { return s.finished(c.outcome) || c.Seeds >= to })
		if len(pending) == 0 {
			continue
		}
		if err := s.coverage.measure(ctx, from, to); err != nil {
			return err
		}
		if err := s.runTrials(ctx, s.trials(pending, from, to)); err != nil {
			return err
		}
		for _, c := range pending {
			if !s.abandoned(c.outcome) {
				c.Seeds = to
			}
			if err := s.save(c.outcome); err != nil {
				return err
			}
			if s.finished(c.outcome) {
				s.printProgress(c.outcome, len(all))
			}
		}
	}
	return nil
}

// trials returns a trial for each seed in [from, to] that reaches a pending mutation, cheapest
// first.
func (s *sample) trials(pending []*candidate, from, to uint64) []*trial {
	bySeed := map[uint64]*trial{}
	for _, c := range pending {
		for _, baseline := range s.coverage.reaching(c.mutation, max(from, c.Seeds+1), to) {
			if bySeed[baseline.Seed] == nil {
				bySeed[baseline.Seed] = &trial{baseline: baseline, lock: &s.lock}
			}
			bySeed[baseline.Seed].reached = append(bySeed[baseline.Seed].reached, c)
		}
	}
	return slices.SortedFunc(maps.Values(bySeed), func(a, b *trial) int {
		return cmp.Or(cmp.Compare(a.baseline.CPUMs, b.baseline.CPUMs),
			cmp.Compare(a.baseline.Seed, b.baseline.Seed))
	})
}

// runTrials runs the trials in parallel.
func (s *sample) runTrials(ctx context.Context, trials []*trial) error {
	var claimed atomic.Int64
	return inParallel(s.jobs, func() error {
		runner := seedrun.NewRunner(ctx, s.binary)
		defer runner.Close()
		run := func(baseline seedrun.Result, numbers []int) (seedrun.Result, error) {
			limit := 10*baseline.CPU() + 5*time.Second // a longer run counts as endless
			return runner.Run(defaultRun().request(baseline.Seed, limit, numbers...))
		}
		for i := claimed.Add(1) - 1; i < int64(len(trials)); i = claimed.Add(1) - 1 {
			if err := trials[i].evaluate(run, s.finished); err != nil {
				return err
			}
		}
		return nil
	})
}
