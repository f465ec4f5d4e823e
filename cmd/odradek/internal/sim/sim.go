package sim

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"runtime"
	"runtime/pprof"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/cmd/internal/gctune"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/sim"
	"odradek/sim/campaign"
	faults "odradek/sim/fault"
)

// Command returns `odradek sim`, with more as its last subcommands.
func Command(c *cli.Console, more ...*cobra.Command) *cobra.Command {
	command := &cobra.Command{
		Use:   "sim",
		Short: "Run the broker in a deterministic simulation with fault injection",
		Long: `Run the production broker code in a deterministic simulation. A seed determines the client
workload and the injected crashes, power losses, disk faults and network faults. The client history
is then checked against Kafka's guarantees. The same seed always produces the same events, except
with the real clients of sim serve.`,
		Example: cli.Examples(
			"odradek sim run --seed 42        # one run and its verdict",
			"odradek sim run --seeds 1-1000   # a campaign",
			"odradek sim play FILE            # a scenario of your own",
			"odradek sim explore --time 10m   # a guided search",
			"odradek sim coverage             # code that no run covers",
			"odradek sim serve                # a cluster with faults for your own application",
		),
	}
	own := []*cobra.Command{runCommand(c), exploreCommand(c), whyCommand(c), coverageCommand(c)}
	return cli.Group(command, append(own, more...)...)
}

func runCommand(c *cli.Console) *cobra.Command {
	r := &simRun{console: c}
	command := &cobra.Command{
		Use:   "run (--seed N | --seeds FROM-TO | --replay FILE) [flags]",
		Short: "Run one seed or a range of seeds",
		Long: `Run one seed and print its report, or run a range of seeds (a campaign) and list failures.

A run fails if a guarantee is violated, or if the broker panics, leaks resources or is unavailable
after the faults stop. It is undecided if the client history is inconclusive. In both cases the exit
status is 1. A failure report shows the violated rule and the events that led to it; --shrink
minimizes the run first, also for --history. Interrupting a campaign prints a summary of the
completed runs.

The workloads are:
  mixed         a random selection of most kinds of clients
  transactions  several transactional clients
  model         the same on one broker, with a client that is checked against a model of Kafka
  replication   partition reassignments under producers, consumers and transactions, in a cluster
  failover      scripted leader changes while a chosen message is in flight, in a cluster
  queues        share groups and streams groups
  disks         several log directories, which fail while replicas move between them
  io-errors     disk errors that are spread evenly over the broker's call sites
  races         late messages between shards and nodes, and slow disk operations
  requests      generated requests of every API, many of them invalid or unauthorized
  lost-writes   a disk that loses and misdirects writes while it reports success
  tiered        tiered topics, with an object store that fails
  crash-images  hundreds of recoveries from copies of the disks
  healing       brokers that are lost, join or fill up, and the controller's own moves

One seed in three has a short fault phase and then plays one scripted scenario. --scenario selects
it for every seed, and --scenario none runs only random faults. The scenarios are:
` + describeScenarios() + `
--without and --intensity 0 also skip the scenarios that need a disabled fault. Without any
faults, latencies still vary, and clients still send malformed requests, move partitions and lower
quotas. Repairs, such as the restart that brings a failed disk back, cannot be disabled. A higher
--intensity multiplies only the random faults.

--set replaces the seed's value of a broker setting, on all nodes and topics except those of the
coordinators, and skips the scenarios that need their own settings. The checks allow for
flush.policy, min.insync.replicas, the timeouts between nodes, compression, segment and index sizes,
the intervals of cleanup, fetch sizes and the partition counts of the coordinators' topics. Most
other settings need --unsafe, and a failure may then be the setting's fault. Fixing one timeout
between nodes resets the others to their defaults. With flush.policy=background, a cluster gets no
fault that would destroy the last copy of a record.

--json prints one line per run: seed, verdict (pass, fail, undecided), hash, events, simulated_ms,
wall_ms, operations, crash_images, scenario, faults (counts by kind), directed_faults (those of them
that scenarios injected) and places (for each crash point on disk, how often it was reached and the
number of crashes before, during and after it). --exemptions adds exemptions (uses by name).`,
		Example: cli.Examples(
			"odradek sim run --seed 42                     # one run and its verdict",
			"odradek sim run --seeds 1-1000                # a campaign on all cores",
			"odradek sim run --seeds 1-99 --workload transactions",
			"odradek sim run --seeds 1-20 --scenario lost-disk",
			"odradek sim run --seeds 1-20 --nodes 3 --set min.insync.replicas=3",
			"odradek sim run --seed 42 --shrink            # minimize a failing run",
			"odradek sim run --seed 42 --html run.html     # write an HTML timeline",
			"odradek sim run --seed 42 --history 42.jsonl  # write the clients' history",
			"odradek sim run --seed 42 --trace 5000-5100   # print a range of trace events",
			"odradek sim run --seeds 1-500 --json | jq -r .hash | sha256sum",
		),
		Args: cli.Args(0, 0, "no arguments"),
		RunE: func(command *cobra.Command, _ []string) error {
			if err := r.check(command); err != nil {
				return err
			}
			if err := r.checkHistory(command); err != nil {
				return err
			}
			noteUnsafe(c.Err, r.config)
			r.out = checkedWriter{to: c.Out}
			gctune.SetGCPercent(gctune.SimulatorGCPercent)
			if r.selectsOne(command) {
				return r.profiled(func() error { return r.runSeed(command.Context()) })
			}
			defer runtime.KeepAlive(gctune.UseHugePages(cmp.Or(max(r.jobs, 0), runtime.GOMAXPROCS(0))))
			return r.profiled(func() error { return r.runCampaign(command.Context()) })
		},
	}
	flags := command.Flags()
	r.selection.register(command)
	flags.StringVar(&r.seeds, "seeds", "", "inclusive range of seeds to run, such as 1-1000")
	flags.BoolVar(&r.explain, "explain", false, "print the full event log and all violations")
	flags.StringVar(&r.trace, "trace", "", "print this range of trace events, such as 5000-5100")
	flags.BoolVar(&r.shrink, "shrink", false, "minimize the faults and operations of a failing run")
	flags.StringVar(&r.html, "html", "", "write an HTML timeline of the run to this file")
	flags.StringVar(&r.history, "history", "", "write the history of the first failed or the last "+
		"seed to this `FILE`, for jepsen check;\nwith {seed} in the name, that of every seed")
	flags.StringVar(&r.decisions, "decisions", "",
		"replay the decisions in this file (the output of --shrink)")
	flags.BoolVar(&r.exemptions, "exemptions", false,
		"report how often each exemption from a rule was used")
	flags.IntVar(&r.jobs, "jobs", 0, "number of parallel runs (default: one per core)")
	flags.StringVar(&r.cpuProfile, "cpuprofile", "",
		"write a pprof CPU profile to this file")
	flags.StringVar(&r.allocProfile, "memprofile", "",
		"write a pprof allocation profile to this file")
	r.asJSON = cli.JSONFlag(command)
	return command
}

