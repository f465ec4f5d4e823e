package sim

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"runtime"
	"time"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/cmd/internal/gctune"
	"odradek/core/base/units"
	"odradek/jepsen/check"
	"odradek/sim"
	"odradek/sim/campaign"
	"odradek/sim/page"
	"odradek/sim/story"
)

// The budget of `sim why` if neither --runs nor --time is set.
const (
	whyRunsDefault = 600
	whyTimeDefault = 2 * time.Minute
)

// whyExample has a failure to explain although the broker is correct.
const whyExample = "odradek sim why --seed 42 --nodes 1 --workload replication --runs 400 " +
	"--set producer.id.expiration.ms=100 --unsafe"

// simWhy holds the flags of `sim why`.
type simWhy struct {
	selection
	console *cli.Console
	runs    int
	time    time.Duration
	jobs    int
	html    string
	asJSON  *bool
}

func whyCommand(c *cli.Console) *cobra.Command {
	w := &simWhy{console: c}
	command := &cobra.Command{
		Use:   "why (--seed N | --replay FILE) [flags]",
		Short: "Find when a run's failure became likely, and which faults it needs",
		Long: `Explain a failing run. This repeats the run up to many points in time, continues each
with new randomness, and plots how often the same failure follows. It then replays the run with
fewer faults and clients. Finally it repeats the smallest failing run with and without each of its
faults, under new latencies, and reports the counts with 95% confidence intervals.

Seeds pass unless they find a bug. The first example therefore lets the broker forget idempotent
producers after 100 ms, so that a retried batch is stored twice.

By default it stops after 600 runs or 2 minutes, whichever comes first. Interrupting it prints what
is known. The result depends only on the number of runs, which --runs repeats with any --jobs.

--json prints one object: seed, rule, reason, failed_at_ns, runs, points (at_ns, runs, same, other,
and likelihood with its 95% confidence interval low to high), rises (from, to, cause),
other_failures, and needs (minimal, faults, faults_before, clients, clients_before, repeats). Each
fault has confirmed, with and without. The last two, and repeats, are points, or null if not run.`,
		Example: cli.Examples(
			whyExample,
			"odradek sim why --replay finding.json --html why.html   # draw the result on the timeline",
			"odradek sim why --replay finding.json --time 10m",
		),
		Args: cli.Args(0, 0, "no arguments"),
		RunE: func(command *cobra.Command, _ []string) error {
			config, err := w.check(command)
			if err != nil {
				return err
			}
			noteUnsafe(c.Err, config)
			gctune.SetGCPercent(gctune.SimulatorGCPercent)
			defer runtime.KeepAlive(gctune.UseHugePages(w.jobs))
			return w.explain(command.Context(), config)
		},
	}
	flags := command.Flags()
	w.register(command)
	flags.IntVar(&w.runs, "runs", 0, "stop after `N` runs")
	flags.DurationVar(&w.time, "time", 0, "stop after this long, such as 10m")
	flags.IntVar(&w.jobs, "jobs", 0, "number of parallel runs (default: one per core)")
	flags.StringVar(&w.html, "html", "", "write an HTML timeline with the result to this file")
	w.asJSON = cli.JSONFlag(command)
	return command
}

// check validates the flags, applies their defaults and returns the run's config.
func (w *simWhy) check(command *cobra.Command) (sim.Config, error) {
	flags := command.Flags()
	switch {
	case !w.selectsOne(command):
		return sim.Config{}, cli.Usagef("specify the failing run with --seed N or --replay FILE")
	case flags.Changed("runs") && w.runs <= 0:
		return sim.Config{}, cli.Usagef("--runs must be at least 1")
	case flags.Changed("time") && w.time <= 0:
		return sim.Config{}, cli.Usagef("--time must be positive")
	case w.jobs < 0:
		return sim.Config{}, cli.Usagef("--jobs must not be negative")
	case w.runs == 0 && w.time == 0:
		w.runs, w.time = whyRunsDefault, whyTimeDefault
	}
	w.jobs = cmp.Or(w.jobs, runtime.GOMAXPROCS(0))
	return w.load(command)
}

// explain analyses a run and prints the result.
func (w *simWhy) explain(ctx context.Context, c sim.Config) (err error) {
	c.Record = true
	result := campaign.Do(c)
	failed := result.Report
	w.noteDeviations(w.console.Err, failed)
	switch {
	case result.Verdict != check.Fail:
		return &cli.Error{Message: fmt.Sprintf("the run does not fail (verdict: %s), so there is "+
			"nothing to explain; use the flags and the build with which it failed", result.Verdict)}
	case failed.Recording == nil:
		return &cli.Error{Message: "the run fails before it starts: " + failed.Failure.Error()}
	}
	run := &page.Run{Report: failed, Shape: result.Shape, Events: story.Events(failed.Recording)}
	run.Story = story.Of(failed, run.Events)
	var html *os.File
	if w.html != "" { // report an unwritable file now, not after minutes of work
		if html, err = createPage(w.html); err != nil {
			return err
		}
	}
	if !*w.asJSON {
		fmt.Fprintf(w.console.Out, "The run of %s violates %s: %s\n\n", runName(c), run.Story.Rule,
			run.Story.Came)
	}
	analysis := w.analyze(ctx, c, failed)
	if html != nil { // first, because printing to a closed pipe ends the process
		run.Analysis = analysis.Page()
		err = finishPage(w.console, html, run)
	}
	err = errors.Join(err, w.print(c.Seed, analysis))
	if err == nil && ctx.Err() != nil {
		return cli.ErrInterrupted
	}
	return err
}

func (w *simWhy) print(seed uint64, analysis *analysis) (err error) {
	text := analysis.String()
	if *w.asJSON {
		text, err = cli.EncodeJSON(newJSONAnalysis(seed, analysis))
		text += "\n"
	}
	if err == nil {
		_, err = fmt.Fprint(w.console.Out, text)
	}
	return err
}

// analyze runs the analysis within the budget, and reports its progress on stderr.
func (w *simWhy) analyze(ctx context.Context, c sim.Config, failed *sim.Report) *analysis {
	ctx, cancel := cli.WithTimeout(ctx, w.time)
	defer cancel()
	status, began := cli.NewStatus(w.console), w.console.Now()
	elapsed := func() string { return units.Elapsed(w.console.Now().Sub(began)) }
	ofRuns, ofTime := "", ""
	if w.runs > 0 {
		ofRuns = fmt.Sprintf(" of %d", w.runs)
	}
	if w.time > 0 {
		ofTime = " of at most " + units.Elapsed(w.time)
	}
	analysis := analyze(ctx, failed, whyOptions{
		Run: campaign.Runner, Config: c, Runs: cmp.Or(w.runs, math.MaxInt), Jobs: w.jobs,
		Progress: func(runs int) {
			status.Set(fmt.Sprintf("%d%s runs, %s%s", runs, ofRuns, elapsed(), ofTime))
		},
	})
	status.Clear()
	if analysis.Runs > 0 {
		fmt.Fprintf(w.console.Err, "%s in %s; to repeat them: odradek sim why %s --runs %d\n",
			units.Plural(int64(analysis.Runs), "run"), elapsed(), w.flags(c.Seed), analysis.Runs)
	}
	return analysis
}
