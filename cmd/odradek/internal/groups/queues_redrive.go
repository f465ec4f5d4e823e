package groups

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"odradek/client/admin"
	"odradek/client/admin/queue"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/safety"
	"odradek/core/base/units"
	"odradek/netio/wait"
)

// lockRetryInterval is the pause between attempts to start while another redrive is running.
const lockRetryInterval = 250 * time.Millisecond

type redriveOptions struct {
	*connection.Connector
	guard  *safety.Guard
	retry  string
	asJSON *bool
	// warned holds the topics for which the warning that other groups also see the republished records
	// has been printed.
	warned               map[string]bool
	republished, skipped int64
	// headersUnknown counts the republished jobs that may have lost their headers.
	headersUnknown int64
	// skippedLetters holds the locations of the skipped dead letters, for the --retry hint.
	skippedLetters queue.Selection
}

func redriveCommand(k *connection.Connector) *cobra.Command {
	o := &redriveOptions{Connector: k, warned: map[string]bool{}}
	command := &cobra.Command{
		Use:   "redrive QUEUE [flags]",
		Short: "Republish a queue's dead letters as new jobs",
		Long: `Republish a queue's dead letters to their original partitions, with their keys, values and
headers. They become new records, so EVERY OTHER GROUP that reads the topic sees them again.

Dead letters of other queues, and those that arrive during the run, are left alone. Jobs are
committed in transactions together with the progress, so each is republished exactly once, also
after Ctrl-C or an error. A second redrive waits for the first. If a redrive is killed, loses a
broker, or is paused for 6 seconds while another waits, up to 100 jobs are aborted. Consumers with
read_uncommitted receive those twice. The open transaction of a killed run blocks read_committed
consumers until the next run, or for 60 seconds. If no run follows a killed one within
offsets.retention.minutes (7 days), the next can repeat up to 1 MiB of dead letters.

If a dead letter has no copy of its job, or a copy without headers as Apache Kafka writes it, the
original record is read. A job that cannot be republished, because it was deleted or its topic
rejects it, is reported and skipped, and the exit status is 1. Later runs do not return to it, and
describe no longer counts it. Remove the cause and pass it to --retry, which republishes the dead
letters that it names each time it is used.

It needs Read and Write on the queue's topics, Read on the dead-letter topic, and Describe and
DescribeConfigs on the queue. It also needs Read on the groups QUEUE.odradek-redrive and
QUEUE.odradek-redrive-commits, and Write on the transactional ID QUEUE.odradek-redrive.

--dry-run and --json list the jobs. Piped output is tab-separated: topic, partition, offset,
deliveries, reason, new offset, why it was skipped, the dead letter's PARTITION:OFFSET.`,
		Example: cli.Examples("odradek queues redrive mail --dry-run", "odradek queues redrive mail",
			"odradek queues redrive mail --retry 0:17,0:20-25"),
		Args: cli.Args(1, 1, "the queue"),
		RunE: func(command *cobra.Command, args []string) error {
			request := queue.RedriveRequest{Queue: args[0], DryRun: o.guard.DryRun(), Report: o.report}
			if command.Flags().Changed("retry") {
				var err error
				if request.Retry, err = queue.ParseSelection(o.retry); err != nil {
					return cli.Usagef("--retry: %v", err)
				}
			}
			return o.run(command.Context(), request)
		},
	}
	o.guard = safety.New(command, k.Console)
	command.Flags().StringVar(&o.retry, "retry", "",
		"republish only these skipped dead letters, a `LIST` of\nPARTITION:OFFSET or "+
			"PARTITION:FIRST-LAST")
	o.asJSON = cli.JSONFlag(command)
	return command
}

