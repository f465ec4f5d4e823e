package topics

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/selection"
)

func deleteCommand(k *connection.Connector) *cobra.Command {
	var ifExists bool
	command := &cobra.Command{
		Use:   "delete TOPIC... [flags]",
		Short: "Delete topics and their records",
		Example: cmdline.Examples(
			"odradek topics delete orders",
			"odradek topics delete orders invoices --if-exists",
		),
		Args: cmdline.Args(1, -1, "the topics to delete"),
	}
	command.Flags().BoolVar(&ifExists, "if-exists", false,
		"skip topics that do not exist")
	command.RunE = func(command *cobra.Command, names []string) error {
		return k.WithAdmin(command, func(ctx context.Context, adm *kadm.Client) error {
			deleted, err := adm.DeleteTopics(ctx, names...)
			if err != nil {
				return clierr.Wrap("delete topics", err)
			}
			var failed error
			for _, name := range names {
				response := deleted[name]
				switch {
				case response.Err == nil:
					fmt.Fprintf(k.Console.Err, "deleted %s\n", name)
				case !errors.Is(response.Err, kerr.UnknownTopicOrPartition):
					failed = errors.Join(failed,
						clierr.WrapResponse("delete topic "+name, response.Err, response.ErrMessage))
				case !ifExists:
					failed = errors.Join(failed, selection.UnknownTopic(ctx, adm, name,
						"`odradek topics list` shows the topics"))
				}
			}
			return failed
		})
	}
	return command
}
