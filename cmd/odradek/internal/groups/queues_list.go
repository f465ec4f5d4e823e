package groups

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"odradek/client/admin/queue"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
)

func queueListCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "list [SUBSTRING] [flags]",
		Short: "List queues, with their workers and backlog",
		Long: `List queues, including share groups that other clients created.

Piped output is tab-separated: queue, topics, workers, backlog.`,
		Example: cli.Examples("odradek queues list", "odradek queues list mail --json"),
		Args:    cli.Args(0, 1, "part of a name"),
	}
	asJSON := cli.JSONFlag(command)
	command.RunE = func(command *cobra.Command, args []string) error {
		ctx := command.Context()
		return withQueueClients(ctx, k, func(c queueClients) error {
			rows := &cli.Table{Columns: []string{"queue", "topics", "workers", "backlog"},
				Empty: "no queues; create one with `odradek queues create NAME --topic TOPIC`"}
			names, failed := c.Names(ctx)
			for _, name := range names {
				if !strings.Contains(name, strings.Join(args, "")) {
					continue
				}
				if q, err := c.Summarize(ctx, name); err == nil {
					rows.Add(name, q.Topics, len(q.Workers), cli.NonNegative(q.Total().Backlog))
					for _, warning := range q.Warnings {
						fmt.Fprintf(k.Console.Err, "warning: queue %s: %s\n", name, clierr.Message(warning))
					}
				} else if !errors.Is(err, queue.ErrNotFound) {
					rows.Add(name, nil, nil, nil)
					failed = errors.Join(failed, err)
				}
			}
			return cmp.Or(k.Console.Print(rows, *asJSON), failed)
		})
	}
	return command
}
