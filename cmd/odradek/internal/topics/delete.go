package topics

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin/impact"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/safety"
	"odradek/cmd/odradek/internal/selection"
)

func deleteCommand(k *connection.Connector) *cobra.Command {
	var ifExists bool
	command := &cobra.Command{
		Use:   "delete TOPIC... [flags]",
		Short: "Delete topics and their records",
		Long: `Delete topics and their records. The command shows what they hold and which groups read
them, and asks on a terminal. If one of the topics does not exist, none is deleted.`,
		Example: cli.Examples(
			"odradek topics delete orders",
			"odradek topics delete orders invoices --if-exists",
		),
		Args: cli.Args(1, -1, "the topics to delete"),
	}
	command.Flags().BoolVar(&ifExists, "if-exists", false,
		"skip topics that do not exist")
	guard := safety.New(command, k.Console, safety.Force("allow deleting an internal topic"))
	command.RunE = func(command *cobra.Command, names []string) error {
		return k.WithChange(command, guard, func(
			ctx context.Context, client *kgo.Client,
		) (change connection.Change, err error) {
			topics, missing, err := impact.FindTopics(ctx, client, names)
			for _, name := range missing {
				if strings.ContainsAny(name, ",*?+|[ \n") {
					err = errors.Join(err, fmt.Errorf("delete topic %q: lists and patterns are not supported; "+
						"name each topic separately", name))
				} else if !ifExists {
					err = errors.Join(err, selection.UnknownTopic(ctx, kadm.NewClient(client), name,
						"`odradek topics list` shows the topics"+skipHint(len(topics))))
				}
			}
			if err != nil || len(topics) == 0 {
				return change, err
			}
			snapshot := impact.ObserveDeletion(ctx, client, topics)
			change.Apply = snapshot.Then(func(ctx context.Context) error {
				deleted, err := impact.DeleteTopics(ctx, client, topics)
				for _, name := range deleted {
					fmt.Fprintf(k.Console.Err, "deleted %s\n", name)
				}
				return err
			})
			change.Impact = safety.From(impact.OfTopicDeletion(ctx, client, topics))
			return change, nil
		})
	}
	return command
}

func skipHint(existing int) string {
	if existing == 0 {
		return ""
	}
	return ". Nothing was deleted; pass --if-exists to delete the others"
}
