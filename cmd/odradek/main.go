package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"
	"time"

	"odradek/cmd/odradek/internal/cli/clierr"
	"odradek/cmd/odradek/internal/cli/connection"
	"odradek/cmd/odradek/internal/cli/console"
	"odradek/cmd/odradek/internal/cli/kafkatool"
	"odradek/cmd/odradek/internal/cli/spellings"
	"odradek/cmd/odradek/internal/serve"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	// The first signal requests a clean shutdown. A second one kills the process, unless it follows
	// at once: timeout(1) signals both its child and the process group.
	context.AfterFunc(ctx, func() { time.AfterFunc(200*time.Millisecond, stop) })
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
