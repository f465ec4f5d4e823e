package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"odradek/dev/museum/internal/mutate"
	"odradek/sim/seedrun"
)

// preparePlanted builds the planted bugs that --only selects. By default these are the bugs in
// unfoundDir, and those with a directed test in code that the campaign links.
//
// With equal CPU time for a few hundred runs each, the search was no better than sampling: plain
// seeds found 18 of 45 such bugs, and explore 14, two of which had escaped the seeds. A branch
// replays its prefix, so it costs about as much as a new seed.
func (c *comparison) preparePlanted(context.Context) error {
	bugs, err := readBugs(strings.Split(c.only, ","))
	if err == nil && c.only == "" {
		bugs, err = withoutKnownSeed(bugs)
	}
	if err != nil {
		return err
	}
	packages, all, err := shareBugs(bugs)
	if err != nil {
		return err
	}
	c.binary, err = buildSeeds(c.dir, all.sources(packages, everyNumber))
	for _, b := range bugs {
		one := &compareBug{ID: b.name, Name: b.name, Number: b.number, Functions: b.functions}
		if b.problem != nil {
			one.Problem = "it does not apply"
		} else if b.number == 0 {
			one.Problem = "it needs a separate build"
		}
		c.bugs = append(c.bugs, one)
	}
	return err
}

// withoutKnownSeed returns the bugs that have a directed test and that the campaign links, followed
// by the bugs in unfoundDir.
func withoutKnownSeed(bugs []*bug) ([]*bug, error) {
	linked, err := seedrun.LinkedFiles(context.Background(), seedrun.GoTool{})
	if err != nil {
		return nil, err
	}
	bugs = slices.DeleteFunc(bugs, func(b *bug) bool {
		for name := range b.files {
			if !slices.Contains(linked, name) {
				return true
			}
		}
		return b.test == ""
	})
	unfound, err := readBugs([]string{filepath.Base(unfoundDir)})
	return append(bugs, unfound...), err
}

const (
	// mutantsDefault is the number of mutants if --made is not set.
	mutantsDefault = 40
	// screeningSeeds is the number of seeds that a mutant must survive.
	screeningSeeds = 30
	// drawnPerMutant is the number of mutations built for each wanted survivor.
	drawnPerMutant = 4
)

// prepareMutants draws mutations, and keeps the first that survive the screening seeds.
func (c *comparison) prepareMutants(ctx context.Context) error {
	wanted := cmp.Or(max(c.count, 0), mutantsDefault)
	packages, err := mutate.Load(".", mutatedCode...)
	if err != nil {
		return err
	}
	mutations := mutate.Draw(c.selectPackages(packages), drawnPerMutant*wanted, c.draw)
	c.binary, err = buildSeeds(c.dir, plant(packages, mutations))
	if err != nil {
		return err
	}
	c.sample.budget = screeningSeeds
	baselines, err := c.baselines(ctx)
	for screened := 0; err == nil && len(c.bugs) < wanted && screened < len(mutations); {
		// About two of three survive.
		var batch []*candidate
		for end := min(screened+(wanted-len(c.bugs))*3/2+2, len(mutations)); screened < end; screened++ {
			batch = append(batch, &candidate{&outcome{}, mutations[screened], screened + 1})
		}
		fmt.Printf("# screening %d mutations with %d seeds\n", len(batch), len(baselines))
		if err = c.screen(ctx, baselines, batch); err == nil {
			err = c.keepSurvivors(batch, wanted)
		}
	}
	if err == nil && len(c.bugs) < wanted {
		err = fmt.Errorf("only %d of %d mutations survive %d seeds; lower --made or change --only",
			len(c.bugs), len(mutations), screeningSeeds)
	}
	return err
}

// baselines runs the screening seeds without a mutation, and returns those that pass, cheapest
// first.
func (c *comparison) baselines(ctx context.Context) (passed []seedrun.Result, err error) {
	r := seedrun.NewRunner(ctx, c.binary)
	defer r.Close()
	for seed := uint64(1); seed <= screeningSeeds; seed++ {
		result, err := r.Run(defaultRun().request(seed, runCPUMax))
		if err != nil {
			return nil, err
		}
		if result.Verdict == "pass" {
			passed = append(passed, result)
		} else {
			fmt.Printf("# seed %d fails without a mutation: %s\n", seed, failure(result))
		}
	}
	slices.SortStableFunc(passed,
		func(a, b seedrun.Result) int { return cmp.Compare(a.CPUMs, b.CPUMs) })
	return passed, nil
}

// screen runs each baseline's seed with the mutations, as --made does.
func (c *comparison) screen(ctx context.Context, baselines []seedrun.Result,
	batch []*candidate) error {
	var trials []*trial
	for _, baseline := range baselines {
		trials = append(trials, &trial{baseline: baseline, reached: batch, lock: &c.lock})
	}
	return c.runTrials(ctx, trials)
}

// keepSurvivors adds the undetected mutations to the set, in the order of the draw, until it has
// the wanted size. It saves each as a patch beside the findings.
func (c *comparison) keepSurvivors(batch []*candidate, wanted int) error {
	for _, one := range batch {
		if one.Found || len(c.bugs) == wanted {
			continue
		}
		m := one.mutation
		c.bugs = append(c.bugs, &compareBug{Number: one.number, Functions: m.Change().Functions(),
			ID:   fmt.Sprint(one.number),
			Name: fmt.Sprintf("%d %s:%d %s", one.number, m.File, m.At.Line, m.Kind)})
		source, err := os.ReadFile(m.File)
		if err != nil {
			return err
		}
		name := filepath.Join(c.out, c.set, fmt.Sprintf("bug-%d.patch", one.number))
		if err := os.WriteFile(name, []byte(patch(m.File, source, m.Apply(source))), 0o644); err != nil {
			return err
		}
	}
	return nil
}
