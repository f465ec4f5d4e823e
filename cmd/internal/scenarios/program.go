package scenarios

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"slices"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/lab/protocols"
	"odradek/lab/scenario"
)

// Program describes the program that has the commands.
type Program struct {
	// Command is what a user types before "play", such as "odradek sim" or "go run .".
	Command string
	// Variants are those that the program adds to the built-in ones.
	Variants []protocols.Variant
}

// Run executes the command line of a user's program, which begins with the path of its executable,
// and returns the exit status.
func Run(ctx context.Context, line []string, c *cli.Console, own []protocols.Variant) int {
	c.FilterErr()
	name := filepath.Base(line[0])
	if err := scenario.CheckVariants(own); err != nil {
		fmt.Fprintf(c.Err, "%s: %v\n", name, err)
		return cli.ExitUsage
	}
	build, _ := debug.ReadBuildInfo()
	root := newRoot(c, Program{Command: commandOf(line[0], build), Variants: own})
	root.SetArgs(line[1:])
	command, err := root.ExecuteContextC(ctx)
	if usage, ok := errors.AsType[*cli.UsageError](err); ok {
		// ReportWith would take the first word of "go run ." for the program's name.
		text := fmt.Sprintf("%s\nRun `%s --help` for usage.", usage.Message, command.CommandPath())
		err = &cli.StatusError{Status: cli.ExitUsage, Err: errors.New(text)}
	}
	return cli.ReportWith(c.Err, name, err, cli.ExplainSystem)
}

func newRoot(c *cli.Console, program Program) *cobra.Command {
	root := &cobra.Command{
		Use: "lab",
		Long: "Run scenarios on Odradek's broker in the simulator, with variants of its protocol.\n\n" +
			"Variants:\n" + scenario.ListVariants(slices.Concat(protocols.All(), program.Variants)),
		Example: cli.Examples(
			program.Command+" sweep FILE --vary variant=kafka-4,NAME",
			program.Command+" play FILE --seed 7 --set variant=NAME",
		),
		Annotations:   map[string]string{cobra.CommandDisplayNameAnnotation: program.Command},
		SilenceErrors: true,
		SilenceUsage:  true,
	}
	cli.Group(root, PlayCommand(c, program), SweepCommand(c, program))
	root.SetIn(c.In)
	root.SetOut(c.Out)
	root.SetErr(c.Err)
	root.SetFlagErrorFunc(cli.FlagError)
	root.SetHelpFunc(cli.ShowFullHelp)
	root.CompletionOptions.DisableDefaultCmd = true
	return root
}

// goRunPath matches the executable of `go run`, which is in the build cache or, when it has just
// been linked, in a temporary directory.
var goRunPath = regexp.MustCompile(`/([0-9a-f]{64}-d|b\d+/exe)/[^/]+$`)

// commandOf returns the shell command that starts a program again. After `go run`, the executable
// is deleted or misses the next edit, so that command is `go run` too. build may be nil.
func commandOf(executable string, build *debug.BuildInfo) string {
	switch {
	case build == nil || !goRunPath.MatchString(executable):
		return cli.Quote(executable)
	case build.Path == "command-line-arguments": // go run main.go
		return "go run ."
	case build.Path == build.Main.Path && fileExists("go.mod"):
		return "go run ."
	}
	return cli.Quote("go", "run", build.Path) // valid in every directory of the module
}

func fileExists(name string) bool {
	_, err := os.Stat(name)
	return err == nil
}
