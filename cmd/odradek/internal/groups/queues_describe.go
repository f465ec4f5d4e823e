package groups

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"odradek/client/admin"
	"odradek/client/admin/queue"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
	"odradek/core/base/units"
)

type queueDescribeOptions struct {
	*connection.Connector
	partitions, workers bool
	asJSON              *bool
}

func queueDescribeCommand(k *connection.Connector) *cobra.Command {
	o := &queueDescribeOptions{Connector: k}
	command := &cobra.Command{
		Use:   "describe QUEUE [flags]",
		Short: "Show a queue's backlog, jobs in flight, retries and dead letters",
		Long: `Show the state and the settings of a queue.

  backlog     unfinished jobs, including those in flight or delayed
  in flight   jobs that a worker holds
  delayed     failed jobs that are waiting for their backoff to end
  archiving   failed jobs whose dead letter has not been written yet
  dead        dead letters that have not been redriven
  expired     jobs that were deleted, as by retention, before a worker had finished them
  oldest      the age of the first unfinished job, by its timestamp

Apache Kafka does not count jobs in flight, delayed or archiving. An unknown value is empty. The
backlog and the expired jobs count offsets, which include transaction markers and compacted records.
Expired jobs that a worker has passed count until the queue is reset or the partition's leader
changes or restarts; the broker also logs them. Apache Kafka does not count those.

Piped output is tab-separated: queue, topics, workers, backlog, in flight, delayed, archiving,
oldest ms, dead, whether dead is only a lower bound, max deliveries, lock ms, backoff ms, backoff
max ms, dead-letter topic, expired.`,
		Example: cli.Examples(
			"odradek queues describe mail",
			"odradek queues describe mail --partitions",
			"odradek queues describe mail --json | jq .backlog",
		),
		Args: cli.Args(1, 1, "the queue"),
		RunE: func(command *cobra.Command, args []string) error {
			return o.run(command.Context(), args[0])
		},
	}
	command.Flags().BoolVar(&o.partitions, "partitions", false, "show a row for each partition")
	command.Flags().BoolVar(&o.workers, "workers", false, "show a row for each worker")
	o.asJSON = cli.JSONFlag(command)
	return command
}

func (o *queueDescribeOptions) run(ctx context.Context, name string) error {
	if o.partitions && o.workers {
		return cli.Usagef("--partitions and --workers are mutually exclusive")
	}
	return withQueue(ctx, o.Connector, name, func(c queueClients) error {
		q, err := c.Describe(ctx, name)
		if err = cmp.Or(err, ctx.Err()); err != nil {
			return err
		}
		for _, warning := range q.Warnings {
			fmt.Fprintf(o.Console.Err, "warning: %s\n", clierr.Message(warning))
		}
		switch {
		case o.workers:
			return o.Console.Print(workerRows(q), *o.asJSON)
		case o.partitions:
			rows := &cli.Table{Empty: "the queue has no partitions", Columns: slices.Concat(
				[]string{"topic", "partition", "start", "end"}, o.countColumns(), []string{"expired"})}
			for _, p := range q.Partitions {
				place := []any{p.Topic, p.Partition, cli.NonNegative(p.Start), cli.NonNegative(p.End)}
				rows.Add(slices.Concat(place, o.countCells(p.Counts), []any{cli.NonNegative(p.Expired)})...)
			}
			return o.Console.Print(rows, *o.asJSON)
		case o.forTerminal():
			return o.printOverview(q)
		}
		return o.Console.Print(o.summaryRow(q), *o.asJSON)
	})
}

func (o *queueDescribeOptions) forTerminal() bool { return o.Console.OutTerminal && !*o.asJSON }

func (o *queueDescribeOptions) countColumns() []string {
	columns := []string{"backlog", "in flight", "delayed", "archiving"}
	if o.forTerminal() {
		return append(columns, "oldest")
	}
	return append(columns, "oldest ms")
}

func (o *queueDescribeOptions) countCells(c queue.Counts) []any {
	cells := []any{cli.NonNegative(c.Backlog), cli.NonNegative(c.InFlight),
		cli.NonNegative(c.Delayed), cli.NonNegative(c.Archiving)}
	switch age := max(0, o.Console.Now().Sub(c.Oldest)); {
	case c.Oldest.IsZero():
		return append(cells, nil)
	case o.forTerminal():
		return append(cells, units.Elapsed(age))
	default:
		return append(cells, age.Milliseconds())
	}
}

