package topics

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/client/admin/impact"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/safety"
	"odradek/cmd/odradek/internal/selection"
)

// DeleteRecordsCommand returns `odradek delete-records`.
func DeleteRecordsCommand(c *cli.Console) *cobra.Command {
	var before string
	var partitions []int32
	command := &cobra.Command{
		Use:   "delete-records TOPIC --before OFFSET [flags]",
		Short: "Delete the oldest records of a topic",
		Long: `Delete the records before an offset, or before the first record at or after a timestamp.
This advances the log start offset. Disk space is freed one segment at a time.

The command shows the records and the groups that have not read them, and asks on a terminal.
Records that arrive meanwhile are kept. If a selected partition is offline or ends before the
offset, nothing is deleted.`,
		Example: cli.Examples(
			"odradek delete-records orders --partition 0 --before 4711",
			"odradek delete-records orders --before @-7d     # older than a week",
			"odradek delete-records orders --before latest   # all current records",
		),
		Args: cli.Args(1, 1, "the topic"),
	}
	flags := command.Flags()
	flags.StringVar(&before, "before", "", "the first `OFFSET` to keep; or latest, or @TIME")
	flags.Int32SliceVarP(&partitions, "partition", "p", nil,
		"select `partitions`, such as 0,3")
	flags.Lookup("partition").DefValue = "all"
	k := connection.Register(c, command)
	guard := safety.New(command, c,
		safety.Force("allow an internal topic, or a time more than 2 days ahead"))
	command.RunE = func(command *cobra.Command, args []string) error {
		if before == "" {
			return cli.Usagef("specify --before OFFSET, --before latest or --before @TIME")
		}
		from, err := selection.ParsePosition("--before", before, c.Now())
		if err != nil {
			return err
		}
		if from.Kind == selection.Tail || from.Kind == selection.Earliest {
			return cli.Usagef("--before must be an offset, latest or @TIME, not %q", before)
		}
		return k.WithChange(command, guard,
			func(ctx context.Context, client *kgo.Client) (connection.Change, error) {
				return planRecordDeletion(ctx, k, client, args[0], partitions, from.ResetRule())
			})
	}
	return command
}

func planRecordDeletion(ctx context.Context, k *connection.Connector, client *kgo.Client,
	topic string, wanted []int32, before admin.ResetRule) (change connection.Change, err error) {
	adm := kadm.NewClient(client)
	adm.SetTimeoutMillis(int32(k.Timeout.Milliseconds()))
	_, details, err := selection.Topics(ctx, adm, topic)
	if err != nil {
		return change, err
	}
	numbers, err := selection.Partitions(details[0], wanted)
	if err != nil {
		return change, err
	}
	snapshot := impact.Observe(ctx, client, []string{topic})
	trim, err := impact.PlanTrim(ctx, client, details[0], numbers, before)
	if len(numbers) > 1 && (errors.Is(err, kerr.OffsetOutOfRange) || kerr.IsRetriable(err)) {
		return change, &cli.Error{Message: clierr.Message(err), Cause: err,
			Hint: "select partitions with --partition; `odradek offsets " + topic + "` shows their offsets"}
	} else if err != nil {
		return change, err
	}
	found := impact.OfCutoff(before, k.Console.Now())
	found.Add(trim.Impact(ctx, client, details[0]))
	if trim.Records() == 0 {
		fmt.Fprintf(k.Console.Err, "%s has no records before that position\n", topic)
	}
	change.Impact = safety.From(found)
	change.Apply = snapshot.Then(func(ctx context.Context) error {
		done, err := trim.Apply(ctx, adm)
		for _, p := range done {
			fmt.Fprintln(k.Console.Err, topic, "partition", p.Partition, "now begins at offset",
				p.LowWatermark)
		}
		return err
	})
	return change, nil
}
