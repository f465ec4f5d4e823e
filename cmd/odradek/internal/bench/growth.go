package bench

import (
	"context"
	"fmt"
	"math"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/cmd/internal/gctune"
	"odradek/core/base/units"
)

// `odradek bench growth` measures what a broker pays for state and requests that clients make
// large, and how long an unrelated client waits meanwhile.
//
// A dimension is one thing that can grow. A trial runs its script at one size on new nodes, and a
// row compares the trials at N and 10N. A response with an unexpected error code never counts as
// work done.
//
// Read growth_dimensions.go, then growth_trial.go and a script, such as those in growth_topics.go.

const (
	// growthFactor is the ratio between the sizes of a row's trials.
	growthFactor = 10
	// scaleMax keeps every size within the protocol's 32-bit counts.
	scaleMax = 1000
	// memoryLimitMin catches a size that lacks its unit.
	memoryLimitMin = 1 << 20
	// growthGCPercent is lower than in other benchmarks, because the load holds large responses, and
	// its collections do not delay the probe.
	growthGCPercent = 200
)

// growthBench holds the flags of one invocation.
type growthBench struct {
	// run has the common flags. It is nil until measure is called.
	run *clusterRun

	console     *cli.Console
	selected    []dimension
	scale       float64
	shards      int
	memoryLimit units.ByteSize
	list        bool
	combined    bool
	kill        bool
	noRatio     bool
}

// growthCommand returns `odradek bench growth`.
func growthCommand(c *cli.Console) *cobra.Command {
	b := &growthBench{console: c}
	command := newClusterCommand(c, &cobra.Command{
		Use:   "growth [DIMENSION...]",
		Short: "Measure the cost of large state, and its effect on other clients",
		Long: `Grow each dimension, such as topics, groups or connections, to N and to 10N, each time on
a new broker and controller. Use the state, restart the broker, and check the responses. Report CPU
time, peak memory, restart cost, fencing and the longest wait of an unrelated client.

Without arguments, all dimensions run, which takes several minutes. A row that fails does not end
the run, but makes the exit status 1. For Apache Kafka, set CLASSPATH to its jars and use
--binary jepsen/live/apache-kafka.sh, which ignores --shards and --memory-limit.`,
		Example: cli.Examples(
			"odradek bench growth --list",
			"odradek bench growth --json",
			"odradek bench growth groups producer-ids --scale 3 --memory-limit 256MiB",
		),
		ValidArgs: dimensionNames(),
	}, b)
	b.addFlags(command)
	command.Args = func(_ *cobra.Command, names []string) error { return b.choose(names) }
	measure := command.RunE
	command.RunE = func(command *cobra.Command, names []string) error {
		if target := os.Getenv(probeVariable); target != "" {
			return serveProbe(command.Context(), target, c.Out)
		}
		if b.list {
			return b.printList(command)
		}
		return measure(command, names)
	}
	return command
}

func (b *growthBench) addFlags(command *cobra.Command) {
	flags := command.Flags()
	flags.BoolVar(&b.list, "list", false, "list the dimensions and their sizes, then exit")
	flags.Float64Var(&b.scale, "scale", 1, "multiply every N by this `FACTOR`")
	flags.IntVar(&b.shards, "shards", 1, "run the broker with `N` shards")
	flags.Var(&b.memoryLimit, "memory-limit", "set the nodes' GOMEMLIMIT to this `SIZE`")
	flags.Lookup("memory-limit").DefValue = "0" // omits the default from the help
	flags.BoolVar(&b.combined, "combined", false,
		"run one node with both roles, which does not test fencing")
	flags.BoolVar(&b.kill, "kill", false, "restart after SIGKILL instead of a clean shutdown")
	flags.BoolVar(&b.noRatio, "no-ratio", false, "measure only 10N")
	flags.Lookup("timeout").Usage = "fail a row that takes longer than this `TIME`"
	flags.Lookup("profile").Usage = "save the nodes' CPU profiles and logs under `DIR`"
}

func dimensionNames() (names []string) {
	for _, d := range dimensions {
		names = append(names, d.name)
	}
	return names
}

// choose selects the named dimensions, or all if there are no names.
func (b *growthBench) choose(names []string) error {
	known := dimensionNames()
	if len(names) == 0 {
		names = known
	}
	b.selected = nil
	for _, name := range names {
		i := slices.Index(known, name)
		if i >= 0 {
			b.selected = append(b.selected, dimensions[i])
			continue
		}
		if similar := cli.Suggest(name, known); similar != "" {
			return cli.Usagef("unknown dimension %q; did you mean %s?", name, similar)
		}
		return cli.Usagef("unknown dimension %q; --list shows all dimensions", name)
	}
	return nil
}

func (b *growthBench) check() error {
	if math.IsNaN(b.scale) || b.scale <= 0 || b.scale > scaleMax {
		return cli.Usagef("--scale must be positive and at most %d", scaleMax)
	}
	if b.shards < 1 {
		return cli.Usagef("--shards must be positive")
	}
	if b.memoryLimit > 0 && b.memoryLimit < memoryLimitMin {
		return cli.Usagef("--memory-limit is only %v; give a size such as 256MiB", b.memoryLimit)
	}
	return nil
}

func (b *growthBench) printList(command *cobra.Command) error {
	if err := b.check(); err != nil {
		return err
	}
	asJSON, err := command.Flags().GetBool("json")
	if err != nil {
		return err
	}
	table := &cli.Table{Columns: []string{"dimension", "base size", "size", "unit"}}
	for _, d := range b.selected {
		size := scaled(d.size, b.scale)
		table.Add(d.name, size, growthFactor*size, d.unit)
	}
	return b.console.Print(table, asJSON)
}

func (b *growthBench) measure(ctx context.Context, run *clusterRun) (*cli.Table, error) {
	b.run = run
	if slices.Contains(b.run.arguments, "--shards") {
		return nil, cli.Usagef("--set cannot change the number of shards; use --shards")
	}
	gctune.SetGCPercent(growthGCPercent)
	var rows []growthRow
	var failed []string
	for i, d := range b.selected {
		b.run.progress("%s (%d of %d): %s", d.name, i+1, len(b.selected), d.unit)
		r := b.measureRow(ctx, d)
		if ctx.Err() != nil {
			break
		}
		rows = append(rows, r)
		if r.last.failed() {
			failed = append(failed, d.name)
		}
	}
	table := tabulate(rows, b.console.OutTerminal && !*run.asJSON)
	if len(failed) > 0 {
		return table, fmt.Errorf("%s did not complete: %s",
			units.Plural(int64(len(failed)), "row"), strings.Join(failed, ", "))
	}
	return table, nil
}

// measureRow runs the trial at N and, if that succeeds, the trial at 10N.
func (b *growthBench) measureRow(ctx context.Context, d dimension) growthRow {
	ctx, cancel := context.WithTimeoutCause(ctx, b.run.timeout, errTimeout)
	defer cancel()
	r := growthRow{dimension: d, scale: b.scale}
	size := scaled(d.size, b.scale)
	if !b.noRatio {
		r.last = b.runTrial(ctx, d, size)
		if r.last.err != nil {
			return r
		}
		r.base = r.last
	}
	r.last = b.runTrial(ctx, d, growthFactor*size)
	return r
}

func scaled(n int, scale float64) int { return max(1, int(math.Round(float64(n)*scale))) }
