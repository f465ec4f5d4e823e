package records

import (
	"context"
	"errors"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/client/admin"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/selection"
	"odradek/core/base/units"
)

func hangingCommand(k *connection.Connector) *cobra.Command {
	var olderThan time.Duration
	var topics []string
	command := &cobra.Command{
		Use:   "hanging [flags]",
		Short: "Find open transactions that no coordinator will complete",
		Long: `Find hanging transactions: those that are open in a partition but not tracked by any
coordinator. They hold back the last stable offset and block read_committed consumers indefinitely.
Abort them with "odradek transactions abort".

Piped output is tab-separated: topic, partition, start offset, producer ID, epoch, coordinator
epoch, time of the last write.`,
		Example: cli.Examples(
			"odradek transactions hanging",
			"odradek transactions hanging --topic orders --topic refunds:0,2-4",
			"odradek transactions hanging --older-than 1h --json",
		),
		Args: cli.Args(0, 0, "nothing"),
	}
	asJSON := cli.JSONFlag(command)
	flags := command.Flags()
	flags.DurationVar(&olderThan, "older-than", admin.TransactionTimeoutMax,
		"minimum `TIME` since the last write, normally\ntransaction.max.timeout.ms; 0s shows all")
	flags.StringArrayVarP(&topics, "topic", "t", nil,
		"search only a `TOPIC` or some partitions, as in orders:0,2-4;\nmay be repeated")
	command.RunE = func(command *cobra.Command, _ []string) error {
		if olderThan < 0 {
			return cli.Usagef("--older-than must not be negative, got %v", olderThan)
		}
		selections, err := selection.ParseTopicFlags(topics)
		if err != nil {
			return err
		}
		return k.WithAdmin(command, func(ctx context.Context, adm *kadm.Client) error {
			rows := &cli.Table{
				Columns: []string{"topic", "partition", "start offset", "producer id", "epoch",
					"coordinator epoch", "last written"},
				Empty: "no hanging transactions",
			}
			partitions, err := selection.Expand(ctx, adm, selections)
			if err != nil {
				return err
			}
			oldEnough := admin.IdleLongerThan(olderThan, k.Console.Now())
			found, err := admin.FindHangingTransactions(ctx, adm, partitions, oldEnough)
			for _, t := range found {
				rows.Add(t.Topic, t.Partition, t.CurrentTxnStartOffset, t.ProducerID, t.ProducerEpoch,
					cli.NonNegative(int64(t.CoordinatorEpoch)), units.Timestamp(t.LastTimestamp))
			}
			if err != nil && len(found) == 0 {
				return err // an empty table would wrongly suggest that there are none
			}
			return errors.Join(k.Console.Print(rows, *asJSON), err)
		})
	}
	return command
}
