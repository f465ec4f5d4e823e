package bench

import (
	"context"
	"errors"
	"time"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/cmd/internal/gctune"
)

// Command returns `odradek bench`.
func Command(c *cli.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "bench",
		Short: "Measure a broker's throughput and latency",
		Long: `Measure the throughput and latency of any Kafka-compatible broker. To compare two brokers,
alternate their runs on an otherwise idle machine, and rely on the ratio of the results.

idle, partitions, bulk, distance, replay, latency, mixed, traffic, tiered and growth start their own
nodes. The other commands connect to a running broker.`,
		Example: cli.Examples(
			"odradek bench records",
			"odradek bench commits --connections 64",
			"odradek bench transactions --producers 64",
			"odradek bench compaction --bytes 1GiB --keys 1000000",
			"odradek bench committed --records 10",
			"odradek bench quota --limit 10MB/s",
			"odradek bench queue --workers 1,64",
			"odradek bench idle --partitions 4000",
			"odradek bench growth groups topics",
		),
	}
	return cli.Group(command, append(clusterCommands(c),
		recordsCommand(c), commitsCommand(c),
		transactionsCommand(c), committedCommand(c), compactionCommand(c),
		quotaCommand(c), queueCommand(c), growthCommand(c))...)
}

// runBench returns a RunE function that validates the flags, measures and prints the result.
func runBench(c *cli.Console, check func() error,
	measure func(context.Context) (*cli.Table, error),
	asJSON *bool) func(*cobra.Command, []string) error {
	return func(command *cobra.Command, _ []string) error {
		if err := check(); err != nil {
			return err
		}
		gctune.SetGCPercent(gctune.BenchGCPercent)
		rows, err := measure(command.Context())
		if err != nil {
			return err
		}
		return c.Print(rows, *asJSON)
	}
}

// awaitWorkers waits for the results of n workers, updating the progress line meanwhile.
func awaitWorkers(results <-chan error, n int, bar *cli.Progress, status func() string) error {
	ticker := time.NewTicker(cli.ProgressInterval)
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
