package groups

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"odradek/client/admin/impact"
	"odradek/client/admin/lag"
	"odradek/client/admin/queue"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/safety"
)

func queueDeleteCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "delete QUEUE [flags]",
		Short: "Delete a queue, but not its topics",
		Long: `Delete a queue's delivery state, settings and redrive progress. Stop its workers first.

Its topics and dead letters remain. A new queue on the same topics delivers their records again.`,
		Example: cli.Examples("odradek queues delete mail"),
		Args:    cli.Args(1, 1, "the queue"),
	}
	ifExists := command.Flags().Bool("if-exists", false, "succeed if the queue does not exist")
	asJSON := cli.JSONFlag(command)
	guard := safety.New(command, k.Console)
	command.RunE = func(command *cobra.Command, args []string) error {
		ctx, name := command.Context(), args[0]
		return withQueue(ctx, k, name, func(c queueClients) error {
			err := deleteQueue(ctx, k, guard, c, name)
			if err != nil && !errors.Is(err, queue.ErrNotFound) {
				return err
			} else if err != nil && !*ifExists {
				return c.notFound(ctx, name, "pass --if-exists to ignore a missing queue")
			}
			if !*asJSON {
				return nil
			}
			return k.Console.Print(&cli.Table{Columns: []string{"queue", "deleted"},
				Rows: [][]any{{name, err == nil && !guard.DryRun()}}}, true)
		})
	}
	return command
}

func deleteQueue(
	ctx context.Context, k *connection.Connector, guard *safety.Guard, c queueClients, name string,
) error {
	if _, err := c.PlanDelete(ctx, name); err != nil {
		return err
	}
	snapshot := impact.Observe(guard.Context(ctx), c.kafka, nil, name)
	found := impact.OfGroupDeletion(ctx, c.kafka, lag.Describe(ctx, c.kafka, name)...)
	found.Effects = append(found.Effects, "delete its settings and redrive progress")
	if approved, err := k.Approve(ctx, guard, safety.From(found)); !approved {
		return err
	}
	if err := snapshot.Verify(ctx); err != nil {
		return err
	}
	if err := c.Delete(ctx, name); err != nil {
		return err
	}
	fmt.Fprintf(k.Console.Err, "deleted queue %s; its topics remain\n", name)
	return nil
}
