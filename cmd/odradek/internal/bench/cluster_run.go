package bench

import (
	"cmp"
	"context"
	"errors"
	"math"
	"os"
	"os/exec"
	"os/signal"
	"runtime"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/cmd/internal/gctune"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/jepsen/measure"
)

// clusterCommands returns the subcommands of `odradek bench` that start a cluster.
func clusterCommands(c *cli.Console) []*cobra.Command {
	return []*cobra.Command{idleCommand(c), partitionsCommand(c), bulkCommand(c), distanceCommand(c),
		replayCommand(c), latencyCommand(c), mixedCommand(c), trafficCommand(c), tieredCommand(c)}
}

// clusterBenchmark is the command-specific part of a cluster benchmark. cluster_idle.go has a
// simple one, and cluster_comparison.go serves those that have --against.
type clusterBenchmark interface {
	// check validates the flags.
	check() error
	// measure runs the benchmark. After an error, the table may have the rows measured so far.
	measure(context.Context, *clusterRun) (*cli.Table, error)
}

// clusterRun holds the common flags, and owns the clusters of one invocation.
type clusterRun struct {
	console    *cli.Console
	binary     string
	parentDir  string
	profileDir string
	overrides  []string
	timeout    time.Duration
	asJSON     *bool

	// arguments are the overrides as arguments for odradek serve.
	arguments []string
	// nodes is the size of each cluster.
	nodes int
	// withTLS gives the nodes of new clusters a TLS listener too.
	withTLS  bool
	dir      string
	progress measure.Progress
	// clusters are those that are running. started also counts those that have been removed.
	clusters []*localCluster
	started  int
}

// newClusterCommand adds the common flags to command, and makes it run b.
func newClusterCommand(c *cli.Console, command *cobra.Command, b clusterBenchmark) *cobra.Command {
	r := &clusterRun{console: c, nodes: nodeCount, asJSON: cli.JSONFlag(command)}
	flags := command.Flags()
	flags.StringVar(&r.binary, "binary", "", "run this `PROGRAM` as each node (default: this one)")
	flags.StringVar(&r.parentDir, "dir", "",
		"store the nodes' data, several GiB, under `DIR` during the run "+
			"(default: the temporary directory, which may be in memory)")
	flags.StringVar(&r.profileDir, "profile", "",
		"save CPU and heap profiles of each node and phase, and the nodes' logs, in `DIR`")
	flags.StringArrayVar(&r.overrides, "set", nil,
		"apply the broker setting `NAME=VALUE`; may be repeated")
	flags.DurationVar(&r.timeout, "timeout", 5*time.Minute,
		"fail if one step, such as a restart, takes longer than this `TIME`")
	command.Args = cli.Args(0, 0, "nothing")
	command.RunE = func(command *cobra.Command, _ []string) error {
		if err := cmp.Or(b.check(), r.prepare()); err != nil {
			return err
		}
		return r.execute(command.Context(), b)
	}
	return command
}

// prepare validates the common flags and applies their defaults.
func (r *clusterRun) prepare() (err error) {
	if runtime.GOOS != "linux" {
		return errors.New("cluster benchmarks require Linux")
	}
	if r.timeout <= 0 {
		return cli.Usagef("--timeout must be positive")
	}
	if r.arguments, err = cli.ServeArguments(r.overrides); err != nil {
		return err
	}
	if slices.Contains(r.arguments, "--log.dirs") || slices.Contains(r.arguments, "--log.dir") {
		return cli.Usagef("--set cannot change the log directories; use --dir")
	}
	if r.binary == "" {
		r.binary, err = os.Executable()
		return err
	}
	return checkProgram("--binary", r.binary)
}

// checkProgram fails if a flag is set to a program that cannot be run.
func checkProgram(flag, program string) error {
	if _, err := exec.LookPath(program); program != "" && err != nil {
		return cli.Usagef("%s: cannot run %s: %s", flag, program, clierr.RootCause(err))
	}
	return nil
}

// execute measures, prints the results and cleans up.
func (r *clusterRun) execute(ctx context.Context, b clusterBenchmark) (err error) {
	// Also clean up on SIGHUP (the terminal closed), unless it is ignored, as under nohup.
	if !signal.Ignored(syscall.SIGHUP) {
		var stop context.CancelFunc
		ctx, stop = signal.NotifyContext(ctx, syscall.SIGHUP)
		defer stop()
	}
	// A closed output pipe must fail the write instead of ending the process before the cleanup.
	brokenPipes := make(chan os.Signal, 1)
	signal.Notify(brokenPipes, syscall.SIGPIPE)
	defer signal.Stop(brokenPipes)
	if r.dir, err = os.MkdirTemp(r.parentDir, "odradek-bench-"); err != nil {
		return cli.FileError(err)
	}
	defer func() { err = cmp.Or(err, r.cleanUp()) }()
	gctune.SetGCPercent(gctune.BenchGCPercent)
	r.progress = measure.NewProgress(r.console.Err)
	rows, err := b.measure(ctx, r)
	for _, c := range r.clusters {
		err = cmp.Or(c.exitError(), err) // prefer a node's crash, which probably caused any other error
	}
	if ctx.Err() != nil {
		err = cli.ErrInterrupted
	}
	if rows != nil && len(rows.Rows) > 0 {
		err = cmp.Or(err, r.console.Print(rows, *r.asJSON))
	}
	return err
}

func (r *clusterRun) cleanUp() (err error) {
	r.progress("stopping the nodes and deleting their data")
	for _, c := range r.clusters {
		err = errors.Join(err, c.close())
	}
	return errors.Join(err, os.RemoveAll(r.dir))
}

// inParallel calls f for 0 to n-1 concurrently, and returns one of the errors.
func inParallel(n int, f func(i int) error) error {
	errs := make([]error, n)
	var group sync.WaitGroup
	for i := range n {
		group.Go(func() { errs[i] = f(i) })
	}
	group.Wait()
	return cmp.Or(errs...)
}

// rounded returns a table cell with x rounded to the given decimals. The cell is empty if x is NaN
// or infinite.
func rounded(x float64, decimals int) any {
	if math.IsNaN(x) || math.IsInf(x, 0) {
		return nil
	}
	return math.Round(x*math.Pow10(decimals)) / math.Pow10(decimals)
}
