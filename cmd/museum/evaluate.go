package main

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync/atomic"

	"odradek/cmd/museum/internal/compare"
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
		r := &runner{ctx: ctx, binary: s.binary}
		defer r.close()
		for i := claimed.Add(1) - 1; i < int64(len(trials)); i = claimed.Add(1) - 1 {
			if err := trials[i].evaluate(r.run, s.finished); err != nil {
				return err
			}
		}
		return nil
	})
}

// runner runs seeds with mutations in a child process. It starts a new process whenever a run
// terminates the current one.
type runner struct {
	ctx     context.Context
	binary  string
	process *process
}

// run repeats a baseline (unmutated) run with the mutations in numbers enabled.
func (r *runner) run(baseline runResult, numbers []int) (runResult, error) {
	return r.send(defaultRun().request(baseline.Seed, compare.CPULimit(baseline.cpu()), numbers))
}

// send executes a request.
func (r *runner) send(run request) (result runResult, err error) {
	if r.process == nil {
		if r.process, err = startProcess(r.ctx, r.binary); err != nil {
			return result, err
		}
	}
	if result, err = r.process.send(run); result.killedProcess() {
		r.close()
	}
	return result, cmp.Or(r.ctx.Err(), err)
}

func (r *runner) close() {
	if r.process != nil {
		r.process.kill()
		r.process = nil
	}
}
