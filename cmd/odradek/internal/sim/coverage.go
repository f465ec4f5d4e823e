package sim

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/sim/campaign"
	"odradek/sim/coverage"
	"odradek/sim/explore"
	"odradek/sim/seedrun"
)

// logicPackages are the packages that the simulator should cover completely.
var logicPackages = []string{"core/...", "broker/...", "replica/...", "controller/..."}

func coverageCommand(c *cli.Console) *cobra.Command {
	r := &coverageRun{console: c}
	command := &cobra.Command{
		Use:   "coverage [PACKAGE...]",
		Short: "List the code that no simulated run reaches",
		Long: `Build odradek with coverage instrumentation, run a campaign and list the uncovered
statements, which indicate missing workloads or faults. Requires Go and a source checkout.

Specify packages as core/log, or as broker/... to include subpackages. The default is the broker
logic. Mark code that the simulator cannot reach with //sim:unreached REASON, on or just above the
line that opens the block. Blocks that begin with assert.Unreachable are not counted.

The output has one line per package, then one per gap. With --json, a package has the fields
package, statements, reached and explained; a gap has file, from, to, statements, code and reason;
and an obsolete annotation has file, line, reason and stale.

--shares instead reports the share of runs that reach each probe and each error or retry branch. It
runs every workload on 1 and 3 brokers, and lists the branches that no workload reaches in 2% of its
runs, with their reasons from sim/coverage/rare-paths.txt. A workload skips a broker count that does
not suit it, unless both --workload and --nodes are given. Failed runs count too: they cause a
warning, but do not change the exit status. With --json, every branch has the fields file, line,
function, kind, code, status, runs_reached, runs, workload, nodes and reason. The status is reached,
unreachable, not yet, unexplained or not measured.

--load adds up the files of --save, so a measurement can be split over seed ranges, packages and
machines. Saved runs still count after the code has changed, so start a new file to measure a
change.`,
		Example: cli.Examples(
			"odradek sim coverage                               # the broker's logic, 200 seeds",
			"odradek sim coverage core/log --seeds 1-1000       # one package, more seeds",
			"odradek sim coverage --shares --save shares.jsonl  # rare error and retry branches",
			"odradek sim coverage --json | jq -r 'select(.code) | .file' | uniq -c",
		),
		RunE: func(command *cobra.Command, packages []string) error {
			if err := r.check(command.Flags().Changed("seeds")); err != nil {
				return err
			}
			if r.packages = packages; len(packages) == 0 {
				r.packages = logicPackages
			}
			err := r.run(command.Context())
			if err != nil && command.Context().Err() != nil {
				return cli.ErrInterrupted // rather than the error of a killed child process
			}
			return err
		},
	}
	flags := command.Flags()
	flags.StringVar(&r.seeds, "seeds", "1-200", "inclusive range of seeds to run")
	flags.IntVar(&r.jobs, "jobs", 0, "number of parallel runs (default: one per core)")
	flags.StringSliceVar(&r.workloads, "workload", nil,
		"run these workload `NAMES` (default: mixed, or all with --shares)")
	flags.IntSliceVar(&r.nodes, "nodes", nil,
		"simulate these broker `COUNTS` (default: depends on the seed, or 1,3 with --shares)")
	flags.BoolVar(&r.shares, "shares", false, "report the share of runs that reach each error branch")
	flags.StringVar(&r.save, "save", "", "append the measurements of --shares to this `FILE`")
	flags.StringSliceVar(&r.load, "load", nil,
		"report --shares from these `FILES` of --save instead of running; "+
			"runs of older code still count")
	r.asJSON = cli.JSONFlag(command)
	return command
}

// check validates the flags.
func (r *coverageRun) check(seedsSet bool) (err error) {
	var recipes []explore.Recipe
	for _, name := range r.workloads {
		recipes = append(recipes, explore.Recipe{Workload: name, Nodes: 1})
	}
	for _, count := range r.nodes {
		recipes = append(recipes, explore.Recipe{Workload: campaign.Mixed, Nodes: count})
	}
	for _, recipe := range recipes {
		if err := recipe.Validate(); err != nil {
			return cli.Usagef("--%v", err)
		}
	}
	switch {
	case !r.shares && (r.save != "" || len(r.load) > 0):
		return cli.Usagef("--save and --load require --shares")
	case len(r.load) > 0 && (r.save != "" || seedsSet || len(r.workloads)+len(r.nodes) > 0):
		return cli.Usagef("--load runs nothing, so it excludes --save, --seeds, --workload and " +
			"--nodes")
	}
	r.first, r.last, err = cli.ParseRange("seeds", r.seeds)
	return err
}

// coverageRun holds the flags and state of `sim coverage`.
type coverageRun struct {
	console   *cli.Console
	seeds     string
	jobs      int
	packages  []string
	asJSON    *bool
	workloads []string
	nodes     []int
	shares    bool
	save      string
	load      []string
	// first and last are the inclusive range of seeds.
	first, last uint64
	// root is the checkout directory; module is its module path.
	root, module string
}

func (r *coverageRun) run(ctx context.Context) error {
	if err := r.findCheckout(ctx); err != nil {
		return err
	}
	if r.shares {
		return r.reportShares(ctx)
	}
	blocks, err := inScratchDir(ctx, r.measure)
	if err != nil {
		return err
	}
	report, err := coverage.New(blocks, func(file string) (string, error) {
		text, err := os.ReadFile(filepath.Join(r.root, filepath.FromSlash(file)))
		return string(text), err
	})
	if err != nil {
		return cli.FileError(err)
	}
	if *r.asJSON {
		return printCoverageJSON(r.console, report)
	}
	return printCoverage(r.console, report)
}

