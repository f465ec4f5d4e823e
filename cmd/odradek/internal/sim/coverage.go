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

// logicPackages are those whose every statement a simulated run should reach.
var logicPackages = []string{"core/...", "broker/...", "replica/...", "controller/..."}

func simCoverageCommand(c *console.Console) *cobra.Command {
	r := &coverageRun{console: c}
	command := &cobra.Command{
		Use:   "coverage [PACKAGE...]",
		Short: "List the code that no simulated run reaches",
		Long: `Build this program with coverage, run a campaign on it, and list the statements that no run
has reached: workloads and faults that are missing. It needs Go, and a checkout of the sources to
be run in.

Packages are named as core/log, or as broker/... with all below; without any it is the broker's
logic. What a run cannot reach says why in a comment, //sim:unreached REASON, on the line that opens
the block or on the one before. Blocks that begin with assert.Unreachable are not counted.

First comes a line for each package, then one for each gap. With --json a line has either package,
statements, reached and explained, or file, from, to, statements, code and reason, or the file, line
and reason of a comment that explains nothing (stale).`,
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
	flags.StringVar(&r.seeds, "seeds", "1-200", "the first and the last seed of the campaign")
	flags.IntVar(&r.jobs, "jobs", 0, "how many runs at a time (default: one for each core)")
	r.asJSON = console.JSONFlag(command)
	return command
}

// coverageRun is one call of sim coverage.
type coverageRun struct {
	console  *console.Console
	seeds    string
	jobs     int
	packages []string
	asJSON   *bool
	// root is the checkout's directory, module its name in imports.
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

// findCheckout finds the sources of this program around the working directory.
func (r *coverageRun) findCheckout(ctx context.Context) error {
	if _, err := exec.LookPath("go"); err != nil {
		return &clierr.Error{Message: "there is no Go here, and coverage is measured on a build of its own",
			Hint: "install Go, see https://go.dev/dl, and have `go` in the PATH", Cause: err}
	}
	out, err := r.goCommand(ctx, "list", "-m", "-f", "{{.Path}}\n{{.Dir}}").Output()
	module, root, _ := strings.Cut(strings.TrimSpace(string(out)), "\n")
	_, missing := os.Stat(filepath.Join(root, "cmd", "odradek"))
	if err != nil || module != ourModule || missing != nil {
		return &clierr.Error{Message: "this is no checkout of Odradek's sources, which coverage is about",
			Hint: "go to the directory that you have cloned, and run it there"}
	}
	r.module, r.root = module, root
	return nil
}

// ourModule is the name of this program's module, mainPackage where its main function is.
const (
	ourModule   = "odradek"
	mainPackage = "cmd/odradek"
)

// goCommand runs the go command in the checkout, once that is known.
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
	// A program whose main package is not covered writes no data when it ends.
	covered := strings.Join(append(patterns, r.module+"/"+mainPackage), ",")
	build := r.goCommand(ctx, "build", "-cover", "-coverpkg="+covered, "-o", binary, "./"+mainPackage)
	if out, err := build.CombinedOutput(); err != nil {
		return nil, &clierr.Error{Message: "go build fails: " + strings.TrimSpace(string(out)), Cause: err}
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
	if err != nil && !errors.As(err, &exit) { // a failed run has reached what it has reached
		return nil, clierr.Wrap("the campaign", err)
	}
	profile := filepath.Join(dir, "profile")
	merge := r.goCommand(ctx, "tool", "covdata", "textfmt", "-i="+data, "-o="+profile)
	if out, err := merge.CombinedOutput(); err != nil {
		return nil, &clierr.Error{Message: "go tool covdata: " + strings.TrimSpace(string(out)), Cause: err}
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
		return nil, clierr.Usagef("the simulator runs no package %s; write core/log or broker/...",
			strings.Join(r.packages, " or "))
	}
	return blocks, err
}
