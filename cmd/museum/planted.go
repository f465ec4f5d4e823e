package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
)

// museum looks for the bugs of breaksDir.
type museum struct {
	// known: the seeds of knownFile are tried first. write: those found anew are entered there.
	known, write bool
	budget       uint64
	jobs         int
	// shared contains most bugs. It behaves correctly if the number 0 is enabled.
	shared build
	tests  directedTests
	// failed is set when a bug was not found, or a known seed fails without its bug.
	failed atomic.Bool
}

// visit looks for every bug whose name begins with one of some prefixes.
func (m *museum) visit(prefixes []string) error {
	dir, err := os.MkdirTemp("", "museum-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	m.tests.dir = dir
	bugs, err := readBugs(prefixes)
	if err != nil {
		return err
	}
	seeds, err := readSeeds(knownFile)
	if err != nil {
		return err
	}
	if m.shared, err = buildBugs(dir, bugs); err != nil {
		return err
	}
	fmt.Printf(rowFormat, "bug", "seed", "result")
	told := make([]bool, len(bugs))
	var taken atomic.Int64
	err = inParallel(m.jobs, func() (err error) {
		for i := taken.Add(1) - 1; i < int64(len(bugs)) && err == nil; i = taken.Add(1) - 1 {
			if b := bugs[i]; b.problem != nil {
				told[i] = true
				m.fail(b, summary(b.problem.Error()))
			} else if b.test != "" {
				told[i], err = true, m.tryTest(b)
			} else if known, has := seeds[b.name]; has && m.known {
				told[i], err = m.tryKnown(b, known)
			}
		}
		return err
	})
	for i, b := range bugs {
		if !told[i] && err == nil {
			err = m.search(b)
		}
	}
	return err
}

// rowFormat is for a bug, the seed that found it, and what the run said.
const rowFormat = "%-36s %6v  %s\n"

func (m *museum) fail(b *bug, why string) {
	m.failed.Store(true)
	fmt.Printf(rowFormat, b.name, "-", why)
}

// tryKnown runs the known seeds of a bug, and reports whether one fails. It must pass without the
// bug, or it proves nothing.
func (m *museum) tryKnown(b *bug, seeds seedRange) (bool, error) {
	for seed := seeds.first; seed <= seeds.last; seed++ {
		with, err := runOnce(b.binary, seed, b.number, b.runs)
		if err != nil {
			return false, err
		}
		if !b.runs.finds(with) {
			continue
		}
		without, err := runOnce(m.shared.binary, seed, 0, b.runs.withAllRules())
		if err != nil {
			return false, err
		}
		if without.Verdict == "pass" {
			fmt.Printf(rowFormat, b.name, seed, with.said())
		} else {
			m.fail(b, fmt.Sprintf("without the bug, seed %d fails too: %s", seed, without.said()))
		}
		return true, nil
	}
	return false, nil
}

// search looks for the lowest seed within the budget that fails with a bug and passes without it.
func (m *museum) search(b *bug) error {
	var lock sync.Mutex
	var lowest *answer
	var taken atomic.Uint64
	err := inParallel(m.jobs, func() error {
		for {
			with, err := m.nextFailure(b, &taken)
			if with == nil {
				return err
			}
			if with.Verdict == "endless" || !b.runs.finds(*with) {
				continue // the largest healthy runs come near the limits, too
			}
			without, err := runOnce(m.shared.binary, with.Seed, 0, b.runs.withAllRules())
			if err != nil {
				return err
			}
			if without.Verdict != "pass" {
				fmt.Fprintf(os.Stderr, "museum: seed %d with %v fails without a bug: %s\n",
					with.Seed, b.runs, without.said())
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
	case m.write:
		fmt.Printf(rowFormat, b.name, lowest.Seed, "(recorded in "+knownFile+") "+lowest.said())
		err = writeSeed(knownFile, b.name, lowest.Seed)
	case m.known:
		fmt.Printf(rowFormat, b.name, lowest.Seed, "(new: --write records it) "+lowest.said())
	default:
		fmt.Printf(rowFormat, b.name, lowest.Seed, lowest.said())
	}
	return err
}

// nextFailure runs seeds that nobody has taken until one finds a bug or ends the process; nil when
// the budget is used up.
func (m *museum) nextFailure(b *bug, taken *atomic.Uint64) (*answer, error) {
	p, err := startProcess(context.Background(), b.binary)
	if err != nil {
		return nil, err
	}
	defer p.end()
	for seed := taken.Add(1); seed <= m.budget; seed = taken.Add(1) {
		a, err := p.run(seed, cleanRunMost, b.runs, b.number)
		if err != nil {
			return nil, err
		}
		if b.runs.finds(a) || a.ended() {
			return &a, nil
		}
	}
	return nil, nil
}

// runOnce makes a run in a process of its own.
func runOnce(binary string, seed uint64, number int, runs runKind) (answer, error) {
	p, err := startProcess(context.Background(), binary)
	if err != nil {
		return answer{}, err
	}
	defer p.end()
	return p.run(seed, cleanRunMost, runs, number)
}

// ended reports whether a run was the last of its process.
func (a *answer) ended() bool { return a.Verdict == "endless" || a.Verdict == "died" }

// said is why a run did not pass, in one line.
func (a *answer) said() string {
	if a.Verdict == "fail" {
		return cmp.Or(summary(a.Reason), a.Verdict)
	}
	return a.Verdict + ": " + summary(a.Reason)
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
