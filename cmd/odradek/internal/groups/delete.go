package groups

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/selection"
	"odradek/internal/app/admin"
	"odradek/internal/base/units"
)

func deleteCommand(k *connection.Connector) *cobra.Command {
	var ifExists bool
	command := &cobra.Command{
		Use:   "delete GROUP... [flags]",
		Short: "Delete groups and their committed offsets",
		Long: "Delete groups and their committed offsets. A group must be empty, so stop its members " +
			"first.",
		Example: cmdline.Examples(
			"odradek groups delete payments",
			"odradek groups delete payments invoices --if-exists",
		),
		Args: cmdline.Args(1, -1, "the groups to delete"),
	}
	command.Flags().BoolVar(&ifExists, "if-exists", false,
		"ignore groups that do not exist")
	command.RunE = func(command *cobra.Command, names []string) error {
		return k.WithClients(command, func(
			ctx context.Context, client *kgo.Client, adm *kadm.Client,
		) error {
			results, err := adm.DeleteGroups(ctx, names...)
			if err != nil && len(results) == 0 {
				return clierr.Wrap("delete groups", err)
			}
			var failed error
			for _, name := range names {
				response, present := results[name]
				switch {
				case !present:
					failed = errors.Join(failed,
						clierr.Wrap("delete group "+name, cmp.Or(err, clierr.ErrMissingResult)))
				case response.Err == nil:
					fmt.Fprintf(k.Console.Err, "deleted %s\n", name)
				case ifExists && errors.Is(response.Err, kerr.GroupIDNotFound):
				default:
					failed = errors.Join(failed, groupError(ctx, client, "delete group "+name, name,
						response.Err, response.ErrMessage))
				}
			}
			return failed
		})
	}
	return command
}

func deleteOffsetsCommand(k *connection.Connector) *cobra.Command {
	var topics []string
	command := &cobra.Command{
		Use:   "delete-offsets GROUP --topic TOPIC... [flags]",
		Short: "Delete a group's committed offsets for selected topics",
		Long: `Delete a group's committed offsets for selected topics, so that they no longer count as
lag. This fails for a topic that a member of the group subscribes to.`,
		Example: cmdline.Examples(
			"odradek groups delete-offsets payments --topic orders",
			"odradek groups delete-offsets payments --topic orders:0,2-4 --topic refunds",
		),
		Args: cmdline.Args(1, 1, "the group"),
	}
	command.Flags().StringArrayVarP(&topics, "topic", "t", nil,
		"select a `TOPIC` or some partitions, as in orders:0,2-4;\nmay be repeated")
	command.RunE = func(command *cobra.Command, args []string) error {
		if len(topics) == 0 {
			return clierr.Usagef("specify --topic TOPIC or --topic TOPIC:0,2")
		}
		selections, err := selection.ParseTopicFlags(topics)
		if err != nil {
			return err
		}
		remove := func(ctx context.Context, client *kgo.Client, adm *kadm.Client) error {
			return deleteOffsets(ctx, k, client, adm, args[0], selections)
		}
		return k.WithClients(command, remove)
	}
	return command
}

func deleteOffsets(
	ctx context.Context, k *connection.Connector, client *kgo.Client, adm *kadm.Client, group string,
	selections []admin.TopicPartitions,
) error {
	committed, err := describeExisting(ctx, client, group)
	if err != nil {
		return err
	}
	set := kadm.TopicsSet{}
	for _, s := range selections {
		found := false
		for _, p := range committed.Partitions {
			if p.Committed >= 0 && s.Contains(p.Topic, p.Partition) {
				set.Add(p.Topic, p.Partition)
				found = true
			}
		}
		if !found {
			return &clierr.Error{Message: fmt.Sprintf("group %s has no committed offsets for %s", group, s),
				Hint: "`odradek groups describe " + group + "` shows its offsets"}
		}
	}
	responses, err := adm.DeleteOffsets(ctx, group, set)
	if err != nil {
		return groupError(ctx, client, "delete offsets of group "+group, group, err, "")
	}
	deleted := map[string]int64{}
	var failed error
	for _, t := range admin.AssignmentOf(set) {
		for _, partition := range t.Partitions {
			err, present := responses.Lookup(t.Topic, partition)
			if err == nil && present {
				deleted[t.Topic]++
				continue
			}
			failed = errors.Join(failed, clierr.Wrap(fmt.Sprintf("delete the offset of %s partition %d",
				t.Topic, partition), cmp.Or(err, clierr.ErrMissingResult)))
		}
		if n := deleted[t.Topic]; n > 0 {
			fmt.Fprintf(k.Console.Err, "deleted %s of %s\n", units.Plural(n, "offset"), t.Topic)
		}
	}
	return failed
}
