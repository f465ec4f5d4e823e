package transactions

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/selection"
	"odradek/internal/admin"
)

type transactionsAbort struct {
	*connection.Connector
	topic       string
	partition   int32
	startOffset int64
	force       bool
	id          string
}

func transactionsAbortCommand(k *connection.Connector) *cobra.Command {
	o := &transactionsAbort{Connector: k}
	command := &cobra.Command{
		Use:   "abort {TOPIC --partition N --start-offset OFFSET | --id ID} [flags]",
		Short: "Abort a transaction that hangs, or the open one of an id",
		Long: `Abort a transaction that hangs in a partition, or the open one of a transactional id.

One that hangs is named as ` + "`odradek transactions hanging`" + ` shows it, and gets an abort
marker in that partition. If its coordinator still knows it as open there, that is refused: the
coordinator will end it, and may commit it. --force writes the marker all the same; if the rest is
committed then, the records of this partition are missing.

With --id the coordinator aborts the open transaction of the id in all partitions. Its producer is
fenced: what it still sends is refused, until it starts anew.`,
		Example: cmdline.Examples(
			"odradek transactions abort orders --partition 3 --start-offset 4711",
			"odradek transactions abort --id payments-1",
		),
		Args: cmdline.Args(0, 1, "the topic"),
		RunE: o.run,
	}
	flags := command.Flags()
	flags.Int32VarP(&o.partition, "partition", "p", 0, "the partition `N` in which it hangs")
	flags.Int64Var(&o.startOffset, "start-offset", 0,
		"the `OFFSET` at which it begins in the partition")
	flags.BoolVar(&o.force, "force", false, "even if a coordinator knows it as open")
	flags.StringVar(&o.id, "id", "", "abort the open transaction of this transactional `ID`")
	return command
}

func (o *transactionsAbort) run(command *cobra.Command, args []string) error {
	flags := command.Flags()
	partition, startOffset := flags.Changed("partition"), flags.Changed("start-offset")
	if flags.Changed("id") {
		if len(args) > 0 || partition || startOffset || o.force {
			return clierr.Usagef("--id aborts in all partitions: leave out the topic, --partition, " +
				"--start-offset and --force")
		}
		if o.id == "" {
			return clierr.Usagef("--id: a transactional id is not empty")
		}
		return o.WithAdmin(command, o.fence)
	}
	if len(args) == 0 || !partition || !startOffset || o.partition < 0 || o.startOffset < 0 {
		return clierr.Usagef("say which: TOPIC --partition N --start-offset OFFSET, or --id ID")
	}
	o.topic = args[0]
	return o.WithAdmin(command, o.mark)
}

// mark writes an abort marker to the partition's leader.
func (o *transactionsAbort) mark(ctx context.Context, adm *kadm.Client) error {
	place := []admin.TopicPartitions{{Topic: o.topic, Partitions: []int32{o.partition}}}
	if _, err := selection.Expand(ctx, adm, place); err != nil {
		return err
	}
	set := kadm.TopicsSet{}
	set.Add(o.topic, o.partition)
	open, err := admin.OpenTransactions(ctx, adm, set)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(open, func(t kadm.DescribedProducer) bool {
		return t.CurrentTxnStartOffset == o.startOffset
	})
	if i < 0 {
		return &clierr.Error{
			Message: fmt.Sprintf("no open transaction begins at offset %d of %s partition %d",
				o.startOffset, o.topic, o.partition),
			Hint: fmt.Sprintf("`odradek transactions hanging --older-than 0s --topic %s` shows those "+
				"that hang", place[0]),
		}
	}
	if !o.force {
		if err := o.checkHangs(ctx, adm, open[i]); err != nil {
			return err
		}
	}
	answers, err := adm.WriteTxnMarkers(ctx, kadm.TxnMarkers{
		ProducerID:    open[i].ProducerID,
		ProducerEpoch: open[i].ProducerEpoch,
		// The partition has none until the producer's first end marker.
		CoordinatorEpoch: max(0, open[i].CoordinatorEpoch),
		Topics:           set,
	})
	about := fmt.Sprintf("abort the transaction in %s partition %d", o.topic, o.partition)
	if err != nil {
		return clierr.Wrap(about, err)
	}
	answer, answered := answers[open[i].ProducerID].Topics[o.topic].Partitions[o.partition]
	if !answered || answer.Err != nil {
		return clierr.Wrap(about, cmp.Or(answer.Err, clierr.ErrMissingResult))
	}
	fmt.Fprintf(o.Console.Err, "aborted the transaction of producer %d in %s partition %d\n",
		open[i].ProducerID, o.topic, o.partition)
	return nil
}

// checkHangs refuses a transaction that its coordinator will end.
func (o *transactionsAbort) checkHangs(
	ctx context.Context, adm *kadm.Client, open kadm.DescribedProducer,
) error {
	known, err := admin.TransactionsByProducer(ctx, adm, []kadm.DescribedProducer{open})
	if err != nil {
		return err
	}
	t := known[open.ProducerID]
	if !t.Topics.Lookup(open.Topic, open.Partition) {
		return nil
	}
	return &clierr.Error{
		Message: fmt.Sprintf("this transaction does not hang: it is that of %s, which is %s, "+
			"and its coordinator will end it", t.TxnID, t.State),
		Hint: fmt.Sprintf("`odradek transactions abort --id %s` aborts it in all partitions; "+
			"--force does in this one only", t.TxnID),
	}
}

// fence aborts the open transaction of an id by asking for the id as a new producer would, with the
// same time-out, which the broker has allowed before.
func (o *transactionsAbort) fence(ctx context.Context, adm *kadm.Client) error {
	t, err := describeTransaction(ctx, adm, o.id)
	if err != nil {
		return err
	}
	if t.State != "Ongoing" {
		return &clierr.Error{
			Message: fmt.Sprintf("%s has no transaction that can be aborted: its state is %s", o.id,
				t.State),
			Hint: "`odradek transactions list --state ongoing` shows the open ones",
		}
	}
	successor, err := o.NewClient(ctx, kgo.TransactionalID(o.id),
		kgo.TransactionTimeout(time.Duration(t.TimeoutMillis)*time.Millisecond))
	if err != nil {
		return err
	}
	defer successor.Close()
	if _, _, err := successor.ProducerID(ctx); err != nil {
		return clierr.Wrap("abort the transaction of "+o.id, err)
	}
	fmt.Fprintf(o.Console.Err, "aborted the transaction of %s\n", o.id)
	return nil
}
