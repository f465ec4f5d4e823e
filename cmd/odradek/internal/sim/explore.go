package sim

import (
	"cmp"
	"context"
	"errors"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/cmd/internal/gctune"
	"odradek/core/base/units"
	"odradek/sim/campaign"
	"odradek/sim/explore"
)

func exploreCommand(c *cli.Console) *cobra.Command {
	r := &exploration{console: c}
	command := &cobra.Command{
		Use:   "explore",
		Short: "Search for failures, guided by what earlier runs reached",
		Long: `Search for failing runs, with a corpus of runs that reached something new: a state
transition, a transition soon after a fault, or an abstract state of the cluster. It replays such a
run up to that moment and injects a crash, power loss, partition or stall at each of the next steps.

Each failure is saved as a small file in the directory's findings subdirectory; replay it with
sim run --replay. The exit status is 1 if a run failed or was undecided. The corpus is saved in the
same directory, also after an interrupt, and the next search continues from it. With --runs, the
same --seed and corpus give the same search, whatever --jobs is. At most 32 runs execute at once.

Only one search at a time can use a directory. A corpus belongs to the binary that wrote it, so
another binary spends half of its runs on repeating the old ones. A run that takes 10 minutes is
saved as a finding, and ends the search.

--json prints one line per object. Its type is finding (with file, rule and reason), progress or
summary (both with runs, failures, elapsed_ms, simulated_ms, transitions, pairs and states).`,
		Example: cli.Examples(
			"odradek sim explore --time 10m                 # all workloads, on all cores",
			"odradek sim explore --workload transactions --nodes 3",
			"odradek sim explore --runs 200 --dir /tmp/new  # a repeatable search",
		),
		Args: cli.Args(0, 0, "no arguments"),
		RunE: func(command *cobra.Command, _ []string) error {
			if err := r.check(command); err != nil {
				return err
			}
			gctune.SetGCPercent(gctune.SimulatorGCPercent)
			defer runtime.KeepAlive(gctune.UseHugePages(r.jobs))
			return r.run(command.Context())
		},
	}
	flags := command.Flags()
	flags.DurationVar(&r.time, "time", 0, "how long to search (default: 10m, unless --runs is set)")
	flags.IntVar(&r.runs, "runs", 0, "stop after `N` runs")
	flags.StringVar(&r.dirName, "dir", "odradek-explore", "`DIR` for the corpus and the findings")
	flags.Uint64Var(&r.seed, "seed", 1, "the seed of the search's own choices")
	flags.StringSliceVar(&r.workloads, "workload", nil,
		"explore only these `NAMES`: "+strings.Join(campaign.Workloads(), ", "))
	flags.IntVar(&r.nodes, "nodes", 0, "simulate `N` brokers (default: 1, 3 and 5)")
	flags.IntVar(&r.jobs, "jobs", 0, "number of parallel runs (default: one per core)")
	r.asJSON = cli.JSONFlag(command)
	return command
}

// exploration holds the flags and state of `sim explore`.
type exploration struct {
	console   *cli.Console
	time      time.Duration
	runs      int
	dirName   string
	seed      uint64
	workloads []string
	nodes     int
	jobs      int
	asJSON    *bool

	targets []explore.Target
	dir     *exploreDir
	report  *exploreReport
	// savedAt is when the corpus was last saved.
	savedAt time.Time
}

const (
	defaultExploreTime = 10 * time.Minute
	// saveInterval bounds the work that a kill loses.
	saveInterval = time.Minute
	jobsMax      = 1024
)

// check validates the flags and selects the targets.
func (r *exploration) check(command *cobra.Command) error {
	switch changed := command.Flags().Changed; {
	case changed("time") && r.time <= 0:
		return cli.Usagef("--time must be positive, such as 10m")
	case changed("runs") && r.runs <= 0:
		return cli.Usagef("--runs must be at least 1")
	case r.jobs < 0 || r.jobs > jobsMax:
		return cli.Usagef("--jobs must be between 1 and %d", jobsMax)
	case r.dirName == "":
		return cli.Usagef("--dir must not be empty")
	case r.time == 0 && r.runs == 0:
		r.time = defaultExploreTime
	}
	r.jobs = cmp.Or(r.jobs, runtime.GOMAXPROCS(0))
	for _, name := range append([]string{campaign.Mixed}, r.workloads...) {
		if err := (explore.Recipe{Workload: name, Nodes: cmp.Or(r.nodes, 1)}).Validate(); err != nil {
			return cli.Usagef("--%v", err)
		}
	}
	for _, t := range explore.DefaultTargets() {
		named := slices.Contains(r.workloads, t.Workload)
		if len(r.workloads) > 0 && !named {
			continue
		}
		// --nodes alone leaves out the workloads that are meant only for single nodes or for clusters.
		if r.nodes > 0 && (named || (r.nodes == 1) == (t.Nodes == 1)) {
			t.Nodes = r.nodes
		}
		if t.Nodes == cmp.Or(r.nodes, t.Nodes) && !slices.Contains(r.targets, t) {
			r.targets = append(r.targets, t)
		}
	}
	return nil
}

func (r *exploration) run(ctx context.Context) (err error) {
	if r.dir, err = openExploreDir(r.dirName); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, r.dir.close()) }()
	r.report, r.savedAt = newExploreReport(r), r.console.Now()
	explorer := explore.New(explore.Options{Seed: r.seed, Targets: r.targets, Corpus: r.dir.corpus})
	search := explore.Search{Explorer: explorer, Jobs: r.jobs, Runs: r.runs, Time: r.time,
		Execute: explore.Run, Completed: r.completed}
	err = search.Do(ctx)
	r.report.sample()
	// Save first: printing may end the process if its reader has exited.
	err = cmp.Or(err, r.dir.saveCorpus())
	printErr := r.report.finish()
	switch {
	case err != nil:
		return err
	case ctx.Err() != nil:
		return cli.ErrInterrupted
	case r.report.failures > 0:
		return &cli.Error{Message: units.Plural(int64(r.report.failures), "run") + " did not pass"}
	}
	return printErr
}

// completed handles the outcome of one run.
func (r *exploration) completed(recipe explore.Recipe, o explore.Outcome) error {
	if r.report.count(o) {
		path, err := r.dir.saveFinding(recipe, o)
		if err != nil {
			r.report.unsaved(recipe, o)
			return err
		}
		r.report.finding(path, o)
	}
	r.report.progress()
	if now := r.console.Now(); now.Sub(r.savedAt) >= saveInterval {
		r.savedAt = now
		return r.dir.saveCorpus()
	}
	return nil
}
