package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"odradek/core/base/units"
	"odradek/sim/explore"
	"odradek/sim/seedrun"
)

// comparison compares `odradek sim explore` with plain seeds at equal CPU time.
type comparison struct {
	// set is --compare, and budget is --time.
	set    string
	budget time.Duration
	// sample holds the flags --made, --draw, --only, --jobs and --out.
	*sample

	bugs []*compareBug
}

// The values of --compare.
const (
	plantedSet = "planted"
	mutantSet  = "mutants"
)

// run builds the set of bugs, lets each method search for them, and prints the table.
func (c *comparison) run() (err error) {
	prepare := map[string]func(context.Context) error{plantedSet: c.preparePlanted,
		mutantSet: c.prepareMutants}[c.set]
	if prepare == nil {
		return fmt.Errorf("--compare: unknown set %q; use %s or %s", c.set, plantedSet, mutantSet)
	}
	if c.budget <= 0 {
		return errors.New("--time must be positive")
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if c.dir, err = os.MkdirTemp("", "museum-"); err != nil {
		return err
	}
	defer os.RemoveAll(c.dir)
	if c.out == "" {
		c.out, err = os.MkdirTemp("", "museum-findings-")
	}
	findings := filepath.Join(c.out, c.set)
	if err := cmp.Or(err, os.MkdirAll(findings, 0o755)); err != nil {
		return err
	}
	began := time.Now()
	if err := prepare(ctx); err != nil {
		return err
	}
	fmt.Printf("# %s, ready after %s; each method has %v of CPU time\n",
		units.Plural(int64(len(c.bugs)), "bug"), units.Elapsed(time.Since(began)), c.budget)
	return c.search(ctx, findings)
}

// search runs both methods, each in one child process, and prints the table even if interrupted.
func (c *comparison) search(ctx context.Context, findings string) error {
	targets := explore.DefaultTargets()
	var searches []*compareSearch
	for _, m := range []searchMethod{seedsMethod(c.draw, targets),
		exploreMethod(c.draw, targets)} {
		r := seedrun.NewRunner(ctx, c.binary)
		defer r.Close()
		execute := func(run compareRun) (compareResult, error) { return executeOn(r, run) }
		searches = append(searches, &compareSearch{Method: m, Bugs: c.bugs, Budget: c.budget,
			Execute: execute, CountsEndless: c.set == mutantSet, Dir: findings, Log: os.Stdout})
	}
	err := eachInParallel(c.jobs, searches, (*compareSearch).Do)
	if ctx.Err() != nil {
		err = errors.New("interrupted; the methods have not had equal time")
	}
	fmt.Println()
	return errors.Join(err, printComparison(os.Stdout, searches))
}

// executeOn executes a run on r.
func executeOn(r *seedrun.Runner, run compareRun) (compareResult, error) {
	result, err := r.Run(seedrun.Request{Recipe: run.Recipe, Mutations: run.Bugs, Observe: run.Observe,
		CPULimitMs: run.CPULimit.Milliseconds()})
	outcome := explore.Outcome{Verdict: result.Verdict, Rule: result.Rule, Reason: result.Reason,
		Hash: result.Hash}
	if result.Observed != nil {
		outcome = *result.Observed
	}
	return compareResult{Outcome: outcome, CPU: result.CPU(), Reached: result.Mutations,
		Checkpoints: result.Checkpoints}, err
}
