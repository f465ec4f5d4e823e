package groups

import (
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/client/admin"
	"odradek/client/admin/impact"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/safety"
	"odradek/cmd/odradek/internal/selection"
	"odradek/core/base/units"
)

type queueResetOptions struct {
	*connection.Connector
	topics []string
	to     string
	guard  *safety.Guard
	asJSON *bool
}

func queueResetCommand(k *connection.Connector) *cobra.Command {
	o := &queueResetOptions{Connector: k}
	command := &cobra.Command{
		Use:   "reset QUEUE --to POSITION [flags]",
		Short: "Move a queue's start offsets to replay or skip jobs",
		Long: `Move a queue's start offsets. Every record from the new offset on becomes a new job, even
if it was accepted before. Earlier records are skipped. A reset also repairs a queue whose
workers fail with UNKNOWN_SERVER_ERROR because its state was deleted.

Without --execute this is a dry run. Stop the workers first.

Piped output is tab-separated: topic, partition, start offset, new offset, end, resulting backlog.`,
		Example: cli.Examples(
			"odradek queues reset mail --to @-2h                 # a dry run",
			"odradek queues reset mail --to latest --execute     # discard the backlog",
			"odradek queues reset mail --topic jobs:0 --to 1500 --execute",
		),
		Args: cli.Args(1, 1, "the queue"),
		RunE: func(command *cobra.Command, args []string) error {
			return o.run(command.Context(), args[0])
		},
	}
	flags := command.Flags()
	flags.StringVar(&o.to, "to", "", "reset to `POSITION`: earliest, latest, an offset, -N, @TIME")
	flags.StringArrayVarP(&o.topics, "topic", "t", nil,
		"reset only a `TOPIC` or some partitions, as in jobs:0,2-4;\nmay be repeated")
	o.guard = safety.New(command, o.Console, safety.Execute)
	o.asJSON = cli.JSONFlag(command)
	return command
}

func (o *queueResetOptions) run(ctx context.Context, name string) error {
	if o.to == "" {
		return cli.Usagef("specify the new offsets with --to POSITION, such as --to earliest")
	}
	if err := o.guard.CheckExclusive(); err != nil {
		return err
	}
	rule, err := parsePosition("--to", o.to, o.Console.Now())
	if err != nil {
		return err
	}
	selected, err := selection.ParseTopicFlags(o.topics)
	if err != nil {
		return err
	}
	return withQueue(ctx, o.Connector, name, func(c queueClients) (err error) {
		if len(selected) > 0 {
			if selected, err = selection.Expand(ctx, kadm.NewClient(c.kafka), selected); err != nil {
				return err
			}
		}
		plan, err := c.PlanReset(ctx, name, selected, rule)
		if err != nil {
			return err
		}
		return o.apply(ctx, c, name, plan)
	})
}

func (o *queueResetOptions) apply(
	ctx context.Context, c queueClients, name string, plan []admin.OffsetReset,
) error {
	snapshot := impact.ObserveReset(o.guard.Context(ctx), c.kafka, name, plan)
	found := impact.OfReset("queue "+name, plan)
	topics, err := c.Topics(ctx, name)
	if err != nil {
		return err
	}
	rows := &cli.Table{Columns: []string{"topic", "partition", "start", "new", "end", "backlog"},
		Empty: "the queue has no partitions"}
	for _, r := range plan {
		if r.Note != "" {
			fmt.Fprintf(o.Console.Err, "%s partition %d: %s\n", r.Topic, r.Partition, r.Note)
		}
		if !slices.Contains(topics, r.Topic) {
			topics = append(topics, r.Topic)
			found.Effects = append(found.Effects, "add topic "+r.Topic+" to queue "+name)
		}
		rows.Add(r.Topic, r.Partition, cli.NonNegative(r.Committed), r.Offset, r.End, r.End-r.Offset)
	}
	previewed := o.guard.DryRun() || o.guard.MayPrompt()
	if previewed {
		if err := o.Console.Print(rows, *o.asJSON); err != nil {
			return err
		}
	}
	if approved, err := o.Approve(ctx, o.guard, safety.From(found)); !approved {
		return err
	}
	if err := snapshot.Verify(ctx); err != nil {
		return err
	}
	if err := c.Reset(ctx, name, plan); err != nil {
		return err
	}
	if !previewed { // a script receives only offsets that have been set
		err = o.Console.Print(rows, *o.asJSON)
	}
	fmt.Fprintln(o.Console.Err, "reset", units.Plural(int64(len(plan)), "offset"), "of queue", name)
	return err
}
