package records

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/safety"
	"odradek/cmd/odradek/internal/selection"
	"odradek/core/base/units"
)

type abortOptions struct {
	*connection.Connector
	guard       *safety.Guard
	topic       string
	partition   int32
	startOffset int64
	force       bool
	id          string
}

func abortCommand(k *connection.Connector) *cobra.Command {
	o := &abortOptions{Connector: k}
	command := &cobra.Command{
		Use:   "abort {TOPIC --partition N --start-offset OFFSET | --id ID} [flags]",
		Short: "Abort a hanging or ongoing transaction",
		Long: `Abort a hanging transaction in one partition, or the ongoing one of a transactional ID.

For a hanging transaction, pass the topic, partition and start offset that "odradek transactions
hanging" reports. The command writes an abort marker to that partition. It fails if a coordinator
still tracks the transaction there, because the coordinator might commit it. --force writes the
marker anyway; if the transaction then commits, its records in this partition are lost.

With --id, the coordinator aborts the transaction in all partitions. The producer is fenced: its
requests are rejected until it reinitializes.`,
		Example: cli.Examples(
			"odradek transactions abort orders --partition 3 --start-offset 4711",
			"odradek transactions abort --id payments-1",
		),
		Args: cli.Args(0, 1, "the topic"),
		RunE: o.run,
	}
	o.guard = safety.New(command, k.Console)
	flags := command.Flags()
	flags.Int32VarP(&o.partition, "partition", "p", 0, "abort the hanging transaction in partition "+
		"`N`")
	flags.Int64Var(&o.startOffset, "start-offset", 0,
		"first `OFFSET` of the transaction in the partition")
	flags.BoolVar(&o.force, "force", false, "abort even if a coordinator tracks the transaction")
	flags.StringVar(&o.id, "id", "", "abort the open transaction of this transactional `ID`")
	safety.Once(command, "id", "partition", "start-offset")
	return command
}

func (o *abortOptions) run(command *cobra.Command, args []string) error {
	flags := command.Flags()
	partition, startOffset := flags.Changed("partition"), flags.Changed("start-offset")
	if flags.Changed("id") {
		if len(args) > 0 || partition || startOffset || o.force {
			return cli.Usagef("--id aborts in all partitions and cannot be combined with a topic, " +
				"--partition, --start-offset or --force")
		}
		if o.id == "" {
			return cli.Usagef("--id must not be empty")
		}
		return o.WithChange(command, o.guard, o.fence)
	}
	if len(args) == 0 || !partition || !startOffset || o.partition < 0 || o.startOffset < 0 {
		return cli.Usagef("specify either TOPIC --partition N --start-offset OFFSET, or --id ID")
	}
	o.topic = args[0]
	return o.WithChange(command, o.guard, o.writeMarker)
}

// writeMarker prepares to send an abort marker to the partition's leader.
func (o *abortOptions) writeMarker(ctx context.Context, client *kgo.Client) (
	c connection.Change, err error) {
	adm := kadm.NewClient(client)
	target := []admin.TopicPartitions{{Topic: o.topic, Partitions: []int32{o.partition}}}
	if _, err := selection.Expand(ctx, adm, target); err != nil {
		return c, err
	}
	open, found, err := admin.OpenTransactionAt(ctx, adm, o.topic, o.partition, o.startOffset)
	if err != nil {
		return c, err
	}
	if !found {
		return c, &cli.Error{
			Message: fmt.Sprintf("no open transaction begins at offset %d of %s partition %d",
				o.startOffset, o.topic, o.partition),
			Hint: fmt.Sprintf("`odradek transactions hanging --older-than 0s --topic %s` lists the "+
				"hanging transactions", target[0]),
		}
	}
	if !o.force {
		if err := o.checkHanging(ctx, adm, open); err != nil {
			return c, err
		}
	}
	c.Basis = open.ProducerEpoch
	c.Effects = []string{fmt.Sprintf("abort the records of producer %d in %s partition %d, from "+
		"offset %d", open.ProducerID, o.topic, o.partition, o.startOffset)}
	c.Apply = func(ctx context.Context) error {
		if err := admin.WriteAbortMarker(ctx, adm, open); err != nil {
			return err
		}
		fmt.Fprintf(o.Console.Err, "aborted the transaction of producer %d in %s partition %d\n",
			open.ProducerID, o.topic, o.partition)
		return nil
	}
	return c, nil
}

// checkHanging fails if a coordinator will complete the transaction.
func (o *abortOptions) checkHanging(
	ctx context.Context, adm *kadm.Client, open kadm.DescribedProducer,
) error {
	t, tracked, err := admin.TrackedTransaction(ctx, adm, open)
	if err != nil || !tracked {
		return err
	}
	return &cli.Error{
		Message: fmt.Sprintf("the transaction is not hanging: it belongs to %s, is in state %s, and "+
			"will be completed by its coordinator", t.TxnID, t.State),
		Hint: fmt.Sprintf("abort it in all partitions with `odradek transactions abort --id %s`, or "+
			"only in this one with --force", t.TxnID),
	}
}

// fence prepares to abort the ongoing transaction in all its partitions.
func (o *abortOptions) fence(ctx context.Context, client *kgo.Client) (
	c connection.Change, err error) {
	adm := kadm.NewClient(client)
	t, err := describeTransaction(ctx, adm, o.id)
	if err != nil {
		return c, err
	}
	if t.State != "Ongoing" {
		return c, &cli.Error{
			Message: fmt.Sprintf("%s has no ongoing transaction: its state is %s", o.id,
				t.State),
			Hint: "`odradek transactions list --state ongoing` lists the ongoing transactions",
		}
	}
	c.Basis = [...]int64{t.ProducerID, int64(t.ProducerEpoch), t.StartTimestamp}
	c.Effects = []string{fmt.Sprintf("fence producer %s, and abort its records in %s since %s", o.id,
		admin.Abbreviate(slices.Sorted(maps.Keys(t.Topics))), units.Timestamp(t.StartTimestamp))}
	c.Apply = func(ctx context.Context) error {
		if err := admin.FenceProducer(ctx, t, o.NewClient); err != nil {
			return err
		}
		fmt.Fprintf(o.Console.Err, "aborted the transaction of %s\n", o.id)
		return nil
	}
	return c, nil
}
