package sim

import (
	"context"
	"encoding/json"
	"fmt"
	"runtime"
	"sync"
	"time"

	"odradek/cmd/internal/cli"
	"odradek/core/base/readable"
	"odradek/core/base/units"
	"odradek/jepsen/check"
	"odradek/sim"
	"odradek/sim/campaign"
	"odradek/sim/disk"
)

// runResult is the result and wall-clock duration of one run.
type runResult struct {
	result *campaign.Result
	wall   time.Duration
}

func (row *runResult) bad() bool { return row.result.Verdict != check.Pass }

// simulate executes one run.
func (r *simRun) simulate(c sim.Config) *runResult {
	began := r.console.Now()
	result := campaign.Do(c)
	return &runResult{result, r.console.Now().Sub(began)}
}

// configOf returns the config of a campaign's seed.
func (r *simRun) configOf(seed uint64) sim.Config {
	c := r.config
	c.Seed, c.Nodes = seed, r.nodesOf(seed)
	return c
}

// verdictOf returns an error unless the run passed.
func verdictOf(row *runResult) error {
	if !row.bad() {
		return nil
	}
	return &cli.Error{Message: fmt.Sprintf("seed %d: %s", row.result.Report.Seed,
		row.result.Verdict)}
}

// runCampaign runs a range of seeds in parallel and reports them in completion order.
func (r *simRun) runCampaign(ctx context.Context) error {
	jobs := r.jobs
	if jobs <= 0 {
		jobs = runtime.GOMAXPROCS(0)
	}
	starting, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	seeds, rows := make(chan uint64), make(chan *runResult)
	go func() {
		defer close(seeds)
		for seed := r.first; ; seed++ {
			select {
			case seeds <- seed:
			case <-starting.Done():
				return
			}
			if seed == r.last {
				return
			}
		}
	}()
	var working sync.WaitGroup
	for range jobs {
		working.Add(1)
		go func() {
			defer working.Done()
			for seed := range seeds {
				row, err := r.simulateSeed(seed)
				if err != nil {
					stop(err)
				}
				if row != nil {
					rows <- row
				}
			}
		}()
	}
	go func() {
		working.Wait()
		close(rows)
	}()
	s := r.collectResults(rows, func() { stop(r.out.err) })
	if ctx.Err() != nil {
		fmt.Fprintf(r.console.Err, "interrupted after %d of %d seeds\n", s.runs, r.last-r.first+1)
	}
	s.print(r.console)
	if r.exemptions {
		s.exemptions.print(r.console.Err)
	}
	if err := r.writeDecisiveHistory(s); err != nil {
		return err
	}
	switch {
	case ctx.Err() != nil:
		return cli.ErrInterrupted
	case starting.Err() != nil && r.out.err == nil:
		return context.Cause(starting)
	case len(s.failed)+len(s.undecided) > 0:
		return &cli.Error{Message: fmt.Sprintf("%d of %d seeds failed, %d are undecided",
			len(s.failed), s.runs, len(s.undecided))}
	}
	return r.out.err
}

// summary aggregates the results of a campaign.
type summary struct {
	runs              int
	failed, undecided []uint64
	simulated         time.Duration
	operations        int
	crashImages       int
	searched          check.Searched
	began             time.Time
	faults            int64
	places            []disk.Reached
	exemptions        exemptionTally
}

// collectResults prints and aggregates results as runs complete. It calls stop once the output
// cannot be written.
func (r *simRun) collectResults(rows <-chan *runResult, stop func()) *summary {
	s := &summary{began: r.console.Now(), exemptions: exemptionTally{}}
	total := r.last - r.first + 1
	bar := cli.NewProgress(r.console)
	for row := range rows {
		s.add(row)
		bar.Show(func() string {
			return fmt.Sprintf("%d of %d seeds, %d failed, %d undecided, %s simulated",
				s.runs, total, len(s.failed), len(s.undecided), s.simulated.Round(time.Second))
		})
		if *r.asJSON {
			r.printJSON(row)
		} else if row.bad() {
			bar.Clear()
			r.list(row)
		}
		if r.out.err != nil {
			stop()
		}
	}
	bar.Clear()
	return s
}

