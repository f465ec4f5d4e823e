package queues

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"odradek/cmd/odradek/internal/cli/clierr"
	"odradek/cmd/odradek/internal/cli/cmdline"
	"odradek/cmd/odradek/internal/cli/connection"
	"odradek/cmd/odradek/internal/cli/console"
	"odradek/internal/admin"
	"odradek/internal/admin/queue"
	"odradek/internal/base/units"
)

type describeOptions struct {
	*connection.Connector
	partitions, workers bool
	asJSON              *bool
}

func describeCommand(k *connection.Connector) *cobra.Command {
	o := &describeOptions{Connector: k}
	command := &cobra.Command{
		Use:   "describe QUEUE [flags]",
		Short: "Show a queue's backlog, jobs in flight, retries and dead letters",
		Long: `Show the state and the settings of a queue.

  backlog     unfinished jobs, including those in flight or delayed
  in flight   jobs that a worker holds
  delayed     failed jobs that are waiting for their backoff to end
  archiving   failed jobs whose dead letter has not been written yet
  dead        dead letters that have not been redriven
  oldest      the age of the first unfinished job, by its timestamp

Apache Kafka does not count jobs in flight, delayed or archiving. An unknown value is empty.

Piped output is tab-separated: queue, topics, workers, backlog, in flight, delayed, archiving,
oldest ms, dead, whether dead is only a lower bound, max deliveries, lock ms, backoff ms, backoff
max ms, dead-letter topic.`,
		Example: cmdline.Examples(
			"odradek queues describe mail",
			"odradek queues describe mail --partitions",
			"odradek queues describe mail --json | jq .backlog",
		),
		Args: cmdline.Args(1, 1, "the queue"),
		RunE: func(command *cobra.Command, args []string) error {
			return o.run(command.Context(), args[0])
		},
	}
	command.Flags().BoolVar(&o.partitions, "partitions", false, "show a row for each partition")
	command.Flags().BoolVar(&o.workers, "workers", false, "show a row for each worker")
	o.asJSON = console.JSONFlag(command)
	return command
}

func (o *describeOptions) run(ctx context.Context, name string) error {
	if o.partitions && o.workers {
		return clierr.Usagef("--partitions and --workers are mutually exclusive")
	}
	return withQueue(ctx, o.Connector, name, func(c clients) error {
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
			rows := &console.Table{Empty: "the queue has no partitions",
				Columns: append([]string{"topic", "partition", "start", "end"}, o.countColumns()...)}
			for _, p := range q.Partitions {
				rows.Add(append([]any{p.Topic, p.Partition, console.NonNegative(p.Start),
					console.NonNegative(p.End)}, o.countCells(p.Counts)...)...)
			}
			return o.Console.Print(rows, *o.asJSON)
		case o.forTerminal():
			return o.printOverview(q)
		}
		return o.Console.Print(o.summaryRow(q), *o.asJSON)
	})
}

func (o *describeOptions) forTerminal() bool { return o.Console.OutTerminal && !*o.asJSON }

func (o *describeOptions) countColumns() []string {
	columns := []string{"backlog", "in flight", "delayed", "archiving"}
	if o.forTerminal() {
		return append(columns, "oldest")
	}
	return append(columns, "oldest ms")
}

func (o *describeOptions) countCells(c queue.Counts) []any {
	cells := []any{console.NonNegative(c.Backlog), console.NonNegative(c.InFlight),
		console.NonNegative(c.Delayed), console.NonNegative(c.Archiving)}
	switch age := max(0, o.Console.Now().Sub(c.Oldest)); {
	case c.Oldest.IsZero():
		return append(cells, nil)
	case o.forTerminal():
		return append(cells, units.Elapsed(age))
	default:
		return append(cells, age.Milliseconds())
	}
}

func (o *describeOptions) summaryRow(q *queue.Queue) *console.Table {
	row := slices.Concat([]any{q.Name, q.Topics, len(q.Workers)}, o.countCells(q.Total()),
		[]any{console.NonNegative(q.Dead), q.DeadIsPartial})
	for _, config := range []string{
		queue.MaxDeliveries, queue.LockDuration, queue.Backoff, queue.BackoffMax,
	} {
		row = append(row, console.NonNegative(number(q, config)))
	}
	return &console.Table{
		Columns: slices.Concat([]string{"queue", "topics", "workers"}, o.countColumns(),
			[]string{"dead", "dead is partial", "max deliveries", "lock ms", "backoff ms",
				"backoff max ms", "dead letter topic"}),
		Rows: [][]any{append(row, q.Configs[queue.DeadLetterTopic].Value)}}
}

func (o *describeOptions) printOverview(q *queue.Queue) error {
	fmt.Fprintln(o.Console.Out, console.Escape(fmt.Sprintf("queue %s on %s, %s", q.Name,
		cmp.Or(strings.Join(q.Topics, ", "), "no topic"), units.Plural(int64(len(q.Workers)), "worker"))))
	if len(q.Configs) > 0 {
		fmt.Fprintln(o.Console.Out, console.Escape(policy(q)))
	}
	fmt.Fprintln(o.Console.Out)
	total, dead := q.Total(), console.NonNegative(q.Dead)
	if q.DeadIsPartial {
		dead = fmt.Sprintf("%d+", q.Dead)
	}
	rows := &console.Table{Columns: append(o.countColumns(), "dead")}
	rows.Add(append(o.countCells(total), dead)...)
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

// policy describes how a queue retries.
func policy(q *queue.Queue) string {
	duration := func(config string) string {
		return (time.Duration(number(q, config)) * time.Millisecond).String()
	}
	backoff, failed := "no backoff", "failed jobs are discarded"
	if first := number(q, queue.Backoff); first > 0 {
		backoff = "backoff " + duration(queue.Backoff)
		if number(q, queue.BackoffMax) > first {
			backoff += ".." + duration(queue.BackoffMax)
		}
	}
	if topic := q.Configs[queue.DeadLetterTopic].Value; topic != "" {
		failed = "dead letters in " + topic
	}
	text := fmt.Sprintf("lock %s, %s, %s", duration(queue.LockDuration), backoff, failed)
	if limit := number(q, queue.MaxDeliveries); limit > 0 {
		text = fmt.Sprintf("at most %d deliveries, %s", limit, text)
	}
	return text
}

// number returns a numeric config, or -1 if the broker does not have it.
func number(q *queue.Queue, config string) int64 {
	n, err := strconv.ParseInt(q.Configs[config].Value, 10, 64)
	if err != nil {
		return -1
	}
	return n
}

func workerRows(q *queue.Queue) *console.Table {
	rows := &console.Table{Columns: []string{"member", "client", "host", "assigned"},
		Empty: "the queue has no workers"}
	for _, w := range q.Workers {
		rows.Add(w.MemberID, w.ClientID, strings.TrimPrefix(w.ClientHost, "/"),
			admin.AssignmentOf(w.Assignment))
	}
	return rows
}
