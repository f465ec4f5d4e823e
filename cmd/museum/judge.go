package main

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync/atomic"
	"time"
)

const (
	// seedsAtOnce is how many seeds are looked at before the next: of these, those that
	// reach a mutation are run, the cheapest first.
	seedsAtOnce = 100
	// A run may take so many times the processor time of the same run without a
	// mutation, and a while more, before it is taken for endless.
	slowerMost, slowerAnyway = 10, 5 * time.Second
)

// judgeAll runs the simulator on mutations, each from the seed at which it was left.
func (s *sample) judgeAll(ctx context.Context, all []*candidate) error {
	for to := uint64(0); to < s.budget; {
		from := to + 1
		to = min(to+seedsAtOnce, s.budget)
		open := slices.DeleteFunc(slices.Clone(all),
			func(c *candidate) bool { return s.judged(c.judgement) || c.Seeds >= to })
		if len(open) == 0 {
			continue
		}
		if err := s.reach.learn(ctx, from, to); err != nil {
			return err
		}
		if err := s.runTrials(ctx, s.trials(open, from, to)); err != nil {
			return err
		}
		for _, c := range open {
			if !s.givenUp(c.judgement) {
				c.Seeds = to
			}
			if err := s.save(c.judgement); err != nil {
				return err
			}
			if s.judged(c.judgement) {
				s.told(c.judgement, len(all))
			}
		}
	}
	return nil
}

// trials are the seeds of [from, to] that reach any of some mutations, the cheapest first.
func (s *sample) trials(open []*candidate, from, to uint64) []*trial {
	bySeed := map[uint64]*trial{}
	for _, c := range open {
		for _, clean := range s.reach.reaching(c.mutation, max(from, c.Seeds+1), to) {
			if bySeed[clean.Seed] == nil {
				bySeed[clean.Seed] = &trial{clean: clean, lock: &s.lock}
			}
			bySeed[clean.Seed].reached = append(bySeed[clean.Seed].reached, c)
		}
	}
	return slices.SortedFunc(maps.Values(bySeed), func(a, b *trial) int {
		return cmp.Or(cmp.Compare(a.clean.CPUMs, b.clean.CPUMs), cmp.Compare(a.clean.Seed, b.clean.Seed))
	})
}

// runTrials runs several trials at a time.
func (s *sample) runTrials(ctx context.Context, trials []*trial) error {
	var taken atomic.Int64
	return inParallel(s.jobs, func() error {
		r := &runner{ctx: ctx, binary: s.binary}
		defer r.end()
		for i := taken.Add(1) - 1; i < int64(len(trials)); i = taken.Add(1) - 1 {
			if err := trials[i].judge(r.run, s.judged); err != nil {
				return err
			}
		}
		return nil
	})
}

// runner makes runs with mutations, in a new process after one that has ended the last.
type runner struct {
	ctx     context.Context
	binary  string
	process *process
}

// run makes a run again, with some mutations.
func (r *runner) run(clean answer, numbers []int) (a answer, err error) {
	if r.process == nil {
		if r.process, err = startProcess(r.ctx, r.binary); err != nil {
			return a, err
		}
	}
	most := slowerMost*time.Duration(clean.CPUMs)*time.Millisecond + slowerAnyway
	if a, err = r.process.run(clean.Seed, most, anyRun(), numbers...); a.ended() {
		r.end()
	}
	return a, cmp.Or(r.ctx.Err(), err)
}

func (r *runner) end() {
	if r.process != nil {
		r.process.end()
		r.process = nil
	}
}
