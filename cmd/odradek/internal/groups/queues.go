package groups

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/client/admin/queue"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/selection"
)

// QueuesCommand returns `odradek queues`.
func QueuesCommand(c *cli.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "queues",
		Short: "Create job queues, run workers, retry dead letters",
		Long: `Create job queues, run workers and retry dead letters.

A queue is a share group. Each record of its topics is a job, which one worker at a time holds and
acknowledges. A failed job is retried without blocking the others. Any Kafka producer can add jobs,
and any share consumer can be a worker.`,
		Example: cli.Examples(
			"odradek queues create mail --topic jobs",
			"echo hello | odradek produce jobs",
			"odradek queues work mail --concurrency 8 -- ./send-mail",
			"odradek queues describe mail",
			"odradek queues redrive mail",
		),
	}
	k := connection.Register(c, command)
	return cli.Group(command, queueCreateCommand(k), workCommand(k), queueListCommand(k),
		queueDescribeCommand(k), redriveCommand(k), queueAlterCommand(k), queueResetCommand(k),
		queueDeleteCommand(k))
}

// queueClients holds a queue client and the underlying Kafka client.
type queueClients struct {
	*queue.Client
	kafka *kgo.Client
}

// withQueueClients runs body with clients for a cluster that supports queues.
func withQueueClients(ctx context.Context, k *connection.Connector,
	body func(queueClients) error) error {
	client, err := k.NewClient(ctx, queue.ClientOptions()...)
	if err != nil {
		return err
	}
	defer client.Close()
	c := queueClients{queue.NewClient(client), client}
	if err = c.CheckSupport(ctx); err == nil {
		err = body(c)
	}
	if err != nil && ctx.Err() != nil {
		return cli.ErrInterrupted
	}
	return err
}

// withQueue is like connect for a command on one queue, and adds hints to its errors.
func withQueue(
	ctx context.Context, k *connection.Connector, name string, body func(queueClients) error,
) error {
	if strings.TrimSpace(name) == "" {
		return cli.Usagef("the queue name must not be empty")
	}
	return withQueueClients(ctx, k, func(c queueClients) error {
		return c.explain(ctx, name, body(c))
	})
}

func (c queueClients) explain(ctx context.Context, name string, err error) error {
	f := &cli.Error{Cause: err}
	switch {
	case errors.Is(err, queue.ErrNotFound):
		return c.notFound(ctx, name,
			fmt.Sprintf("create it with `odradek queues create %s --topic TOPIC`", name))
	case errors.Is(err, queue.ErrDefaultTopic):
		f.Message = clierr.Message(err)
		f.Hint = "name the topic for failed jobs with --dead-letters TOPIC, or discard them with " +
			"--dead-letters off"
	case errors.Is(err, queue.ErrTopicNotFound):
		f.Message = err.Error()
		f.Hint = "check the name with `odradek topics list`, or run `odradek topics create` first"
	case errors.Is(err, queue.ErrNoDeadLetterTopic):
		f.Message = fmt.Sprintf("queue %s has no dead-letter topic", name)
		f.Hint = fmt.Sprintf("keep future failures with `odradek queues alter %s --dead-letters "+
			"dlq.NAME`, or replay jobs with `odradek queues reset`", name)
	case errors.Is(err, kerr.NonEmptyGroup):
		f.Message = clierr.Message(err)
		f.Hint = fmt.Sprintf("stop the workers first; `odradek queues describe %s --workers` shows "+
			"them. A crashed worker is removed after its session timeout", name)
	case errors.Is(err, kerr.InvalidConfig):
		f.Message = clierr.Message(err)
		f.Message += c.LimitValue(ctx, f.Message)
		f.Hint = "`odradek queues create --help` shows the valid settings"
	default:
		return err
	}
	return f
}

// notFound returns the error for a missing queue, with remedy as its hint. If a group of another
// type has that name, the error reports that instead.
func (c queueClients) notFound(ctx context.Context, name, remedy string) error {
	if kind := admin.GroupType(ctx, c.kafka, name); kind != "" && kind != "share" {
		return &cli.Error{Message: fmt.Sprintf("%s is a %s group, not a queue", name, kind),
			Hint: fmt.Sprintf("see `odradek groups describe %s`; a queue needs a name of its own", name)}
	}
	known, _ := c.Names(ctx) // on error, there is just no spelling suggestion
	if best := cli.Suggest(name, known); best != "" {
		remedy = fmt.Sprintf("did you mean %s? Otherwise %s", best, remedy)
	}
	return &cli.Error{Message: fmt.Sprintf("queue %q does not exist", name), Hint: remedy}
}

// parsePosition parses the value of a flag that selects start offsets.
func parsePosition(flag, text string, now time.Time) (admin.ResetRule, error) {
	at, err := selection.ParsePosition(flag, text, now)
	return at.ResetRule(), err
}
