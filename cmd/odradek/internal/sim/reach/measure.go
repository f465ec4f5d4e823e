package reach

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"sync"
)

// Campaign is a workload on a fixed number of brokers.
type Campaign struct {
	Workload string `json:"workload"`
	Nodes    int    `json:"nodes"`
}

// String returns the flags of `sim run` that select the campaign.
func (c Campaign) String() string {
	return fmt.Sprintf("--workload %s --nodes %d", c.Workload, c.Nodes)
}

// Run is the runner's result for one seed.
type Run struct {
	Seed uint64
	// Failure is empty if the run passed.
	Failure string
	// Branches holds the indexes of the branches that the run reached.
	Branches []int
}

// Measurement runs campaigns on an instrumented build.
type Measurement struct {
	Source *Source
	// Runner is the result of Source.Build.
	Runner string
	// First and Last are the inclusive range of seeds.
	First, Last uint64
	// Jobs is the number of processes.
	Jobs int
	// Done is called after each run, by one goroutine at a time.
	Done func(Campaign, Run)
}

// Measure runs the seeds of a campaign. Failed runs count too.
func (m *Measurement) Measure(ctx context.Context, c Campaign) (Tally, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	tally := m.Source.newTally(c, Seeds{m.First, m.Last})
	var lock sync.Mutex
	var started uint64
	next := func() (seed uint64, ok bool) {
		lock.Lock()
		defer lock.Unlock()
		started++
		return m.First + started - 1, started-1 <= m.Last-m.First
	}
	done := func(run Run) {
		lock.Lock()
		defer lock.Unlock()
		if tally.Runs++; run.Failure != "" {
			tally.Failed++
		}
		for _, n := range run.Branches {
			tally.Reached[m.Source.Branches[n].ID]++
		}
		m.Done(c, run)
	}
	var jobs sync.WaitGroup
	for range m.Jobs {
		jobs.Go(func() {
			if err := m.runSeeds(ctx, c, next, done); err != nil {
				cancel(err)
			}
		})
	}
	jobs.Wait()
	return tally, context.Cause(ctx)
}

// runSeeds runs seeds in one process until next has no more.
func (m *Measurement) runSeeds(ctx context.Context, c Campaign, next func() (uint64, bool),
	done func(Run)) error {
	var stderr strings.Builder
	process := exec.CommandContext(ctx, m.Runner)
	process.Stderr = &stderr
	in, errIn := process.StdinPipe()
	out, errOut := process.StdoutPipe()
	if err := errors.Join(errIn, errOut, process.Start()); err != nil {
		return err
	}
	results := json.NewDecoder(out)
	for seed, ok := next(); ok; seed, ok = next() {
		var run Run
		_, err := fmt.Fprintln(in, c.Workload, c.Nodes, seed)
		if err = errors.Join(err, results.Decode(&run)); err != nil {
			err = errors.Join(err, in.Close(), process.Wait())
			return fmt.Errorf("run --seed %d %s: %w\n%s", seed, c, err, stderr.String())
		}
		done(run)
	}
	return errors.Join(in.Close(), process.Wait())
}