func (s *summary) add(row *runResult) {
	report := row.result.Report
	s.runs++
	s.simulated += report.Simulated
	s.operations += row.result.Operations
	s.crashImages += row.result.CrashImages
	s.searched.Add(row.result.Searched)
	s.faults += faultsFired(report)
	s.places = disk.Merge(s.places, report.Places)
	s.exemptions.add(report)
	switch row.result.Verdict {
	case check.Fail:
		s.failed = append(s.failed, report.Seed)
	case check.Undecided:
		s.undecided = append(s.undecided, report.Seed)
	}
}

// faultsFired returns the number of faults that took effect in a run.
func faultsFired(report *sim.Report) (n int64) {
	for _, f := range report.Faults {
		n += f.Fired
	}
	return n
}

// list prints a run that did not pass.
func (r *simRun) list(row *runResult) {
	report := row.result.Report
	reason := ""
	if report.Failure != nil {
		reason = report.Failure.Error()
	} else if len(row.result.Open) > 0 {
		reason = row.result.Open[0]
	}
	fmt.Fprintf(&r.out, "%s: %s\n  %s\n", row.result.Verdict, r.replay(report.Seed),
		readable.Text(reason))
}

// print writes the summary to stderr, so that stdout remains valid with --json.
func (s *summary) print(c *cli.Console) {
	wall := c.Now().Sub(s.began)
	fmt.Fprintf(c.Err, "%d seeds: %d failed, %d undecided.\n", s.runs, len(s.failed),
		len(s.undecided))
	fmt.Fprintf(c.Err, "Simulated %s in %s (%.0f times as fast), with %s and %s.\n",
		units.Elapsed(s.simulated), units.Elapsed(wall), s.simulated.Seconds()/max(wall.Seconds(), 0.001),
		units.Plural(int64(s.operations), "client operation"), units.Plural(s.faults, "fault"))
	fmt.Fprintf(c.Err, "The linearizability search confirmed %s in %s",
		units.Plural(int64(s.searched.Operations), "operation"),
		units.Plural(int64(s.searched.Windows), "window"))
	if s.searched.Wide+s.searched.Left > 0 {
		fmt.Fprintf(c.Err, " (too concurrent to search: %d, skipped: %d)", s.searched.Wide,
			s.searched.Left)
	}
	fmt.Fprintln(c.Err, ".")
	fmt.Fprintf(c.Err, "Brokers started on %s.\n", units.Plural(int64(s.crashImages), "crash image"))
	printCrashPoints(c, campaign.CountPlaces(s.places))
}

// jsonRow is the --json form of a run.
type jsonRow struct {
	Seed        uint64           `json:"seed"`
	Verdict     string           `json:"verdict"`
	Hash        string           `json:"hash"`
	Events      uint64           `json:"events"`
	Operations  int              `json:"operations"`
	CrashImages int              `json:"crash_images"`
	Scenario    string           `json:"scenario,omitempty"`
	SimulatedMs int64            `json:"simulated_ms"`
	WallMs      int64            `json:"wall_ms"`
	Faults      map[string]int64 `json:"faults"`
	Directed    map[string]int64 `json:"directed_faults"`
	Reason      string           `json:"reason,omitempty"`
	// Places holds the counters for each crash point: a write, sync, rename or remove.
	Places map[string]jsonPlace `json:"places"`
	// Exemptions counts the uses of each exemption, if --exemptions is set.
	Exemptions map[string]uint64 `json:"exemptions,omitempty"`
}

func (r *simRun) printJSON(row *runResult) {
	report := row.result.Report
	line := jsonRow{Seed: report.Seed, Verdict: row.result.Verdict.String(), Hash: report.Hash,
		Events: report.Events, Operations: row.result.Operations, CrashImages: row.result.CrashImages,
		Scenario:    row.result.Scenario,
		SimulatedMs: report.Simulated.Milliseconds(), WallMs: row.wall.Milliseconds(),
		Faults: map[string]int64{}, Directed: map[string]int64{}, Places: jsonPlaces(report.Places)}
	for _, f := range report.Faults {
		line.Faults[f.Kind.String()] = f.Fired
		if f.Directed > 0 {
			line.Directed[f.Kind.String()] = f.Directed
		}
	}
	if report.Failure != nil {
		line.Reason = report.Failure.Error()
	}
	if r.exemptions {
		line.Exemptions = exemptionUses(report)
	}
	text, err := json.Marshal(line)
	if err != nil {
		line.Reason = err.Error() // not expected: every field of jsonRow can be encoded
	}
	fmt.Fprintf(&r.out, "%s\n", text)
}
