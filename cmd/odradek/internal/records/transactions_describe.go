package records

import (
	"context"
	"errors"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/client/admin"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/connection"
	"odradek/core/base/units"
)

func transactionsDescribeCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "describe ID... [flags]",
		Short: "Show a transaction's state, producer, timeout and partitions",
		Long: `Show the state, producer, timeout, start time and partitions of a transaction, as reported
by its coordinator. While a transaction is completing, only the partitions that still need a
transaction marker are listed.

Piped output is tab-separated: transactional ID, state, producer ID, epoch, timeout in ms, start
time, partitions, coordinator.`,
		Example: cli.Examples(
			"odradek transactions describe payments-1",
			"odradek transactions describe payments-1 payments-2 --json",
		),
		Args: cli.Args(1, -1, "the transactional IDs to describe"),
	}
	asJSON := cli.JSONFlag(command)
	command.RunE = func(command *cobra.Command, ids []string) error {
		return k.WithAdmin(command, func(ctx context.Context, adm *kadm.Client) error {
			rows := &cli.Table{Columns: []string{"transactional id", "state", "producer id", "epoch",
				"timeout ms", "started", "partitions", "coordinator"}}
			var failed error
			for _, id := range ids {
				t, err := describeTransaction(ctx, adm, id)
				if err != nil {
					failed = errors.Join(failed, err)
					continue
				}
				var started any
				if t.StartTimestamp >= 0 {
					started = units.Timestamp(t.StartTimestamp)
				}
				rows.Add(t.TxnID, t.State, t.ProducerID, t.ProducerEpoch, t.TimeoutMillis, started,
					admin.AssignmentOf(t.Topics), t.Coordinator)
			}
			if len(rows.Rows) == 0 {
				return failed
			}
			return errors.Join(k.Console.Print(rows, *asJSON), failed)
		})
	}
	return command
}
