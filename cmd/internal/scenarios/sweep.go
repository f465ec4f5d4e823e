package scenarios

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/cmd/internal/gctune"
	"odradek/lab/scenario"
	"odradek/lab/sweep"
)

// experiment holds the arguments and the state of one command.
type experiment struct {
	console *cli.Console
	program Program

	path         string
	vary         []string
	set          []string
	seeds        string
	measureNames []string
	jobs         int
	asCSV        bool
	asJSON       *bool
	plotPath     string
	runsPath     string

	// shown are the measures for people, and exported those for programs.
	shown, exported []sweep.Measure
}

// SweepCommand returns `odradek sim sweep`, or its equivalent in another program.
func SweepCommand(c *cli.Console, program Program) *cobra.Command {
	e := &experiment{console: c, program: program}
	example := program.Command + " sweep failover.scenario "
	command := &cobra.Command{
		Use:   "sweep FILE [--vary NAME=VALUE,VALUE...]... [flags]",
		Short: "Measure a scenario over combinations of settings and many seeds",
		Long: `Play a scenario once for each seed and each combination of the --vary values. Report the
mean of each measure over the seeds, with its 95% confidence interval. NAME is anything that sim
play takes with --set: a param of the file, variant, latency, an option such as acks, or a setting.

The measures are sent, acknowledged, failed, unknown, pending, retries, lost, duplicated, reordered,
aborted, consumed, redelivered, skipped, unavailability and longest-stall; latency-mean,
latency-p50, latency-p90, latency-p99 and latency-max; the same five for end-to-end; diverged, and
violated, the share of runs that violate an invariant; messages, bytes, cross-rack-messages and
cross-rack-bytes; and those that a show or wait statement names with as=. By default, the table and
the plot have the main ones, and CSV and JSON have all. CPU time is not simulated, so there is no
throughput.

A run in which an expectation is false is part of the figures. A run that cannot play the whole
scenario is not. Both are reported, and give exit status 1. Interrupting a sweep reports the seeds
that every combination has finished, with exit status 130. Invalid input gives exit status 2.

A row of --csv or --json has the overrides (in JSON, as strings in the object settings) and these
fields. An unknown value is empty or null.

  measure, unit                 the measure's name, and records, ms, bytes, count or share
  mean, ci_low, ci_high         the mean and its interval
  ci_method                     t; t-widened for skewed values; constant or single for no interval
  stddev, min, median, max      the spread of the runs' values
  max_seed                      the first seed with the maximum
  runs, measured_runs           all runs, and those with a value
  failed_runs, unmet_runs       the runs that did not play to the end, or had a false expectation
  lower_bound_runs              the runs whose value is only a lower bound
  nonzero_runs                  the runs with a value above 0; nonzero_ci_low and nonzero_ci_high
                                are the exact (Clopper-Pearson) interval of their share
  missing                       why the first run without a value has none

A row of --runs has the overrides, seed, outcome (passed, unmet or failed), a field for each measure
such as lost or latency_p99_ms, the names of the lower_bounds, problem, notes, hash and replay.`,
		Example: cli.Examples(
			example+"--vary acks=1,all --vary latency=0,10ms,40ms --seeds 1-50",
			example+"--vary outage=1s,2s,4s --measure lost --plot lost.svg",
			example+"--vary acks=1,all --runs runs.csv --csv > summary.csv",
		),
		Args: e.checkArguments,
		RunE: func(command *cobra.Command, args []string) error {
			e.path = args[0]
			plan, err := e.prepare(command.Context())
			if err != nil {
				return err
			}
			gctune.SetGCPercent(gctune.SimulatorGCPercent)
			return e.run(command.Context(), plan)
		},
	}
	flags := command.Flags()
	flags.StringArrayVar(&e.vary, "vary", nil,
		"try each value of `NAME=VALUE,VALUE...`; the last --vary is the plot's horizontal axis; "+
			"put a value with a comma in double quotes")
	flags.StringArrayVar(&e.set, "set", nil, "override `NAME=VALUE` in every run (repeatable)")
	flags.StringVar(&e.seeds, "seeds", "1-20", "run each combination with the seeds `FROM-TO`")
	flags.StringSliceVar(&e.measureNames, "measure", nil, "report the measures with these `NAMES`")
	flags.IntVar(&e.jobs, "jobs", 0, "limit on parallel runs (default: one per core)")
	flags.BoolVar(&e.asCSV, "csv", false, "print CSV, with a row for each combination and measure")
	flags.StringVar(&e.plotPath, "plot", "", "write an SVG plot to `FILE`")
	flags.StringVar(&e.runsPath, "runs", "",
		"write every run to `FILE`, as CSV or, for .json and .jsonl, as JSON Lines")
	e.asJSON = cli.JSONFlag(command)
	return command
}