func (o *queueDescribeOptions) summaryRow(q *queue.Queue) *cli.Table {
	row := slices.Concat([]any{q.Name, q.Topics, len(q.Workers)}, o.countCells(q.Total()),
		[]any{cli.NonNegative(q.Dead), q.DeadIsPartial})
	for _, config := range []string{
		queue.MaxDeliveries, queue.LockDuration, queue.Backoff, queue.BackoffMax,
	} {
		row = append(row, cli.NonNegative(numericConfig(q, config)))
	}
	row = append(row, q.Configs[queue.DeadLetterTopic].Value, cli.NonNegative(q.Total().Expired))
	return &cli.Table{
		Columns: slices.Concat([]string{"queue", "topics", "workers"}, o.countColumns(),
			[]string{"dead", "dead is partial", "max deliveries", "lock ms", "backoff ms",
				"backoff max ms", "dead letter topic", "expired"}),
		Rows: [][]any{row}}
}

func (o *queueDescribeOptions) printOverview(q *queue.Queue) error {
	fmt.Fprintln(o.Console.Out, cli.Escape(fmt.Sprintf("queue %s on %s, %s", q.Name,
		cmp.Or(strings.Join(q.Topics, ", "), "no topic"), units.Plural(int64(len(q.Workers)), "worker"))))
	if len(q.Configs) > 0 {
		fmt.Fprintln(o.Console.Out, cli.Escape(retryPolicy(q)))
	}
	fmt.Fprintln(o.Console.Out)
	total, dead := q.Total(), cli.NonNegative(q.Dead)
	if q.DeadIsPartial {
		dead = fmt.Sprintf("%d+", q.Dead)
	}
	rows := &cli.Table{Columns: append(o.countColumns(), "dead", "expired")}
	rows.Add(append(o.countCells(total), dead, total.Expired)...)
	if total.Expired <= 0 {
		rows.Drop("expired")
	}
	if total.Archiving <= 0 {
		rows.Drop("archiving")
	}
	err := o.Console.Print(rows, false)
	if total.Archiving > 0 {
		fmt.Fprintln(o.Console.Err, "hint: if jobs stay in archiving, the dead-letter topic is not "+
			"writable; the broker log has the cause")
	}
	if total.InFlight < 0 {
		fmt.Fprintln(o.Console.Err, "the broker did not report the jobs in flight or delayed")
	}
	return err
}

// retryPolicy describes how a queue retries.
func retryPolicy(q *queue.Queue) string {
	duration := func(config string) string {
		return (time.Duration(numericConfig(q, config)) * time.Millisecond).String()
	}
	backoff, failed := "no backoff", "failed jobs are discarded"
	if first := numericConfig(q, queue.Backoff); first > 0 {
		backoff = "backoff " + duration(queue.Backoff)
		if numericConfig(q, queue.BackoffMax) > first {
			backoff += ".." + duration(queue.BackoffMax)
		}
	}
	if topic := q.Configs[queue.DeadLetterTopic].Value; topic != "" {
		failed = "dead letters in " + topic
	}
	text := fmt.Sprintf("lock %s, %s, %s", duration(queue.LockDuration), backoff, failed)
	if limit := numericConfig(q, queue.MaxDeliveries); limit > 0 {
		text = fmt.Sprintf("at most %d deliveries, %s", limit, text)
	}
	return text
}

// numericConfig returns a numeric config, or -1 if the broker does not have it.
func numericConfig(q *queue.Queue, config string) int64 {
	n, err := strconv.ParseInt(q.Configs[config].Value, 10, 64)
	if err != nil {
		return -1
	}
	return n
}

func workerRows(q *queue.Queue) *cli.Table {
	rows := &cli.Table{Columns: []string{"member", "client", "host", "assigned"},
		Empty: "the queue has no workers"}
	for _, w := range q.Workers {
		rows.Add(w.MemberID, w.ClientID, strings.TrimPrefix(w.ClientHost, "/"),
			admin.AssignmentOf(w.Assignment))
	}
	return rows
}
