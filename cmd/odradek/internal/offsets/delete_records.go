package offsets

import (
	"context"
	"errors"
	"fmt"
	"strconv"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/console"
	"odradek/cmd/odradek/internal/position"
	"odradek/cmd/odradek/internal/selection"
	"odradek/internal/app/admin"
)

// DeleteRecordsCommand returns `odradek delete-records`.
func DeleteRecordsCommand(c *console.Console) *cobra.Command {
	var before string
	var partitions []int32
	command := &cobra.Command{
		Use:   "delete-records TOPIC --before OFFSET [flags]",
		Short: "Delete the oldest records of a topic",
		Long: `Delete the records before an offset, or before the first record at or after a timestamp.
This advances the log start offset. Disk space is freed one segment at a time.`,
		Example: cmdline.Examples(
			"odradek delete-records orders --partition 0 --before 4711",
			"odradek delete-records orders --before @-7d     # older than a week",
			"odradek delete-records orders --before latest   # all current records",
		),
		Args: cmdline.Args(1, 1, "the topic"),
	}
	flags := command.Flags()
	flags.StringVar(&before, "before", "", "the first `OFFSET` to keep; or latest, or @TIME")
	flags.Int32SliceVarP(&partitions, "partition", "p", nil,
		"select `partitions`, such as 0,3")
	flags.Lookup("partition").DefValue = "all"
	k := connection.Register(c, command)
	command.RunE = func(command *cobra.Command, args []string) error {
		if before == "" {
			return clierr.Usagef("specify --before OFFSET, --before latest or --before @TIME")
		}
		from, err := position.Parse("--before", before, c.Now())
		if err != nil {
			return err
		}
		if from.Kind == position.Tail || from.Kind == position.Earliest {
			return clierr.Usagef("--before must be an offset, latest or @TIME, not %q", before)
		}
		return k.WithAdmin(command, func(ctx context.Context, adm *kadm.Client) error {
			return deleteRecords(ctx, c, adm, args[0], partitions, from)
		})
	}
	return command
}

func deleteRecords(
	ctx context.Context, c *console.Console, adm *kadm.Client, topic string, wanted []int32,
	before position.Position,
) error {
	_, details, err := selection.Topics(ctx, adm, topic)
	if err != nil {
		return err
	}
	numbers, err := selection.Partitions(details[0], wanted)
	if err != nil {
		return err
	}
	targets := kadm.Offsets{}
	for _, p := range numbers {
		at := int64(-1) // -1 means the high watermark
		if before.Kind == position.Offset {
			at = before.Value
		}
		targets.AddOffset(topic, p, at, -1)
	}
	if before.Kind == position.Time {
		if targets, err = admin.OffsetsAtTime(ctx, adm, topic, numbers, before.Value); err != nil {
			return err
		}
	}
	responses, err := adm.DeleteRecords(ctx, targets)
	if err != nil {
		return clierr.Wrap("delete records of "+topic, err)
	}
	var failed error
	for _, response := range responses.Sorted() {
		if response.Err != nil {
			operation := fmt.Sprintf("delete records of %s partition %d", topic, response.Partition)
			failed = errors.Join(failed, clierr.Wrap(operation, response.Err))
			continue
		}
		fmt.Fprintln(c.Err, topic, "partition", response.Partition, "now begins at offset",
			strconv.FormatInt(response.LowWatermark, 10))
	}
	return failed
}
