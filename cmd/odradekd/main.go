package main

import (
	"context"
	"errors"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"odradek/cmd/internal/cli"
	"odradek/cmd/internal/serve"
	"odradek/node/version"
)

func main() {
	os.Exit(run(cli.SignalContext(), os.Args[1:], cli.NewConsole()))
}

// run executes a command line and returns the exit status.
func run(ctx context.Context, args []string, c *cli.Console) int {
	c.FilterErr()
	c.Args = args
	command := newCommand(c)
	if slices.Equal(args, []string{"help"}) {
		cli.ShowFullHelp(command, nil)
		return cli.ExitOK
	}
	command.SetArgs(append([]string{}, args...)) // cobra replaces nil with os.Args
	return cli.ReportWith(c.Err, command.Name(), command.ExecuteContext(ctx), cli.ExplainSystem)
}

// newCommand returns `odradek serve` as a program of its own.
func newCommand(c *cli.Console) *cobra.Command {
	command := serve.Command(c, serve.NoServers)
	command.Use = strings.Replace(command.Use, "serve", "odradekd", 1)
	command.Example = cli.Examples(
		"odradekd",
		"odradekd --listeners PLAINTEXT://0.0.0.0:9092 --log.dirs /var/lib/odradek",
		"odradekd --config server.properties --num.partitions 4",
		"odradekd --listeners PLAINTEXT://a:9092,CONTROLLER://a:9093   # others can join",
		"odradekd --join a:9092   # on another machine",
		"odradekd --settings      # every setting, its default and meaning",
	)
	command.Version = version.Current()
	command.Args = rejectArguments
	command.SilenceErrors = true
	command.SilenceUsage = true
	command.CompletionOptions.DisableDefaultCmd = true
	command.SetOut(c.Out)
	command.SetHelpFunc(cli.ShowHelp)
	settingError := command.FlagErrorFunc()
	command.SetFlagErrorFunc(func(command *cobra.Command, err error) error {
		if missing := explainMissing(command, err); missing != nil {
			return missing
		}
		return settingError(command, err)
	})
	return command
}

func rejectArguments(_ *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	advice := "commands such as topics belong to the program odradek"
	switch {
	case args[0] == "serve":
		advice = "omit it"
	case strings.ContainsAny(args[0], "./") && !strings.Contains(args[0], "="):
		advice = "name a file of settings with --config"
	}
	return cli.Usagef("unexpected argument %q: odradekd takes only flags; %s", args[0], advice)
}

// explainMissing names the program that has an unknown flag. It returns nil if none has it.
func explainMissing(command *cobra.Command, err error) error {
	unknown, ok := errors.AsType[*pflag.NotExistError](err)
	if !ok {
		return nil
	}
	if err := rejectArguments(command, command.Flags().Args()); err != nil {
		return err // the flag belongs to a command of odradek
	}
	server, _, _ := strings.Cut(unknown.GetSpecifiedName(), "-")
	if server != "console" && server != "registry" {
		return nil
	}
	return cli.Usagef("--%s: odradekd is only the broker; run `odradek serve` with the same flags",
		unknown.GetSpecifiedName())
}
