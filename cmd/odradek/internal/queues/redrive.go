package queues

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/console"
	"odradek/internal/admin/queue"
	"odradek/internal/units"
)

type redriveOptions struct {
	*connection.Connector
	dryRun bool
	asJSON *bool
	// warned has the topics for which the warning has been printed.
	warned               map[string]bool
	republished, skipped int64
}

func redriveCommand(k *connection.Connector) *cobra.Command {
	o := &redriveOptions{Connector: k, warned: map[string]bool{}}
	command := &cobra.Command{
		Use:   "redrive QUEUE [flags]",
		Short: "Republish a queue's dead letters as new jobs",
		Long: `Republish a queue's dead letters to their original partitions, with their keys, values and
headers. They become new records, so EVERY OTHER GROUP that reads the topic sees them again.

Dead letters of other queues, and those that arrive during the run, are left alone. The progress is
stored in the cluster, so a later run repeats nothing. Do not run two at the same time.

If a dead letter has no copy of its job, the original record is read. If that has been deleted, the
dead letter is skipped and the exit status is 1.

--dry-run and --json list the jobs. Piped output is tab-separated: topic, partition, offset,
deliveries, reason, new offset, why it was skipped.`,
		Example: cmdline.Examples("odradek queues redrive mail --dry-run", "odradek queues redrive mail"),
		Args:    cmdline.Args(1, 1, "the queue"),
		RunE: func(command *cobra.Command, args []string) error {
			return o.run(command.Context(), args[0])
		},
	}
	command.Flags().BoolVar(&o.dryRun, "dry-run", false, "list the jobs without republishing them")
	o.asJSON = console.JSONFlag(command)
	return command
}

func (o *redriveOptions) run(ctx context.Context, name string) error {
	return withQueue(ctx, o.Connector, name, func(c clients) error {
		err := c.Redrive(ctx, name, o.dryRun, o.report)
		switch jobs := units.Plural(o.republished, "job"); {
		case o.republished > 0 && o.dryRun:
			fmt.Fprintf(o.Console.Err, "dry run: %s would be republished\n", jobs)
		case o.republished > 0:
			fmt.Fprintf(o.Console.Err, "republished %s\n", jobs)
		case err == nil && o.skipped == 0:
			fmt.Fprintf(o.Console.Err, "queue %s has no dead letters to redrive\n", name)
		}
		if err == nil && o.skipped > 0 {
			err = fmt.Errorf("%s cannot be republished", units.Plural(o.skipped, "dead letter"))
		}
		return err
	})
}

func (o *redriveOptions) report(results []queue.Redriven) error {
	rows := &console.Table{Columns: []string{"topic", "partition", "offset", "deliveries", "reason",
		"new offset", "skipped"}}
	for _, r := range results {
		rows.Add(r.Source.Topic, r.Source.Partition, r.Source.Offset, console.NonNegative(r.Deliveries),
			r.Reason, console.NonNegative(r.NewOffset), r.Skipped)
		if r.Skipped != "" {
			o.skipped++
			fmt.Fprintf(o.Console.Err, "skipped %s: %s\n", r.Source, r.Skipped)
			continue
		}
		o.republished++
		if !o.warned[r.Source.Topic] {
			o.warned[r.Source.Topic] = true
			fmt.Fprintf(o.Console.Err, "warning: any other group that reads topic %s will also see the "+
				"republished records\n", r.Source.Topic)
		}
	}
	if len(results) == 0 || !o.dryRun && !*o.asJSON {
		return nil
	}
	if o.Console.OutTerminal && !*o.asJSON {
		rows.DropEmptyColumns()
	}
	return o.Console.Print(rows, *o.asJSON)
}
