package bench

import (
	"context"
	"errors"
	"time"

	"github.com/spf13/cobra"

	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/console"
	"odradek/cmd/odradek/internal/gctune"
)

// Command returns `odradek bench`.
func Command(c *console.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "bench",
		Short: "Measure what a broker does in a second",
		Long: `Measure what a broker does in a second, and how long each request takes. It works
against any Kafka-compatible broker, so that two can be compared: run them by turns, with nothing
else on the machine, and believe the ratio.`,
		Example: cmdline.Examples(
			"odradek bench records",
			"odradek bench commits --connections 64",
			"odradek bench transactions --producers 64",
			"odradek bench compaction --bytes 1GiB --keys 1000000",
			"odradek bench committed --records 10",
			"odradek bench quota --limit 10MB/s",
		),
	}
	return cmdline.Group(command, benchRecordsCommand(c), benchCommitsCommand(c),
		benchTransactionsCommand(c), benchCommittedCommand(c), benchCompactionCommand(c),
		benchQuotaCommand(c))
}

// benchGCPercent has a bench collect its garbage seldom. Its heap is small, so it would do that
// many times a second, and the pauses would count as the broker's.
const benchGCPercent = 800

// runBench is how a bench runs: its flags are checked, it measures, and its table is printed.
func runBench(c *console.Console, check func() error, measure func(context.Context) (*console.Table, error),
	asJSON *bool) func(*cobra.Command, []string) error {
	return func(command *cobra.Command, _ []string) error {
		if err := check(); err != nil {
			return err
		}
		gctune.SetGCPercent(benchGCPercent)
		rows, err := measure(command.Context())
		if err != nil {
			return err
		}
		return c.Print(rows, *asJSON)
	}
}

// awaitWorkers waits for the results of n workers, updating the progress line meanwhile.
func awaitWorkers(results <-chan error, n int, bar *console.Progress, status func() string) error {
	ticker := time.NewTicker(console.ProgressInterval)
	defer ticker.Stop()
	var errs []error
	for len(errs) < n {
		select {
		case err := <-results:
			errs = append(errs, err)
		case <-ticker.C:
			bar.Show(status)
		}
	}
	return errors.Join(errs...)
}