// describeScenarios returns a line for each scenario.
func describeScenarios() string {
	var lines strings.Builder
	for _, s := range campaign.Scenarios() {
		fmt.Fprintf(&lines, "  %-19s %s\n", s.Name, s.Summary)
	}
	return lines.String()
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
		return cli.FileError(err)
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
		return cli.FileError(err)
	}
	return errors.Join(pprof.Lookup("allocs").WriteTo(file, 0), file.Close())
}

// simRun holds the flags and state of `sim run`.
type simRun struct {
	selection
	console   *cli.Console
	seeds     string
	explain   bool
	trace     string
	shrink    bool
	html      string
	history   string
	decisions string
	jobs      int
	asJSON    *bool
	// exemptions selects the report of the exemptions that were used.
	exemptions bool
	// cpuProfile and allocProfile are files to write, or empty.
	cpuProfile, allocProfile string

	// out is the console's standard output.
	out    checkedWriter
	config sim.Config
	// first and last are the inclusive seed range of a campaign.
	first, last uint64
}

// check validates the flags and builds the simulator config.
func (r *simRun) check(command *cobra.Command) (err error) {
	one := r.selectsOne(command)
	if one == (r.seeds != "") {
		return cli.Usagef("specify either --seed N or --replay FILE for one run, or " +
			"--seeds FROM-TO for a campaign")
	}
	if r.config, err = r.load(command); err != nil {
		return err
	}
	if r.trace != "" {
		r.config.WatchFrom, r.config.WatchTo, err = cli.ParseRange("trace", r.trace)
		if err != nil {
			return err
		}
		r.config.WatchTo = max(r.config.WatchTo, r.config.WatchTo+1) // exclusive; must not overflow
	}
	if !one {
		if r.trace != "" || r.explain || r.shrink || r.html != "" ||
			r.decisions != "" {
			return cli.Usagef("--trace, --explain, --shrink, --html and --decisions require --seed")
		}
		r.first, r.last, err = cli.ParseRange("seeds", r.seeds)
		return err
	}
	if r.decisions != "" {
		text, _, err := cli.ReadText(nil, r.decisions, decisionsBytesMax)
		if err != nil {
			return err
		}
		if r.config.Replay, err = faults.ReadList(strings.NewReader(text)); err != nil {
			return clierr.Wrap(r.decisions, err)
		}
		for _, d := range r.config.Replay {
			if d.Kind != faults.Operation && !r.config.Faults.Has(d.Kind) {
				return cli.Usagef("%s contains the fault %s, which is disabled", r.decisions, d.Kind)
			}
		}
	}
	return nil
}

// runSeed runs one seed and prints its report.
func (r *simRun) runSeed(ctx context.Context) error {
	logged := r.config
	logged.Log = r.explain
	row := r.simulate(logged)
	if *r.asJSON {
		r.printJSON(row)
	} else {
		r.printReport(row)
	}
	if r.exemptions && !*r.asJSON {
		tally := exemptionTally{}
		tally.add(row.result.Report)
		tally.print(&r.out)
	}
	if r.decisions == "" {
		r.noteDeviations(r.console.Err, row.result.Report)
	}
	c := r.config
	if row.bad() && r.shrink {
		c = r.printShrunk(ctx, row)
	}
	err := r.replayRecorded(c, row.bad() && (r.shrink || !*r.asJSON))
	if err := r.writeHistory(c); err != nil {
		return errors.Join(err, verdictOf(row))
	}
	// A closed pipe counts as success, so it must not replace the verdict.
	if err = errors.Join(err, r.out.err); err == nil || errors.Is(err, syscall.EPIPE) {
		return cmp.Or(verdictOf(row), err)
	}
	return err
}

// decisionsBytesMax limits the size of a --decisions file.
const decisionsBytesMax = 256 << 20