func (o *redriveOptions) run(ctx context.Context, request queue.RedriveRequest) error {
	name := request.Queue
	return withQueue(ctx, o.Connector, name, func(c queueClients) error {
		if !request.DryRun {
			if err := o.confirm(ctx, c, &request); err != nil {
				return err
			}
		}
		err := o.redrive(ctx, c, request)
		if o.headersUnknown > 0 {
			fmt.Fprintln(o.Console.Err, "note: "+queue.HeadersNote(o.headersUnknown))
		}
		switch jobs := units.Plural(o.republished, "job"); {
		case o.republished > 0 && o.guard.DryRun():
			fmt.Fprintf(o.Console.Err, "dry run: %s would be republished\n", jobs)
		case o.republished > 0:
			fmt.Fprintf(o.Console.Err, "republished %s\n", jobs)
		case err == nil && o.skipped == 0 && len(request.Retry) > 0:
			return fmt.Errorf("queue %s has no dead letters at %s", name, request.Retry)
		case err == nil && o.skipped == 0:
			fmt.Fprintf(o.Console.Err, "queue %s has no dead letters to redrive\n", name)
		}
		if o.skipped == 0 {
			return err
		}
		skipped := &cli.Error{
			Message: units.Plural(o.skipped, "dead letter") + " cannot be republished"}
		if !o.guard.DryRun() {
			skipped.Hint = fmt.Sprintf("after removing the cause, run `odradek queues redrive %s "+
				"--retry %s`", name, o.skippedLetters)
		}
		return errors.Join(skipped, err)
	})
}

// confirm shows the number of dead letters, and limits the request to them.
func (o *redriveOptions) confirm(
	ctx context.Context, c queueClients, request *queue.RedriveRequest,
) (err error) {
	request.Only, err = c.PlanRedrive(ctx, request.Queue, request.Retry)
	if err != nil || request.Only.Empty() {
		return err
	}
	effect := fmt.Sprintf("republish %s of queue %s to %s, which cannot be undone",
		request.Only, request.Queue, cmp.Or(admin.Abbreviate(request.Only.Topics), "its topics"))
	_, err = o.Approve(ctx, o.guard, safety.Impact{Effects: []string{effect}})
	return err
}

// redrive runs a redrive as soon as no other one is running.
func (o *redriveOptions) redrive(
	ctx context.Context, c queueClients, request queue.RedriveRequest,
) error {
	for first := true; ; first = false {
		if err := c.Redrive(ctx, request); !errors.Is(err, queue.ErrRedriveRunning) {
			return err
		}
		if first {
			fmt.Fprintf(o.Console.Err, "waiting for another redrive of queue %s to end\n", request.Queue)
		}
		if !wait.Sleep(ctx, lockRetryInterval) {
			return ctx.Err()
		}
	}
}

func (o *redriveOptions) report(results []queue.Redriven) error {
	rows := &cli.Table{Columns: []string{"topic", "partition", "offset", "deliveries", "reason",
		"new offset", "skipped", "dead letter"}}
	for _, r := range results {
		at := queue.Selection{}.With(r.At).String()
		rows.Add(r.Source.Topic, r.Source.Partition, r.Source.Offset, cli.NonNegative(r.Deliveries),
			r.Reason, cli.NonNegative(r.NewOffset), r.Skipped, at)
		if r.Skipped != "" {
			o.skipped, o.skippedLetters = o.skipped+1, o.skippedLetters.With(r.At)
			fmt.Fprintf(o.Console.Err, "skipped %s (dead letter %s): %s\n", r.Source, at, r.Skipped)
			continue
		}
		if o.republished++; r.HeadersUnknown {
			o.headersUnknown++
		}
		if !o.warned[r.Source.Topic] {
			o.warned[r.Source.Topic] = true
			fmt.Fprintf(o.Console.Err, "warning: any other group that reads topic %s will also see the "+
				"republished records\n", r.Source.Topic)
		}
	}
	if len(results) == 0 || !o.guard.DryRun() && !*o.asJSON {
		return nil
	}
	if o.Console.OutTerminal && !*o.asJSON {
		rows.DropEmptyColumns()
	}
	return o.Console.Print(rows, *o.asJSON)
}
