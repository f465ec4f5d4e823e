package groups

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/selection"
)

// Command returns `odradek groups`.
func Command(c *cli.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "groups",
		Short: "Show consumer groups and their lag, reset offsets, delete groups",
		Long: "Show consumer groups and their lag, reset committed offsets, and delete groups.\n\nA " +
			"group is created when its first member joins, as with `odradek consume TOPIC --group GROUP`.",
		Example: cli.Examples(
			"odradek groups list",
			"odradek groups describe payments                     # lag, members, assignments",
			"odradek groups reset-offsets payments --topic orders --to earliest",
			"odradek groups delete payments",
		),
	}
	k := connection.Register(c, command)
	return cli.Group(command,
		listCommand(k),
		describeCommand(k),
		resetOffsetsCommand(k),
		deleteCommand(k),
		deleteOffsetsCommand(k),
	)
}

// errUnknownGroup is the cause of the errors that unknownGroup returns.
var errUnknownGroup = errors.New("group does not exist")

// unknownGroup explains a GROUP_ID_NOT_FOUND error, and suggests a similar group name if there is
// one.
func unknownGroup(ctx context.Context, client *kgo.Client, name string) error {
	f := &cli.Error{
		Message: fmt.Sprintf("group %q does not exist", name),
		Hint:    "`odradek groups list` shows the groups",
		Cause:   errUnknownGroup,
	}
	listed, err := admin.ListGroups(ctx, client, admin.GroupFilter{})
	if err != nil {
		return f
	}
	var known []string
	for _, g := range listed {
		if g.Name == name && g.Type == "Consumer" {
			f.Message = fmt.Sprintf("group %s uses the consumer protocol, which is disabled on the broker",
				name)
			f.Hint = "add consumer to group.coordinator.rebalance.protocols; Apache Kafka also requires " +
				"group.version=1, which `odradek features upgrade` sets"
			return f
		}
		if g.Name == name {
			f.Message = fmt.Sprintf("%s is a %s group, which the broker did not describe", name, g.Type)
			f.Hint = "check share.version, streams.version and group.coordinator.rebalance.protocols"
			return f
		}
		known = append(known, g.Name)
	}
	if best := cli.Suggest(name, known); best != "" {
		f.Hint = fmt.Sprintf("did you mean %s? Otherwise %s", best, f.Hint)
	}
	return f
}

// groupError returns the error for a rejected group request.
func groupError(
	ctx context.Context, client *kgo.Client, op, name string, err error, message string,
) error {
	if errors.Is(err, kerr.GroupIDNotFound) {
		return unknownGroup(ctx, client, name)
	}
	return clierr.WrapResponse(op, err, message)
}

// selectionFlags select partitions of a group.
type selectionFlags struct {
	topics []string
	all    bool
}

func (s *selectionFlags) register(command *cobra.Command, all string) {
	flags := command.Flags()
	flags.StringArrayVarP(&s.topics, "topic", "t", nil,
		"select a `TOPIC` or some partitions, as in orders:0,2-4;\nmay be repeated")
	flags.BoolVar(&s.all, "all-topics", false, all)
}

// parse returns the selection, or nil for --all-topics.
func (s *selectionFlags) parse() ([]admin.TopicPartitions, error) {
	switch {
	case s.all && len(s.topics) > 0:
		return nil, cli.Usagef("--topic and --all-topics are mutually exclusive")
	case s.all:
		return nil, nil
	case len(s.topics) == 0:
		return nil, cli.Usagef("specify --topic TOPIC, --topic TOPIC:0,2 or --all-topics")
	}
	return selection.ParseTopicFlags(s.topics)
}

// describeExisting describes one group. It fails if the group does not exist or cannot have
// committed offsets.
func describeExisting(ctx context.Context, client *kgo.Client, name string) (*admin.Group, error) {
	if err := admin.AwaitCoordinator(ctx, client, name); err != nil {
		return nil, err
	}
	described, err := admin.DescribeCommitted(ctx, client, []string{name})
	if err != nil {
		return nil, err
	}
	if err := described[name].Err; err != nil {
		return nil, groupError(ctx, client, "describe group "+name, name, err, "")
	}
	if described[name].Type == "Share" {
		return nil, &cli.Error{Message: name + " is a share group, which has no committed offsets",
			Hint: "see `odradek queues --help`"}
	}
	return described[name], nil
}
