package transactions

import (
	"context"
	"errors"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/console"
	"odradek/cmd/odradek/internal/selection"
	"odradek/internal/admin"
	"odradek/internal/units"
)

// transactionTimeoutMax is Kafka's default of transaction.max.timeout.ms: a coordinator has aborted
// by then whatever it knows of.
const transactionTimeoutMax = 15 * time.Minute

func transactionsHangingCommand(k *connection.Connector) *cobra.Command {
	var olderThan time.Duration
	var topics []string
	command := &cobra.Command{
		Use:   "hanging [flags]",
		Short: "Find open transactions that no coordinator will end",
		Long: `Find transactions that are open in a partition and of which no coordinator knows, so that
none will end them. Consumers that read committed records only wait in front of them for ever:
` + "`odradek transactions abort`" + ` ends one.

In a pipe: tab-separated topic, partition, start offset, producer id, epoch, coordinator epoch,
last written.`,
		Example: cmdline.Examples(
			"odradek transactions hanging",
			"odradek transactions hanging --topic orders --topic refunds:0,2-4",
			"odradek transactions hanging --older-than 1h --json",
		),
		Args: cmdline.Args(0, 0, "nothing"),
	}
	asJSON := console.JSONFlag(command)
	flags := command.Flags()
	flags.DurationVar(&olderThan, "older-than", transactionTimeoutMax,
		"only those that were last written to longer ago than this\n`TIME`: transaction.max.timeout.ms; "+
			"0s is all")
	flags.StringArrayVarP(&topics, "topic", "t", nil,
		"only in this `TOPIC`, or some of its partitions as orders:0,2-4;\nmay be repeated")
	command.RunE = func(command *cobra.Command, _ []string) error {
		if olderThan < 0 {
			return clierr.Usagef("--older-than is a time that has passed, as 15m, not %v", olderThan)
		}
		selections, err := selection.ParseTopicFlags(topics)
		if err != nil {
			return err
		}
		return k.WithAdmin(command, func(ctx context.Context, adm *kadm.Client) error {
			rows := &console.Table{
				Columns: []string{"topic", "partition", "start offset", "producer id", "epoch",
					"coordinator epoch", "last written"},
				Empty: "no transaction hangs",
			}
			partitions, err := selection.Expand(ctx, adm, selections)
			if err != nil {
				return err
			}
			oldEnough := func(t kadm.DescribedProducer) bool {
				return olderThan == 0 || k.Console.Now().UnixMilli()-t.LastTimestamp > olderThan.Milliseconds()
			}
			found, err := admin.FindHangingTransactions(ctx, adm, partitions, oldEnough)
			for _, t := range found {
				rows.Add(t.Topic, t.Partition, t.CurrentTxnStartOffset, t.ProducerID, t.ProducerEpoch,
					console.NonNegative(int64(t.CoordinatorEpoch)), units.Timestamp(t.LastTimestamp))
			}
			if err != nil && len(found) == 0 {
				return err // which does not say that there is none
			}
			return errors.Join(k.Console.Print(rows, *asJSON), err)
		})
	}
	return command
}
