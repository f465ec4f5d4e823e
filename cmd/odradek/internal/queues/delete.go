package queues

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/console"
	"odradek/internal/app/admin/queue"
)

func deleteCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "delete QUEUE [flags]",
		Short: "Delete a queue, but not its topics",
		Long: `Delete a queue's delivery state, settings and redrive progress. Stop its workers first.

Its topics and dead letters remain. A new queue on the same topics delivers their records again.`,
		Example: cmdline.Examples("odradek queues delete mail"),
		Args:    cmdline.Args(1, 1, "the queue"),
	}
	ifExists := command.Flags().Bool("if-exists", false, "succeed if the queue does not exist")
	asJSON := console.JSONFlag(command)
	command.RunE = func(command *cobra.Command, args []string) error {
		ctx, name := command.Context(), args[0]
		return withQueue(ctx, k, name, func(c clients) error {
			err := c.Delete(ctx, name)
			if err == nil {
				fmt.Fprintf(k.Console.Err, "deleted queue %s; its topics remain\n", name)
			} else if !errors.Is(err, queue.ErrNotFound) {
				return err
			} else if !*ifExists {
				return c.notFound(ctx, name, "pass --if-exists to ignore a missing queue")
			}
			if !*asJSON {
				return nil
			}
			return k.Console.Print(&console.Table{Columns: []string{"queue", "deleted"},
				Rows: [][]any{{name, err == nil}}}, true)
		})
	}
	return command
}
