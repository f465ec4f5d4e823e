package groups

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/client/admin/impact"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/safety"
	"odradek/cmd/odradek/internal/selection"
	"odradek/core/base/units"
)

func deleteCommand(k *connection.Connector) *cobra.Command {
	var ifExists bool
	command := &cobra.Command{
		Use:   "delete GROUP... [flags]",
		Short: "Delete groups and their committed offsets",
		Long: "Delete groups and their committed offsets. A group must be empty, so stop its members " +
			"first.\nIf one of the groups has members or does not exist, none is deleted.",
		Example: cli.Examples(
			"odradek groups delete payments",
			"odradek groups delete payments invoices --if-exists",
		),
		Args: cli.Args(1, -1, "the groups to delete"),
	}
	command.Flags().BoolVar(&ifExists, "if-exists", false,
		"ignore groups that do not exist")
	guard := safety.New(command, k.Console)
	command.RunE = func(command *cobra.Command, names []string) error {
		names = slices.Compact(slices.Sorted(slices.Values(names)))
		return k.WithChange(command, guard, func(
			ctx context.Context, client *kgo.Client,
		) (change connection.Change, err error) {
			groups, err := findIdle(ctx, client, names, ifExists)
			if err != nil || len(groups) == 0 {
				return change, err
			}
			change.Apply = impact.Observe(ctx, client, nil, names...).Then(
				func(ctx context.Context) error { return deleteGroups(ctx, k, client, groups, ifExists) })
			change.Impact = safety.From(impact.OfGroupDeletion(ctx, client, groups...))
			return change, nil
		})
	}
	return command
}

// findIdle describes groups, and fails if one is missing, has members or may not be deleted.
// A group that cannot be described is returned with its Err.
func findIdle(ctx context.Context, client *kgo.Client, names []string, ifExists bool) (
	groups []*admin.Group, failed error) {
	// The list also has the groups whose protocol is disabled, which are described as not found.
	listed := sync.OnceValue(func() map[string]bool {
		all, _ := admin.ListGroups(ctx, client, admin.GroupFilter{}) // a partial list is useful
		set := map[string]bool{}
		for _, g := range all {
			set[g.Name] = true
		}
		return set
	})
	for _, g := range impact.DescribeGroups(ctx, client, names...) {
		switch {
		case errors.Is(g.Err, kerr.GroupIDNotFound) && !listed()[g.Name]:
			if !ifExists {
				failed = errors.Join(failed, unknownGroup(ctx, client, g.Name))
			}
		case g.Active():
			failed = errors.Join(failed, clierr.Wrap("delete group "+g.Name, kerr.NonEmptyGroup))
		default:
			failed = errors.Join(failed, admin.CheckGroupDeletion(g.Name, g.Authorized))
			groups = append(groups, g)
		}
	}
	if failed != nil && len(groups) > 0 {
		failed = errors.Join(failed, errors.New("no group was deleted"))
	}
	return groups, failed
}

// deleteGroups deletes the groups that could not be described and, if that succeeds, the others.
func deleteGroups(ctx context.Context, k *connection.Connector, client *kgo.Client,
	groups []*admin.Group, ifExists bool) (failed error) {
	var doubtful, others []string
	for _, g := range groups {
		if g.Err != nil {
			doubtful = append(doubtful, g.Name)
		} else {
			others = append(others, g.Name)
		}
	}
	for _, names := range [][]string{doubtful, others} {
		if len(names) == 0 || failed != nil {
			continue
		}
		results, err := kadm.NewClient(client).DeleteGroups(ctx, names...)
		for _, name := range names {
			switch response, present := results[name]; {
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
	}
	return failed
}

func deleteOffsetsCommand(k *connection.Connector) *cobra.Command {
	var topics []string
	command := &cobra.Command{
		Use:   "delete-offsets GROUP --topic TOPIC... [flags]",
		Short: "Delete a group's committed offsets for selected topics",
		Long: `Delete a group's committed offsets for selected topics, so that they no longer count as
lag. This fails for a topic that a member of the group subscribes to.`,
		Example: cli.Examples(
			"odradek groups delete-offsets payments --topic orders",
			"odradek groups delete-offsets payments --topic orders:0,2-4 --topic refunds",
		),
		Args: cli.Args(1, 1, "the group"),
	}
	command.Flags().StringArrayVarP(&topics, "topic", "t", nil,
		"select a `TOPIC` or some partitions, as in orders:0,2-4;\nmay be repeated")
	guard := safety.New(command, k.Console)
	command.RunE = func(command *cobra.Command, args []string) error {
		if len(topics) == 0 {
			return cli.Usagef("specify --topic TOPIC or --topic TOPIC:0,2")
		}
		selections, err := selection.ParseTopicFlags(topics)
		if err != nil {
			return err
		}
		return k.WithChange(command, guard, func(
			ctx context.Context, client *kgo.Client,
		) (change connection.Change, err error) {
			group, err := describeExisting(ctx, client, args[0])
			if err != nil {
				return change, err
			}
			set, err := deletableOffsets(group, selections)
			if err != nil {
				return change, err
			}
			if err := admin.CheckOffsetChange(ctx, kadm.NewClient(client), set); err != nil {
				return change, err
			}
			change.Impact = safety.From(impact.OfOffsetDeletion(group, selections))
			change.Apply = impact.Observe(ctx, client, set.Topics(), group.Name).Then(
				func(ctx context.Context) error { return deleteOffsets(ctx, k, client, group.Name, set) })
			return change, nil
		})
	}
	return command
}

// deletableOffsets returns the selected partitions that have an offset. It fails if a selection has
// none, or if a member reads its topic.
func deletableOffsets(g *admin.Group, selections []admin.TopicPartitions) (kadm.TopicsSet, error) {
	set := kadm.TopicsSet{}
	for _, s := range selections {
		found := false
		for _, p := range g.Partitions {
			if p.Committed >= 0 && s.Contains(p.Topic, p.Partition) {
				set.Add(p.Topic, p.Partition)
				found = true
			}
		}
		if !found {
			return nil, &cli.Error{
				Message: fmt.Sprintf("group %s has no committed offsets for %s", g.Name, s),
				Hint:    "`odradek groups describe " + g.Name + "` shows its offsets"}
		}
		for _, m := range g.Members {
			if slices.Contains(m.Subscribed, s.Topic) || slices.ContainsFunc(m.Assigned,
				func(t admin.TopicPartitions) bool { return t.Topic == s.Topic }) {
				return nil, clierr.Wrap("delete the offsets of "+s.Topic, kerr.GroupSubscribedToTopic)
			}
		}
	}
	return set, nil
}

func deleteOffsets(ctx context.Context, k *connection.Connector, client *kgo.Client, group string,
	set kadm.TopicsSet) error {
	responses, err := kadm.NewClient(client).DeleteOffsets(ctx, group, set)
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
