package topics

import (
	"context"
	"strings"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/odradek/internal/cli/cmdline"
	"odradek/cmd/odradek/internal/cli/connection"
	"odradek/cmd/odradek/internal/cli/console"
	"odradek/cmd/odradek/internal/cli/selection"
	"odradek/core/kafka"
	"odradek/internal/admin"
)

func listCommand(k *connection.Connector) *cobra.Command {
	var all bool
	command := &cobra.Command{
		Use:   "list [FILTER] [flags]",
		Short: "List topics, with their partitions and replicas",
		Long: `List topics, with their partitions and replicas.

Piped output is tab-separated: name, partitions, replicas, id.`,
		Example: cmdline.Examples(
			"odradek topics list",
			"odradek topics list order      # names containing order",
			"odradek topics list | cut -f1  # names only",
		),
		Args: cmdline.Args(0, 1, "a name filter"),
	}
	asJSON := console.JSONFlag(command)
	command.Flags().BoolVarP(&all, "all", "a", false, "include internal topics, such as "+
		"__consumer_offsets")
	command.RunE = func(command *cobra.Command, args []string) error {
		return k.WithClients(command, func(ctx context.Context, cl *kgo.Client, adm *kadm.Client) error {
			_, details, err := selection.Topics(ctx, adm)
			if err != nil {
				return err
			}
			additions := admin.ReadAdditions(ctx, admin.AnyBroker(cl), details...)
			part := strings.Join(args, "")
			rows := &console.Table{
				Columns: []string{"topic", "partitions", "replicas", "id"},
				Empty:   "no topics; create one with `odradek topics create NAME`",
			}
			for _, d := range details {
				if strings.Contains(d.Topic, part) && (all || !d.IsInternal) {
					rows.Add(d.Topic, len(d.Partitions), additions.ReplicationFactor(d),
						kafka.TopicID(d.ID).String())
				}
			}
			return k.Console.Print(rows, *asJSON)
		})
	}
	return command
}