// inScratchDir calls measure with a directory, which it then removes. The caller must print only
// afterwards, because a closed pipe ends the process without running deferred calls.
func inScratchDir[T any](ctx context.Context,
	measure func(ctx context.Context, dir string) (T, error)) (result T, err error) {
	dir, err := os.MkdirTemp("", "odradek-coverage-")
	if err != nil {
		return result, cli.FileError(err)
	}
	result, err = measure(ctx, dir)
	return result, errors.Join(err, os.RemoveAll(dir))
}

// findCheckout locates the Odradek module that contains the working directory.
func (r *coverageRun) findCheckout(ctx context.Context) error {
	if _, err := exec.LookPath("go"); err != nil {
		return &cli.Error{Message: "go command not found; coverage requires an instrumented build",
			Hint: "install Go from https://go.dev/dl and add it to PATH", Cause: err}
	}
	out, err := seedrun.GoTool{}.Run(ctx, "list", "-m", "-f", "{{.Path}}\n{{.Dir}}")
	module, root, _ := strings.Cut(strings.TrimSpace(string(out)), "\n")
	_, missing := os.Stat(filepath.Join(root, "cmd", "odradek"))
	if err != nil || module != modulePath || missing != nil {
		return &cli.Error{Message: "the working directory is not in an Odradek source checkout",
			Hint: "run the command in a clone of the repository"}
	}
	r.module, r.root = module, root
	return nil
}

// The module path and main package of this program.
const (
	modulePath  = "odradek"
	mainPackage = "cmd/odradek"
)

// measure runs the campaign on a build with coverage.
func (r *coverageRun) measure(ctx context.Context, dir string) ([]coverage.Block, error) {
	binary, data := filepath.Join(dir, "odradek"), filepath.Join(dir, "data")
	if err := os.Mkdir(data, 0o755); err != nil {
		return nil, cli.FileError(err)
	}
	patterns := make([]string, len(r.packages))
	for i, name := range r.packages {
		patterns[i] = r.module + "/" + strings.Trim(strings.TrimPrefix(name, "./"), "/")
	}
	fmt.Fprintln(r.console.Err, "Building with coverage")
	// Coverage data is written at exit only if the main package is instrumented.
	covered := strings.Join(append(patterns, r.module+"/"+mainPackage), ",")
	tool := seedrun.GoTool{Root: r.root, Scratch: dir}
	_, err := tool.Run(ctx, "build", "-cover", "-coverpkg="+covered, "-o", binary, "./"+mainPackage)
	if err != nil {
		return nil, &cli.Error{Message: err.Error(), Cause: err}
	}
	for _, c := range r.campaigns([]string{campaign.Mixed}, []int{0}) {
		if err := r.runCampaign(ctx, binary, data, c); err != nil {
			return nil, err
		}
	}
	profile := filepath.Join(dir, "profile")
	if _, err := tool.Run(ctx, "tool", "covdata", "textfmt", "-i="+data, "-o="+profile); err != nil {
		return nil, clierr.Wrap("merge the coverage data", err)
	}
	file, err := os.Open(profile)
	if err != nil {
		return nil, cli.FileError(err)
	}
	defer file.Close()
	blocks, err := coverage.ReadProfile(file, r.module)
	if !slices.Contains(patterns, r.module+"/"+mainPackage) {
		blocks = slices.DeleteFunc(blocks, func(b coverage.Block) bool {
			return strings.HasPrefix(b.File, mainPackage+"/")
		})
	}
	if err == nil && len(blocks) == 0 {
		return nil, noPackages(r.packages...)
	}
	return blocks, err
}

func noPackages(patterns ...string) error {
	return cli.Usagef("no simulated package matches %s; use a pattern such as core/log or "+
		"broker/...", strings.Join(patterns, " or "))
}

// campaigns combines the selected workloads and broker counts. The arguments are their defaults.
// It omits repetitions, and unsuitable combinations unless the flags name both parts.
func (r *coverageRun) campaigns(workloads []string, nodes []int) (list []reachCampaign) {
	if len(r.workloads) > 0 {
		workloads = r.workloads
	}
	if len(r.nodes) > 0 {
		nodes = r.nodes
	}
	for _, workload := range workloads {
		for _, count := range nodes {
			if !suits(workload, count) && (len(r.workloads) == 0 || len(r.nodes) == 0) {
				continue
			}
			c := reachCampaign{Workload: workload, Nodes: count}
			if workload == campaign.LostWrites && count > 0 {
				c.Nodes = max(3, count) // one node would not reach the repair from a peer
			}
			if !slices.Contains(list, c) {
				list = append(list, c)
			}
		}
	}
	return list
}

// suits reports whether a workload is meant for a number of brokers. Zero lets the seed choose.
func suits(workload string, nodes int) bool {
	return nodes == 0 || slices.ContainsFunc(explore.DefaultTargets(), func(t explore.Target) bool {
		return t.Workload == workload && (t.Nodes == 1) == (nodes == 1)
	})
}

// runCampaign runs a campaign on a build with coverage, which writes its counters to data.
func (r *coverageRun) runCampaign(ctx context.Context, binary, data string,
	c reachCampaign) error {
	command := exec.CommandContext(ctx, binary, "sim", "run", "--seeds", r.seeds, "--jobs",
		strconv.Itoa(r.jobs), "--workload", c.Workload, "--nodes", strconv.Itoa(c.Nodes))
	command.Env = append(os.Environ(), "GOCOVERDIR="+data)
	command.Stdout, command.Stderr = r.console.Err, r.console.Err
	err := command.Run()
	if ctx.Err() != nil {
		return cli.ErrInterrupted
	}
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) { // failed runs still produce coverage
		return clierr.Wrap("run the campaign", err)
	}
	return nil
}
