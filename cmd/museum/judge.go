package main

import (
	"cmp"
	"context"
	"slices"
	"time"

	"odradek/cmd/museum/mutate"
)

const (
	// seedsAtOnce is how many seeds are looked at before the next: of these, those that
	// reach the mutation are run, the cheapest first.
	seedsAtOnce = 100
	// A run may take so many times the processor time of the same run without the
	// mutation, and a while more, before it is taken for endless.
	slowerMost, slowerAnyway = 10, 5 * time.Second
)

// judge runs the simulator on a mutation, up to a seed, from where it was left.
func (s *sample) judge(ctx context.Context, number int, m *mutate.Mutation,
	j *judgement) error {
	if s.judged(j) {
		return nil
	}
	began, before := time.Now(), j.Seconds
	p, err := startProcess(ctx, s.binary)
	if err != nil {
		return err
	}
	defer p.end()
	for !j.Found && j.Seeds < s.budget {
		to := min(j.Seeds+seedsAtOnce, s.budget)
		if err := s.reach.learn(ctx, j.Seeds+1, to); err != nil {
			return err
		}
		runs := s.reach.reaching(m, j.Seeds+1, to)
		slices.SortFunc(runs, func(a, b answer) int {
			return cmp.Or(cmp.Compare(a.CPUMs, b.CPUMs), cmp.Compare(a.Seed, b.Seed))
		})
		if err := tryRuns(ctx, p, number, runs, j); err != nil {
			return err
		}
		j.Seeds = to
		j.Seconds = before + time.Since(began).Seconds()
		if err := s.save(j); err != nil {
			return err
		}
	}
	return nil
}

// tryRuns makes runs with a mutation until one fails.
func tryRuns(ctx context.Context, p *process, number int, runs []answer,
	j *judgement) error {
	for _, clean := range runs {
		a, err := p.run(clean.Seed,
			slowerMost*time.Duration(clean.CPUMs)*time.Millisecond+slowerAnyway,
			number, anyRun())
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err != nil {
			return err
		}
		j.Runs++
		if a.Hash != clean.Hash {
			j.Differed++
		}
		if a.Verdict != "pass" {
			j.Found, j.Seed, j.Rule = true, a.Seed, a.Verdict+": "+summary(a.Reason)
			return nil
		}
	}
	return nil
}
