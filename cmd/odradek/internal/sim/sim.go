package sim

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"runtime"
	"runtime/pprof"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/console"
	"odradek/cmd/odradek/internal/gctune"
	"odradek/cmd/odradek/internal/textfile"
	"odradek/sim"
	"odradek/sim/campaign"
	faults "odradek/sim/fault"
)

// Command returns `odradek sim`.
func Command(c *console.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "sim",
		Short: "Run the broker in a simulated world where everything fails",
		Long: `Run this very broker in a simulated world: clients write and read, machines crash and lose
power, disks and networks fail, all as a seed says. Then everything the clients were told is held
against what a log promises. The same seed gives the same run, event for event.`,
		Example: cmdline.Examples(
			"odradek sim run --seed 42        # one run, its story and its verdict",
			"odradek sim run --seeds 1-1000   # a campaign",
			"odradek sim coverage             # what no run reaches",
		),
	}
	return cmdline.Group(command, simRunCommand(c), simCoverageCommand(c))
}

func simRunCommand(c *console.Console) *cobra.Command {
	r := &simRun{console: c}
	command := &cobra.Command{
		Use:   "run (--seed N | --seeds FROM-TO) [flags]",
		Short: "Run one seed, or a campaign of many",
		Long: `Run one seed and tell its story, or a campaign of many and list what failed.

A run fails if a promise was broken, the broker panicked or leaked, or did not answer when all
faults were over. It is undecided if what the clients saw does not say enough. The exit status is
1 if a run failed or was undecided. A failure is told with the rule that was broken and the few
events that led to it; with --shrink they are those of the smallest run that fails like this.

An interrupt ends a campaign with the summary so far.

With --json each run is a line: seed, verdict (pass, fail, undecided), hash, events, simulated_ms,
wall_ms, operations, the faults that fired by kind, and by place how often the broker came there on
its disk, and how often it crashed right before, amid and after that.`,
		Example: cmdline.Examples(
			"odradek sim run --seed 42                     # what happened, and the verdict",
			"odradek sim run --seeds 1-1000                # a campaign on all cores",
			"odradek sim run --seeds 1-99 --workload transactions",
			"odradek sim run --seed 42 --shrink            # the few faults that make it fail",
			"odradek sim run --seed 42 --html run.html     # a page that draws the run",
			"odradek sim run --seed 42 --trace 5000-5100   # the events of the run one by one",
			"odradek sim run --seeds 1-500 --json | jq -r .hash | sha256sum",
		),
		Args: cmdline.Args(0, 0, "no arguments"),
		RunE: func(command *cobra.Command, _ []string) error {
			if err := r.check(command); err != nil {
				return err
			}
			gctune.SetGCPercent(gctune.SimulatorGCPercent)
			if command.Flags().Changed("seed") {
				return r.profiled(r.one)
			}
			defer runtime.KeepAlive(gctune.UseHugePages(cmp.Or(r.jobs, runtime.GOMAXPROCS(0))))
			return r.profiled(func() error { return r.many(command.Context()) })
		},
	}
	flags := command.Flags()
	flags.Uint64Var(&r.seed, "seed", 0, "the seed to run")
	flags.StringVar(&r.seeds, "seeds", "", "the first and the last seed of a campaign, as 1-1000")
	flags.BoolVar(&r.explain, "explain", false, "tell all that happened, and all that was found")
	flags.StringVar(&r.trace, "trace", "", "print these events of the run one by one, as 5000-5100")
	flags.BoolVar(&r.shrink, "shrink", false, "look for the fewest faults and operations that fail")
	flags.StringVar(&r.html, "html", "", "write a page to a file that draws the run, for a browser")
	flags.StringVar(&r.decisions, "decisions", "",
		"replay a list of decisions from a file, as --shrink prints them")
	flags.StringVar(&r.without, "without", "",
		"leave out these kinds of faults, as disk.full,node.kill")
	flags.Uint32Var(&r.intensity, "intensity", 1, "multiply the chances of faults")
	flags.IntVar(&r.nodes, "nodes", 0,
		"have `N` brokers make the cluster of each run (default: 1, 3 or 5, by the seed)")
	flags.StringVar(&r.workload, "workload", campaign.Mixed,
		"the `NAME` of the runs' clients: "+strings.Join(campaign.Workloads(), ", "))
	flags.IntVar(&r.jobs, "jobs", 0, "how many runs at a time (default: one for each core)")
	flags.StringVar(&r.cpuProfile, "cpuprofile", "",
		"write a profile of the runs to a file, for go tool pprof")
	flags.StringVar(&r.allocProfile, "memprofile", "",
		"write a profile of what the runs allocate to a file, for go tool pprof")
	r.asJSON = console.JSONFlag(command)
	return command
}

// profiled runs something, and writes the profiles that are wanted.
func (r *simRun) profiled(run func() error) error {
	if r.allocProfile == "" {
		runtime.MemProfileRate = 0
	} else {
		inner := run
		run = func() error { return errors.Join(inner(), writeAllocProfile(r.allocProfile)) }
	}
	if r.cpuProfile == "" {
		return run()
	}
	file, err := os.Create(r.cpuProfile)
	if err != nil {
		return clierr.File(err)
	}
	if err := pprof.StartCPUProfile(file); err != nil {
		return errors.Join(err, file.Close())
	}
	err = run()
	pprof.StopCPUProfile()
	return errors.Join(err, file.Close())
}

// writeAllocProfile writes what the process has allocated since it began.
func writeAllocProfile(name string) error {
	file, err := os.Create(name)
	if err != nil {
		return clierr.File(err)
	}
	return errors.Join(pprof.Lookup("allocs").WriteTo(file, 0), file.Close())
}

