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
		Short: "Run the broker in a deterministic simulation with fault injection",
		Long: `Run the production broker code in a deterministic simulation. A seed determines the client
workload and the injected crashes, power losses, disk faults and network faults. The client history
is then checked against Kafka's guarantees. The same seed always produces the same events.`,
		Example: cmdline.Examples(
			"odradek sim run --seed 42        # one run and its verdict",
			"odradek sim run --seeds 1-1000   # a campaign",
			"odradek sim coverage             # code that no run covers",
		),
	}
	return cmdline.Group(command, runCommand(c), coverageCommand(c))
}

func runCommand(c *console.Console) *cobra.Command {
	r := &simRun{console: c}
	command := &cobra.Command{
		Use:   "run (--seed N | --seeds FROM-TO) [flags]",
		Short: "Run one seed or a range of seeds",
		Long: `Run one seed and print its report, or run a range of seeds (a campaign) and list failures.

A run fails if a guarantee is violated, or if the broker panics, leaks resources or is unavailable
after the faults stop. It is undecided if the client history is inconclusive. In both cases the exit
status is 1. A failure report shows the violated rule and the events that led to it; --shrink
minimizes the run first. Interrupting a campaign prints a summary of the completed runs.

--json prints one line per run: seed, verdict (pass, fail, undecided), hash, events, simulated_ms,
wall_ms, operations, faults (counts by kind) and places (for each crash point on disk, how often it
was reached and the number of crashes before, during and after it).`,
		Example: cmdline.Examples(
			"odradek sim run --seed 42                     # one run and its verdict",
			"odradek sim run --seeds 1-1000                # a campaign on all cores",
			"odradek sim run --seeds 1-99 --workload transactions",
			"odradek sim run --seed 42 --shrink            # minimize a failing run",
			"odradek sim run --seed 42 --html run.html     # write an HTML timeline",
			"odradek sim run --seed 42 --trace 5000-5100   # print a range of trace events",
			"odradek sim run --seeds 1-500 --json | jq -r .hash | sha256sum",
		),
		Args: cmdline.Args(0, 0, "no arguments"),
		RunE: func(command *cobra.Command, _ []string) error {
			if err := r.check(command); err != nil {
				return err
			}
			gctune.SetGCPercent(gctune.SimulatorGCPercent)
			if command.Flags().Changed("seed") {
				return r.profiled(r.runSeed)
			}
			defer runtime.KeepAlive(gctune.UseHugePages(cmp.Or(r.jobs, runtime.GOMAXPROCS(0))))
			return r.profiled(func() error { return r.runCampaign(command.Context()) })
		},
	}
	flags := command.Flags()
	flags.Uint64Var(&r.seed, "seed", 0, "the seed to run")
	flags.StringVar(&r.seeds, "seeds", "", "inclusive range of seeds to run, such as 1-1000")
	flags.BoolVar(&r.explain, "explain", false, "print the full event log and all violations")
	flags.StringVar(&r.trace, "trace", "", "print this range of trace events, such as 5000-5100")
	flags.BoolVar(&r.shrink, "shrink", false, "minimize the faults and operations of a failing run")
	flags.StringVar(&r.html, "html", "", "write an HTML timeline of the run to this file")
	flags.StringVar(&r.decisions, "decisions", "",
		"replay the decisions in this file (the output of --shrink)")
	flags.StringVar(&r.without, "without", "",
		"disable these fault kinds, such as disk.full,node.kill")
	flags.Uint32Var(&r.intensity, "intensity", 1, "multiplier for fault probabilities")
	flags.IntVar(&r.nodes, "nodes", 0,
		"simulate `N` brokers (default: 1, 3 or 5, depending on the seed)")
	flags.StringVar(&r.workload, "workload", campaign.Mixed,
		"workload `NAME`: "+strings.Join(campaign.Workloads(), ", "))
	flags.IntVar(&r.jobs, "jobs", 0, "number of parallel runs (default: one per core)")
	flags.StringVar(&r.cpuProfile, "cpuprofile", "",
		"write a pprof CPU profile to this file")
	flags.StringVar(&r.allocProfile, "memprofile", "",
		"write a pprof allocation profile to this file")
	r.asJSON = console.JSONFlag(command)
	return command
}

// profiled calls run and writes the requested profiles.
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

// writeAllocProfile writes a profile of all allocations since process start.
func writeAllocProfile(name string) error {
	file, err := os.Create(name)
	if err != nil {
		return clierr.File(err)
	}
	return errors.Join(pprof.Lookup("allocs").WriteTo(file, 0), file.Close())
}

// simRun holds the flags and state of `sim run`.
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
	// first and last are the inclusive seed range of a campaign.
	first, last uint64
}

// check validates the flags and builds the simulator config.
func (r *simRun) check(command *cobra.Command) (err error) {
	one := command.Flags().Changed("seed")
	if one == (r.seeds != "") {
		return clierr.Usagef("specify either --seed N for one run or --seeds FROM-TO for a campaign")
	}
	r.config = sim.Config{Seed: r.seed, Faults: campaign.Everything(), Swarm: true,
		Intensity: r.intensity, Nodes: r.nodesOf(r.seed), Workload: r.workload}
	if all := campaign.Workloads(); !slices.Contains(all, r.workload) {
		return clierr.Usagef("--workload: unknown workload %q; valid workloads: %s", r.workload,
			strings.Join(all, ", "))
	}
	for _, name := range strings.FieldsFunc(r.without, func(c rune) bool { return c == ',' }) {
		kind, known := faults.ParseKind(name)
		if !known || kind == faults.Operation {
			return clierr.Usagef("--without: unknown fault %q; valid faults: %s", name, faultNames())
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
			return clierr.Usagef("--trace, --explain, --shrink, --html and --decisions require --seed")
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

// nodesOf returns the number of brokers for a seed.
func (r *simRun) nodesOf(seed uint64) int {
	if r.nodes > 0 {
		return r.nodes
	}
	if r.workload == campaign.Replication {
		return max(3, campaign.NodesOf(seed))
	}
	return campaign.NodesOf(seed)
}

// replay returns the command line that reproduces a seed's run.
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

// parseRange parses FROM-TO or a single number.
func parseRange(flag, text string) (first, last uint64, err error) {
	low, high, isRange := strings.Cut(text, "-")
	if !isRange {
		high = low
	}
	first, errLow := strconv.ParseUint(low, 10, 64)
	last, errHigh := strconv.ParseUint(high, 10, 64)
	if errLow != nil || errHigh != nil || first > last {
		return 0, 0, clierr.Usagef("--%s: invalid range %q: use FROM-TO, such as 1-1000", flag, text)
	}
	return first, last, nil
}

// runSeed runs one seed and prints its report.
func (r *simRun) runSeed() error {
	logged := r.config
	logged.Log = r.explain
	row := r.simulate(logged)
	if *r.asJSON {
		r.printJSON(row)
	} else {
		r.printReport(row)
	}
	c := r.config
	if row.bad() && r.shrink {
		c = r.printShrunk(row)
	}
	if err := r.replayRecorded(c, row.bad() && (r.shrink || !*r.asJSON)); err != nil {
		return err
	}
	return verdictOf(row)
}

// printReport prints a run in human-readable form.
func (r *simRun) printReport(row *runResult) {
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
	for _, message := range row.result.Open {
		fmt.Fprintln(out, "undecided: "+message)
	}
	if report.Failure != nil && r.explain {
		fmt.Fprintf(out, "\n%s\n%s\n", report.Failure, report.Failure.Detail)
	}
}

// decisionsBytesMax limits the size of a --decisions file.
const decisionsBytesMax = 256 << 20
