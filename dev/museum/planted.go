package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"sync/atomic"

	"odradek/sim/seedrun"
)

// museum checks that the simulator detects the planted bugs in breaksDir.
type museum struct {
	// known is --known: try the seeds in knownFile first. write is --write: record newly found seeds
	// in that file.
	known, write bool
	budget       uint64
	jobs         int
	cache        *seedCache
	// shared is the build that contains most bugs. With bug number 0 it behaves correctly.
	shared *build
	// The results of seeds and directed tests without a bug. Many bugs have the same seed or test.
	seedBaselines memo[seedrun.Result]
	testBaselines memo[string]
	// failed is set if a bug survives, or if a known seed also fails without its bug.
	failed atomic.Bool
}

// run checks the bugs.
func (m *museum) run(bugs []*bug) error {
	dir, err := os.MkdirTemp("", "museum-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	if m.cache, err = readCache(knownFile); err != nil {
		return err
	}
	if m.shared, err = buildBugs(dir, bugs); err != nil {
		return err
	}
	fmt.Printf(rowFormat, "bug", "seed", "result")
	var missed sync.Map
	err = eachInParallel(m.jobs, bugs, func(b *bug) error {
		if b.problem != nil {
			m.fail(b, summary(b.problem.Error()))
			return nil
		}
		if b.test != "" {
			return m.tryTest(b)
		}
		hit, err := m.tryKnown(b)
		if !hit {
			missed.Store(b, true)
		}
		return err
	})
	for _, b := range bugs {
		if _, isMissed := missed.Load(b); isMissed && err == nil {
			err = m.search(b)
		}
	}
	return err
}

// rowFormat formats a bug's name, the seed that detected it, and the failure.
const rowFormat = "%-36s %6v  %s\n"

func (m *museum) fail(b *bug, reason string) {
	m.failed.Store(true)
	fmt.Printf(rowFormat, b.name, "-", reason)
}

// tryKnown runs a bug's known seeds and reports whether one of them fails. A failing seed must pass
// without the bug, or the failure proves nothing.
func (m *museum) tryKnown(b *bug) (bool, error) {
	if !m.known {
		return false, nil
	}
	for _, seed := range m.cache.get(b.name) {
		with, err := runOnce(b.binary, seed, b.number, b.runs)
		if err != nil {
			return false, err
		}
		if !b.runs.detects(with) {
			continue
		}
		without, err := m.baseline(seed, b.runs)
		if err != nil {
			return false, err
		}
		if without.Verdict == "pass" {
			return true, m.report(b, with)
		}
		m.fail(b, fmt.Sprintf("without the bug, seed %d fails too: %s", seed, failure(without)))
	}
	return false, nil
}

// report prints the run that has detected a bug, and with --write caches its seed.
func (m *museum) report(b *bug, with seedrun.Result) error {
	note := ""
	if m.known && !slices.Contains(m.cache.get(b.name), with.Seed) {
		note = "(new) "
	}
	fmt.Printf(rowFormat, b.name, with.Seed, note+failure(with))
	if !m.write {
		return nil
	}
	return m.cache.put(b.name, with.Seed)
}

// baseline returns the result of a seed without any bug, checked against all rules.
func (m *museum) baseline(seed uint64, runs runKind) (seedrun.Result, error) {
	return m.seedBaselines.get(fmt.Sprintln(seed, runs), func() (seedrun.Result, error) {
		return runOnce(m.shared.binary, seed, 0, runs.withAllRules())
	})
}

// search finds the lowest seed within the budget that fails with a bug and passes without it.
func (m *museum) search(b *bug) error {
	var lock sync.Mutex
	var lowest *seedrun.Result
	var taken atomic.Uint64
	err := inParallel(m.jobs, func() error {
		for {
			with, err := m.nextFailure(b, &taken)
			if with == nil {
				return err
			}
			without, err := m.baseline(with.Seed, b.runs)
			if err != nil {
				return err
			}
			if without.Verdict != "pass" {
				fmt.Fprintf(os.Stderr, "museum: seed %d with %v fails without a bug: %s\n",
					with.Seed, b.runs, failure(without))
				continue
			}
			taken.Store(m.budget)
			lock.Lock()
			defer lock.Unlock()
			if lowest == nil || with.Seed < lowest.Seed {
				lowest = with
			}
			return nil
		}
	})
	switch {
	case err != nil:
	case lowest == nil:
		m.fail(b, fmt.Sprintf("survived %d seeds", m.budget))
	default:
		err = m.report(b, *lowest)
	}
	return err
}

// nextFailure claims and runs seeds until one detects the bug. It returns nil when the budget is
// exhausted.
func (m *museum) nextFailure(b *bug, taken *atomic.Uint64) (*seedrun.Result, error) {
	runner := seedrun.NewRunner(context.Background(), b.binary)
	defer runner.Close()
	for seed := taken.Add(1); seed <= m.budget; seed = taken.Add(1) {
		result, err := runner.Run(b.runs.request(seed, runCPUMax, b.number))
		if err != nil {
			return nil, err
		}
		if b.runs.detects(result) {
			return &result, nil
		}
	}
	return nil, nil
}

// memo caches results by key. It is safe for concurrent use.
type memo[T any] struct{ results sync.Map }

// get calls compute the first time that it sees key, and returns the same results afterwards.
func (m *memo[T]) get(key string, compute func() (T, error)) (T, error) {
	cached, _ := m.results.LoadOrStore(key, sync.OnceValues(compute))
	return cached.(func() (T, error))()
}

// inParallel calls work on several goroutines and waits for them.
func inParallel(jobs int, work func() error) error {
	errs := make([]error, jobs)
	var working sync.WaitGroup
	for i := range errs {
		working.Go(func() { errs[i] = work() })
	}
	working.Wait()
	return errors.Join(errs...)
}

// eachInParallel calls work for each item, on several goroutines, even after an error.
func eachInParallel[T any](jobs int, items []T, work func(T) error) error {
	var taken atomic.Int64
	return inParallel(jobs, func() (err error) {
		for i := taken.Add(1) - 1; i < int64(len(items)); i = taken.Add(1) - 1 {
			err = errors.Join(err, work(items[i]))
		}
		return err
	})
}
