package transactions

import (
	"context"
	"errors"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/console"
	"odradek/internal/admin"
	"odradek/internal/units"
)

func transactionsDescribeCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "describe ID... [flags]",
		Short: "Show a transaction's state, producer, time-out and partitions",
		Long: `Show what the coordinator of a transactional id knows: the state of its transaction, the
producer, after how many milliseconds an open transaction is aborted, when it began, and the
partitions that it wrote to. Of one that is being ended, it is the partitions that were not told
yet.

In a pipe: tab-separated transactional id, state, producer id, epoch, timeout ms, started,
partitions, coordinator.`,
		Example: cmdline.Examples(
			"odradek transactions describe payments-1",
			"odradek transactions describe payments-1 payments-2 --json",
		),
		Args: cmdline.Args(1, -1, "the transactional ids to describe"),
	}
	asJSON := console.JSONFlag(command)
	command.RunE = func(command *cobra.Command, ids []string) error {
		return k.WithAdmin(command, func(ctx context.Context, adm *kadm.Client) error {
			rows := &console.Table{Columns: []string{"transactional id", "state", "producer id", "epoch",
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
