package bench

import (
	"context"
	"encoding/json"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/cmd/internal/serve"
	"odradek/dev/testkit/suite"
)

// TestMain lets the benchmarks run the test binary as their nodes and probes.
func TestMain(m *testing.M) {
	if len(os.Args) < 2 || !slices.Contains([]string{"serve", "bench"}, os.Args[1]) {
		os.Exit(m.Run())
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	c := cli.NewConsole()
	c.Args = os.Args[1:]
	if newRoot(c).ExecuteContext(ctx) != nil {
		os.Exit(1)
	}
}

func newRoot(c *cli.Console) *cobra.Command {
	root := &cobra.Command{SilenceUsage: true}
	root.AddCommand(Command(c), serve.Command(c, serve.NoServers))
	root.SetErr(c.Err)
	return root
}

// runWithNodes runs a benchmark that starts its own nodes, checks that it has cleaned up, and
// returns its rows.
func runWithNodes[Row any](t *testing.T, line string) (rows []Row, err error) {
	var out strings.Builder
	dir := t.TempDir()
	root := newRoot(&cli.Console{Out: &out, Err: t.Output()})
	root.SetArgs(append(strings.Fields("bench "+line), "--json", "--dir", dir))
	err = root.ExecuteContext(t.Context())
	for printed := range strings.Lines(out.String()) {
		var row Row
		suite.NoError(t, json.Unmarshal([]byte(printed), &row))
		rows = append(rows, row)
	}
	if left, _ := os.ReadDir(dir); len(left) > 0 {
		t.Errorf("%s left %v", line, left)
	}
	return rows, err
}