func (e *experiment) checkArguments(command *cobra.Command, args []string) error {
	if len(args) > 1 && (e.asCSV || *e.asJSON) {
		return cli.Usagef("unexpected argument %q; --csv and --json print to standard output", args[1])
	}
	return cli.Args(1, 1, "a scenario file")(command, args)
}

// prepare validates everything that can be known before the first run.
func (e *experiment) prepare(ctx context.Context) (*sweep.Plan, error) {
	if err := e.checkFlags(); err != nil {
		return nil, err
	}
	design, err := e.design(ctx)
	if err != nil {
		return nil, err
	}
	plan, err := sweep.NewPlan(design)
	if err != nil {
		return nil, &cli.StatusError{Status: cli.ExitUsage, Err: err}
	}
	if err := e.selectMeasures(plan.Measures); err != nil {
		return nil, err
	}
	if err := sweep.CheckPlot(plan.Factors); err != nil && e.plotPath != "" {
		return nil, cli.Usagef("--plot: %v", err)
	}
	return plan, nil
}

func (e *experiment) checkFlags() error {
	extension := strings.ToLower(filepath.Ext(e.plotPath))
	switch {
	case e.asCSV && *e.asJSON:
		return cli.Usagef("specify either --csv or --json")
	case e.jobs < 0:
		return cli.Usagef("--jobs must not be negative")
	case extension != "" && extension != ".svg":
		return cli.Usagef("--plot writes SVG, so the file's name must end in .svg")
	case strings.HasPrefix(e.plotPath, "-") || strings.HasPrefix(e.runsPath, "-"):
		return cli.Usagef("--plot and --runs each need the name of a file")
	case e.runsPath != "" && strings.Trim(e.runsPath, "0123456789") == "":
		return cli.Usagef("--runs takes a file; for the number of runs, use --seeds 1-%s", e.runsPath)
	}
	return cli.CheckOutputs([]cli.OutputFile{{Flag: "the scenario", Path: e.path}},
		cli.OutputFile{Flag: "--plot", Path: e.plotPath},
		cli.OutputFile{Flag: "--runs", Path: e.runsPath})
}

func (e *experiment) selectMeasures(all []sweep.Measure) error {
	var names []string
	for _, m := range all {
		names = append(names, m.Name)
	}
	selected, err := cli.ParseEnums("measure", e.measureNames, names)
	if err != nil {
		return err
	}
	if len(selected) == 0 {
		e.exported = all
		e.shown = slices.DeleteFunc(slices.Clone(all), func(m sweep.Measure) bool { return !m.Main })
		return nil
	}
	for _, name := range selected {
		if m := all[slices.Index(names, name)]; !slices.Contains(e.shown, m) {
			e.shown = append(e.shown, m)
		}
	}
	e.exported = e.shown
	return nil
}

func (e *experiment) design(ctx context.Context) (d sweep.Design, err error) {
	d.Variants = e.program.Variants
	d.Fixed = e.set
	for _, text := range e.vary {
		factor, err := sweep.ParseFactor(text)
		if err != nil {
			return d, cli.Usagef("--vary %.60q: %v", text, err)
		}
		d.Factors = append(d.Factors, factor)
	}
	d.FirstSeed, d.LastSeed, err = cli.ParseRange("seeds", e.seeds)
	if err != nil {
		return d, err
	}
	d.Text, d.Name, err = cli.ReadTextContext(ctx, e.console.In, e.path, scenario.FileBytesMax)
	return d, err
}

// replayCommand implements sweep.Report.Replay.
func (e *experiment) replayCommand(overrides []string, seed uint64) string {
	path := e.path
	if strings.HasPrefix(path, "-") && path != "-" {
		path = "./" + path
	}
	words := []string{"play", path, "--seed", fmt.Sprint(seed)}
	for _, override := range overrides {
		words = append(words, "--set", override)
	}
	return e.program.Command + " " + cli.Quote(words...)
}