// simRun is one call of sim run.
type simRun struct {
	console   *console.Console
	seed      uint64
	seeds     string
	explain   bool
	trace     string
	shrink    bool
	html      string
	decisions string
	without   string
	intensity uint32
	nodes     int
	workload  string
	jobs      int
	asJSON    *bool
	// cpuProfile and allocProfile are files to write, or empty.
	cpuProfile, allocProfile string

	config sim.Config
	// first and last bound a campaign.
	first, last uint64
}

// check reads the flags.
func (r *simRun) check(command *cobra.Command) (err error) {
	one := command.Flags().Changed("seed")
	if one == (r.seeds != "") {
		return clierr.Usagef("say which: --seed 42 for one run, or --seeds 1-1000 for a campaign")
	}
	r.config = sim.Config{Seed: r.seed, Faults: campaign.Everything(), Swarm: true,
		Intensity: r.intensity, Nodes: r.nodesOf(r.seed), Workload: r.workload}
	if all := campaign.Workloads(); !slices.Contains(all, r.workload) {
		return clierr.Usagef("--workload: there is no workload %q; there are %s", r.workload,
			strings.Join(all, ", "))
	}
	for _, name := range strings.FieldsFunc(r.without, func(c rune) bool { return c == ',' }) {
		kind, known := faults.ParseKind(name)
		if !known || kind == faults.Operation {
			return clierr.Usagef("--without: there is no fault %q; there are %s", name, faultNames())
		}
		r.config.Faults = r.config.Faults.Without(kind)
	}
	if r.trace != "" {
		if r.config.WatchFrom, r.config.WatchTo, err = parseRange("trace", r.trace); err != nil {
			return err
		}
	}
	if !one {
		if r.trace != "" || r.explain || r.shrink || r.html != "" ||
			r.decisions != "" {
			return clierr.Usagef("--trace, --explain, --shrink, --html and --decisions are about one run: " +
				"use --seed")
		}
		r.first, r.last, err = parseRange("seeds", r.seeds)
		return err
	}
	if r.decisions != "" {
		text, _, err := textfile.Read(nil, r.decisions, decisionsBytesMax)
		if err != nil {
			return err
		}
		if r.config.Replay, err = faults.ReadList(strings.NewReader(text)); err != nil {
			return clierr.Wrap(r.decisions, err)
		}
	}
	return nil
}

// nodesOf is how many brokers the run of a seed has.
func (r *simRun) nodesOf(seed uint64) int {
	if r.nodes > 0 {
		return r.nodes
	}
	if r.workload == campaign.Replication {
		return max(3, campaign.NodesOf(seed))
	}
	return campaign.NodesOf(seed)
}

// replay is the command that makes the run of a seed again.
func (r *simRun) replay(seed uint64) string {
	command := fmt.Sprintf("odradek sim run --seed %d", seed)
	if r.nodes > 0 {
		command += fmt.Sprintf(" --nodes %d", r.nodes)
	}
	if r.workload != campaign.Mixed {
		command += " --workload " + r.workload
	}
	if r.without != "" {
		command += " --without " + r.without
	}
	if r.intensity > 1 {
		command += fmt.Sprintf(" --intensity %d", r.intensity)
	}
	return command
}

func faultNames() string {
	var names []string
	for _, kind := range faults.All() {
		names = append(names, kind.String())
	}
	return strings.Join(names, ", ")
}

// parseRange reads FROM-TO, or one number for both.
func parseRange(flag, text string) (first, last uint64, err error) {
	low, high, isRange := strings.Cut(text, "-")
	if !isRange {
		high = low
	}
	first, errLow := strconv.ParseUint(low, 10, 64)
	last, errHigh := strconv.ParseUint(high, 10, 64)
	if errLow != nil || errHigh != nil || first > last {
		return 0, 0, clierr.Usagef("--%s: %q is not a range: write 1-1000", flag, text)
	}
	return first, last, nil
}

// one runs one seed and tells about it.
func (r *simRun) one() error {
	logged := r.config
	logged.Log = r.explain
	row := r.do(logged)
	if *r.asJSON {
		r.printJSON(row)
	} else {
		r.tell(row)
	}
	c := r.config
	if row.bad() && r.shrink {
		c = r.printShrunk(row)
	}
	if err := r.retell(c, row.bad() && (r.shrink || !*r.asJSON)); err != nil {
		return err
	}
	return verdictOf(row)
}

// tell prints a run for a person.
func (r *simRun) tell(row *simRow) {
	out := r.console.Out
	report := row.result.Report
	for _, line := range report.Watched {
		fmt.Fprintln(out, line)
	}
	fmt.Fprintf(out, "seed %d: %s. %d operations of clients and %d events in %v simulated; hash %s\n",
		report.Seed, row.result.Verdict, row.result.Operations, report.Events, report.Simulated,
		report.Hash)
	fmt.Fprintf(out, "\n%s\n", row.result.Shape)
	fmt.Fprintln(out, "\nFaults that fired:")
	for _, f := range report.Faults {
		if f.Fired > 0 {
			fmt.Fprintf(out, "  %-26s %6d  %s\n", f.Kind, f.Fired, f.Kind.Describe().Doc)
		}
	}
	if r.explain {
		fmt.Fprintln(out, "\nWhat happened:")
		for _, line := range report.Story {
			fmt.Fprintln(out, "  "+line)
		}
	}
	for _, sentence := range row.result.Open {
		fmt.Fprintln(out, "undecided: "+sentence)
	}
	if report.Failure != nil && r.explain {
		fmt.Fprintf(out, "\n%s\n%s\n", report.Failure, report.Failure.Detail)
	}
}

// decisionsBytesMax limits the size of a --decisions file.
const decisionsBytesMax = 256 << 20
