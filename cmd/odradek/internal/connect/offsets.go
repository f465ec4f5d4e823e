package connect

import (
	"context"

	"github.com/spf13/cobra"

	"odradek/client/connectapi"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/safety"
)

func offsetsCommand(c *cli.Console) *cobra.Command {
	const (
		showExample  = "odradek connect offsets show orders --json > offsets.json"
		alterExample = "odradek connect offsets alter orders offsets.json"
	)
	var alterGuard, resetGuard, skipGuard *safety.Guard
	show := withOffsets(c, &cobra.Command{
		Use:     "show CONNECTOR [flags]",
		Short:   "Show the committed offsets of a connector",
		Long:    `Show the committed offsets of a connector. --json prints the input of "alter".`,
		Example: cli.Examples(showExample),
		Args:    cli.Args(1, 1, "the connector"),
	}, showOffsets)
	alter := withOffsets(c, &cobra.Command{
		Use:   "alter CONNECTOR FILE [flags]",
		Short: "Change offsets of a stopped connector",
		Long: `Change offsets of a stopped connector. FILE, or - for standard input, has the format of
"show --json". A null offset is deleted, and omitted partitions keep theirs.

An entry of a sink is {"partition": {"kafka_topic": "orders", "kafka_partition": 0}, "offset":
{"kafka_offset": 17}}.`,
		Example: cli.Examples(alterExample),
		Args:    cli.Args(2, 2, "the connector and a JSON file of offsets"),
	}, func(ctx context.Context, r offsetsTarget, args []string) error {
		return alterOffsets(ctx, r, alterGuard, args[1])
	})
	reset := withOffsets(c, &cobra.Command{
		Use:   "reset CONNECTOR [flags]",
		Short: "Delete all offsets of a stopped connector",
		Long:  `Delete all offsets of a stopped connector. Once resumed, it copies everything again.`,
		Example: cli.Examples("odradek connect offsets reset orders",
			"odradek connect offsets reset orders.json --run"),
		Args: cli.Args(1, 1, "the connector"),
	}, func(ctx context.Context, r offsetsTarget, _ []string) error {
		return resetOffsets(ctx, r, resetGuard)
	})
	skip := withOffsets(c, &cobra.Command{
		Use:   "skip CONNECTOR TOPIC [flags]",
		Short: "Let a stopped sink continue after deleted records",
		Long: `Let a stopped sink continue after deleted records. Each partition of TOPIC whose offset is
missing or has been deleted moves to its first remaining record. The others keep their offsets.

In the REST API, alter the partition {"kafka_topic": TOPIC} to {"kafka_offset": "skip-deleted"}.`,
		Example: cli.Examples("odradek connect offsets skip archive orders"),
		Args:    cli.Args(2, 2, "the connector and the topic"),
	}, func(ctx context.Context, r offsetsTarget, args []string) error {
		return skipOffsets(ctx, r, skipGuard, args[1])
	})
	alterGuard, resetGuard = safety.New(alter, c), safety.New(reset, c)
	skipGuard = safety.New(skip, c)
	return cli.Group(&cobra.Command{
		Use:   "offsets",
		Short: "Show or change the offsets of a connector",
		Example: cli.Examples("odradek connect stop orders", showExample, alterExample,
			"odradek connect resume orders"),
	}, show, alter, reset, skip)
}

func showOffsets(ctx context.Context, r offsetsTarget, _ []string) error {
	offsets, err := r.store.Offsets(ctx, r.name)
	if err != nil {
		return err
	}
	if *r.asJSON {
		return r.printJSON(offsets)
	}
	rows := &cli.Table{Columns: []string{"partition", "offset"}, Empty: "no committed offsets"}
	for _, o := range offsets.Offsets {
		rows.Add(connectapi.FormatFields(o.Partition), connectapi.FormatFields(o.Offset))
	}
	return r.print(rows)
}
