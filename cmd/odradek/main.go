package main

import (
	"context"
	"os"

	"odradek/cmd/internal/cli"
	"odradek/cmd/internal/serve"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/spellings"
)

func main() {
	os.Exit(runProgram(cli.SignalContext(), os.Args, cli.NewConsole()))
}

// runProgram runs a command line that begins with the program's name, and returns the
// exit status.
func runProgram(ctx context.Context, line []string, c *cli.Console) int {
	if tool, ok := spellings.KafkaToolName(line[0]); ok {
		return spellings.RunKafkaTool(ctx, tool, line[1:], c, run)
	}
	if line[0] == serve.ContainerStart {
		return run(ctx, append([]string{"serve", "--container"}, line[1:]...), c)
	}
	return run(ctx, line[1:], c)
}

// run executes one command line and returns the exit status.
func run(ctx context.Context, args []string, c *cli.Console) int {
	screen := c.Err
	c.FilterErr()
	defer func() { c.Err = screen }()
	c.Args = args
	root := newRoot(c)
	command, line, err := spellings.Resolve(root, args)
	c.CompleteHints = spellings.KeepConnection(command, args)
	if err == nil {
		root.SetArgs(append([]string{}, line...)) // cobra replaces nil with os.Args
		err = connection.WatchQuorum(ctx, c, command, root.ExecuteContext)
	}
	return clierr.Report(c.Err, command.CommandPath(), err)
}
