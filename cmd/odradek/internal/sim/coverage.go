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

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/console"
	"odradek/sim/coverage"
)

// logicPackages are the packages that the simulator should cover completely.
var logicPackages = []string{"core/...", "broker/...", "replica/...", "controller/..."}

func coverageCommand(c *console.Console) *cobra.Command {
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
and an obsolete annotation has file, line, reason and stale.`,
		Example: cmdline.Examples(
			"odradek sim coverage                               # the broker's logic, 200 seeds",
			"odradek sim coverage core/log --seeds 1-1000       # one package, more seeds",
			"odradek sim coverage --json | jq -r 'select(.code) | .file' | uniq -c",
		),
		RunE: func(command *cobra.Command, packages []string) error {
			if _, _, err := parseRange("seeds", r.seeds); err != nil {
				return err
			}
			if r.packages = packages; len(packages) == 0 {
				r.packages = logicPackages
			}
			return r.run(command.Context())
		},
	}
	flags := command.Flags()
	flags.StringVar(&r.seeds, "seeds", "1-200", "inclusive range of seeds to run")
	flags.IntVar(&r.jobs, "jobs", 0, "number of parallel runs (default: one per core)")
	r.asJSON = console.JSONFlag(command)
	return command
}

// coverageRun holds the flags and state of `sim coverage`.
type coverageRun struct {
	console  *console.Console
	seeds    string
	jobs     int
	packages []string
	asJSON   *bool
	// root is the checkout directory; module is its module path.
	root, module string
}

func (r *coverageRun) run(ctx context.Context) (err error) {
	if err := r.findCheckout(ctx); err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "odradek-coverage-")
	if err != nil {
		return clierr.File(err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	blocks, err := r.measure(ctx, dir)
	if err != nil {
		return err
	}
	report, err := coverage.New(blocks, func(file string) (string, error) {
		text, err := os.ReadFile(filepath.Join(r.root, filepath.FromSlash(file)))
		return string(text), err
	})
	if err != nil {
		return clierr.File(err)
	}
	if *r.asJSON {
		return printCoverageJSON(r.console, report)
	}
	return printCoverage(r.console, report)
}

// findCheckout locates the Odradek module that contains the working directory.
func (r *coverageRun) findCheckout(ctx context.Context) error {
	if _, err := exec.LookPath("go"); err != nil {
		return &clierr.Error{Message: "go command not found; coverage requires an instrumented build",
			Hint: "install Go from https://go.dev/dl and add it to PATH", Cause: err}
	}
	out, err := r.goCommand(ctx, "list", "-m", "-f", "{{.Path}}\n{{.Dir}}").Output()
	module, root, _ := strings.Cut(strings.TrimSpace(string(out)), "\n")
	_, missing := os.Stat(filepath.Join(root, "cmd", "odradek"))
	if err != nil || module != modulePath || missing != nil {
		return &clierr.Error{Message: "the working directory is not in an Odradek source checkout",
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

// goCommand returns a go command that runs in the checkout, or in the working directory until the
// checkout has been found.
func (r *coverageRun) goCommand(ctx context.Context, arguments ...string) *exec.Cmd {
	command := exec.CommandContext(ctx, "go", arguments...)
	command.Dir = r.root
	return command
}

// measure runs the campaign on a build with coverage.
func (r *coverageRun) measure(ctx context.Context, dir string) ([]coverage.Block, error) {
	binary, data := filepath.Join(dir, "odradek"), filepath.Join(dir, "data")
	if err := os.Mkdir(data, 0o755); err != nil {
		return nil, clierr.File(err)
	}
	patterns := make([]string, len(r.packages))
	for i, name := range r.packages {
		patterns[i] = r.module + "/" + strings.Trim(strings.TrimPrefix(name, "./"), "/")
	}
	fmt.Fprintln(r.console.Err, "Building with coverage")
	// Coverage data is written at exit only if the main package is instrumented.
	covered := strings.Join(append(patterns, r.module+"/"+mainPackage), ",")
	build := r.goCommand(ctx, "build", "-cover", "-coverpkg="+covered, "-o", binary, "./"+mainPackage)
	if out, err := build.CombinedOutput(); err != nil {
		return nil, &clierr.Error{Message: "go build failed: " + strings.TrimSpace(string(out)),
			Cause: err}
	}
	campaign := exec.CommandContext(ctx, binary, "sim", "run", "--seeds", r.seeds, "--jobs",
		strconv.Itoa(r.jobs))
	campaign.Env = append(os.Environ(), "GOCOVERDIR="+data)
	campaign.Stdout, campaign.Stderr = r.console.Err, r.console.Err
	err := campaign.Run()
	if ctx.Err() != nil {
		return nil, clierr.ErrInterrupted
	}
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) { // failed runs still produce coverage
		return nil, clierr.Wrap("run the campaign", err)
	}
	profile := filepath.Join(dir, "profile")
	merge := r.goCommand(ctx, "tool", "covdata", "textfmt", "-i="+data, "-o="+profile)
	if out, err := merge.CombinedOutput(); err != nil {
		return nil, &clierr.Error{Message: "go tool covdata: " + strings.TrimSpace(string(out)),
			Cause: err}
	}
	file, err := os.Open(profile)
	if err != nil {
		return nil, clierr.File(err)
	}
	defer file.Close()
	blocks, err := coverage.ReadProfile(file, r.module)
	if !slices.Contains(patterns, r.module+"/"+mainPackage) {
		blocks = slices.DeleteFunc(blocks, func(b coverage.Block) bool {
			return strings.HasPrefix(b.File, mainPackage+"/")
		})
	}
	if err == nil && len(blocks) == 0 {
		return nil, clierr.Usagef("no simulated package matches %s; use a pattern such as core/log or "+
			"broker/...",
			strings.Join(r.packages, " or "))
	}
	return blocks, err
}
