package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/console"
	"odradek/cmd/odradek/internal/kafkatool"
	"odradek/cmd/odradek/internal/serve"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	// The first signal requests a clean shutdown. A second one kills the process.
	context.AfterFunc(ctx, stop)
	os.Exit(runProgram(ctx, os.Args, console.New()))
}

// runProgram runs a command line that begins with the program's name, and returns the
// exit status.
func runProgram(ctx context.Context, line []string, c *console.Console) int {
	if tool, ok := kafkatool.Name(line[0]); ok {
		return kafkatool.Run(ctx, tool, line[1:], c, run)
	}
	if line[0] == serve.ContainerStart {
		return run(ctx, append([]string{"serve", "--container"}, line[1:]...), c)
	}
	return run(ctx, line[1:], c)
}

// run executes one command line and returns the exit status.
func run(ctx context.Context, args []string, c *console.Console) int {
	screen := c.Err
	c.Err = console.EscapeWriter(screen)
	defer func() { c.Err = screen }()
	if len(args) > 0 && args[0] == "help" {
		args = append(args[1:len(args):len(args)], "--help")
	}
	c.Args = args
	root := newRoot(c)
	root.SetArgs(args)
	root.SetContext(ctx)
	command, err := root.ExecuteC()
	return clierr.Report(c.Err, command.CommandPath(), err)
}
