package topics

import (
	"context"
	"strings"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/selection"
	"odradek/core/kafka"
)

func listCommand(k *connection.Connector) *cobra.Command {
	var all bool
	command := &cobra.Command{
		Use:   "list [FILTER] [flags]",
		Short: "List topics, with their partitions and replicas",
		Long: `List topics, with their partitions and replicas.

Piped output is tab-separated: name, partitions, replicas, id.`,
		Example: cli.Examples(
			"odradek topics list",
			"odradek topics list order      # names containing order",
			"odradek topics list | cut -f1  # names only",
		),
		Args: cli.Args(0, 1, "a name filter"),
	}
	asJSON := cli.JSONFlag(command)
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
			rows := &cli.Table{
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
