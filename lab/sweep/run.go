package sweep

import (
	"context"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"odradek/lab/player"
	"odradek/lab/scenario"
)

// Progress counts a sweep's runs.
type Progress struct{ Done, Failed, Total int }

// Run plays the plan on a number of goroutines. It calls progress on the caller's goroutine, after
// each run and every second.
//
// If ctx is cancelled, the result has only the first seeds, which every combination has finished.
// Keeping all finished runs would favour those that are quick to simulate.
func (p *Plan) Run(ctx context.Context, jobs int, progress func(Progress)) *Result {
	runs := make([]Run, p.Seeds()*len(p.files))
	finished := make(chan Outcome)
	go func() {
		defer close(finished)
		p.playAll(ctx, jobs, runs, finished)
	}()
	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()
	state := Progress{Total: len(runs)}
	for {
		select {
		case <-ticker.C:
		case outcome, open := <-finished:
			if !open {
				return p.collect(runs)
			}
			state.Done++
			if outcome == Failed {
				state.Failed++
			}
		}
		progress(state)
	}
}

// playAll fills runs, which is ordered by seed and then by combination.
func (p *Plan) playAll(ctx context.Context, jobs int, runs []Run, finished chan<- Outcome) {
	var started atomic.Int64
	var workers sync.WaitGroup
	for range jobs {
		workers.Go(func() {
			for {
				i := int(started.Add(1)) - 1
				if i >= len(runs) {
					return
				}
				run := play(ctx, p.files[i%len(p.files)], p.FirstSeed+uint64(i/len(p.files)))
				if ctx.Err() != nil {
					return
				}
				runs[i] = run
				finished <- run.Outcome
			}
		})
	}
	workers.Wait()
}

func (p *Plan) collect(runs []Run) *Result {
	result := &Result{Design: p.Design, Caveats: p.caveats}
	result.LastSeed = p.FirstSeed - 1
	for _, values := range p.combinations {
		result.Cells = append(result.Cells, Cell{Values: values})
	}
	for ofSeed := range slices.Chunk(runs, len(p.files)) {
		if slices.ContainsFunc(ofSeed, func(r Run) bool { return r.Outcome == "" }) {
			break
		}
		result.LastSeed++
		for i, run := range ofSeed {
			result.Cells[i].Runs = append(result.Cells[i].Runs, run)
		}
	}
	return result
}

func play(ctx context.Context, file *scenario.File, seed uint64) Run {
	result, _ := player.Play(ctx, file, player.Options{Seed: seed}) // the error is result.Err
	run := Run{Seed: seed, Hash: result.Hash, Outcome: Failed}
	failures := result.Failures() // the missed faults come last
	switch {
	case result.Err != nil:
		run.Problem = oneLine(result.Err.Error())
	case len(result.Missed) > 0:
		run.Problem = oneLine(failures[len(failures)-1])
	case len(failures) > 0:
		run.Outcome = Unmet
		run.Problem = oneLine(failures[0])
	default:
		run.Outcome = Passed
	}
	if run.Outcome != Failed {
		run.Values = valuesOfRun(result)
		run.Notes = result.Notes
		for _, invariant := range result.Violated {
			run.Notes = append(run.Notes, "the variant violates "+invariant)
		}
		run.ThresholdWarning = result.Measures.ThresholdWarning
	}
	return run
}

// oneLine joins the first lines of a message. Replaying the run shows all of it.
func oneLine(message string) string {
	const linesMax = 3
	lines := strings.Split(strings.TrimSpace(message), "\n")
	joined := strings.Join(lines[:min(len(lines), linesMax)], "; ")
	return strings.Join(strings.Fields(joined), " ")
}
