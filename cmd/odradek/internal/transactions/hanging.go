package transactions

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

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
			found, err := findHanging(ctx, adm, selections, func(t kadm.DescribedProducer) bool {
				return olderThan == 0 || k.Console.Now().UnixMilli()-t.LastTimestamp > olderThan.Milliseconds()
			})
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

// findHanging finds the hanging transactions of some partitions, or of all if none are named. With
// an error there may be more.
func findHanging(
	ctx context.Context, adm *kadm.Client, selections []admin.TopicPartitions,
	wanted func(kadm.DescribedProducer) bool,
) ([]kadm.DescribedProducer, error) {
	partitions, err := selection.Expand(ctx, adm, selections)
	if err != nil {
		return nil, err
	}
	set := kadm.TopicsSet{}
	for _, t := range partitions {
		set.Add(t.Topic, t.Partitions...)
	}
	open, failed := openTransactions(ctx, adm, set)
	open = slices.DeleteFunc(open, func(t kadm.DescribedProducer) bool { return !wanted(t) })
	known, err := coordinatedTransactions(ctx, adm, open)
	if err != nil {
		return nil, errors.Join(failed, err)
	}
	open = slices.DeleteFunc(open, func(t kadm.DescribedProducer) bool {
		return known[t.ProducerID].Topics.Lookup(t.Topic, t.Partition)
	})
	if len(open) == 0 {
		return nil, failed
	}
	// One that ended while the coordinators were asked does not hang.
	set = kadm.TopicsSet{}
	for _, t := range open {
		set.Add(t.Topic, t.Partition)
	}
	still, err := openTransactions(ctx, adm, set)
	open = slices.DeleteFunc(open, func(t kadm.DescribedProducer) bool {
		return !slices.ContainsFunc(still, func(s kadm.DescribedProducer) bool {
			return s.Topic == t.Topic && s.Partition == t.Partition && s.ProducerID == t.ProducerID &&
				s.CurrentTxnStartOffset == t.CurrentTxnStartOffset
		})
	})
	return open, errors.Join(failed, err)
}

// openTransactions asks the leaders of partitions, or of all if the set is empty, for the producers
// that have a transaction open there. With an error there may be more.
func openTransactions(
	ctx context.Context, adm *kadm.Client, set kadm.TopicsSet,
) ([]kadm.DescribedProducer, error) {
	described, err := adm.DescribeProducers(ctx, set)
	failed := clierr.Wrap("ask for producers", err)
	var open []kadm.DescribedProducer
	for _, p := range described.SortedPartitions() {
		if p.Err != nil {
			about := fmt.Sprintf("ask for the producers of %s partition %d", p.Topic, p.Partition)
			failed = errors.Join(failed, clierr.WrapResponse(about, p.Err, p.ErrMessage))
		}
		for _, producer := range p.ActiveProducers.Sorted() {
			if producer.CurrentTxnStartOffset >= 0 {
				open = append(open, producer)
			}
		}
	}
	return open, failed
}

// coordinatedTransactions asks the coordinators what they know of some producers, by producer id.
// Their transactions name the partitions that will still get an end marker.
func coordinatedTransactions(
	ctx context.Context, adm *kadm.Client, open []kadm.DescribedProducer,
) (map[int64]kadm.DescribedTransaction, error) {
	if len(open) == 0 {
		return nil, nil
	}
	var producers []int64
	for _, t := range open {
		producers = append(producers, t.ProducerID)
	}
	slices.Sort(producers)
	listed, err := adm.ListTransactions(ctx, slices.Compact(producers), nil)
	if err != nil {
		return nil, clierr.Wrap("ask the coordinators for transactions", err)
	}
	known := map[int64]kadm.DescribedTransaction{}
	if len(listed) == 0 {
		return known, nil
	}
	described, err := adm.DescribeTransactions(ctx, listed.TransactionalIDs()...)
	if err != nil {
		return nil, clierr.Wrap("ask the coordinators for transactions", err)
	}
	for _, t := range described.Sorted() {
		if t.Err != nil && !errors.Is(t.Err, kerr.TransactionalIDNotFound) {
			return nil, clierr.Wrap("ask for transactional id "+t.TxnID, t.Err)
		}
		known[t.ProducerID] = t
	}
	return known, nil
}
