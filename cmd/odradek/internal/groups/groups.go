package groups

import (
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
	"odradek/cmd/odradek/internal/console"
	"odradek/cmd/odradek/internal/selection"
	"odradek/internal/admin"
)

// Command returns `odradek groups`.
func Command(c *console.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "groups",
		Short: "Show consumer groups and their lag, reset offsets, delete groups",
		Long: `Show consumer groups and their lag, reset the offsets they committed, delete groups.

A group is made by its first member: ` + "`odradek consume TOPIC --group GROUP`" + ` joins one.`,
		Example: cmdline.Examples(
			"odradek groups list",
			"odradek groups describe payments                     # lag, members, assignments",
			"odradek groups reset-offsets payments --topic orders --to earliest",
			"odradek groups delete payments",
		),
	}
	k := connection.Register(c, command)
	return cmdline.Group(command,
		groupsListCommand(k),
		groupsDescribeCommand(k),
		groupsResetOffsetsCommand(k),
		groupsDeleteCommand(k),
		groupsDeleteOffsetsCommand(k),
	)
}

// errUnknownGroup is what unknownGroup's errors wrap.
var errUnknownGroup = errors.New("there is no such group")

// unknownGroup is the error for a group that does not exist, with the name of one
// that does if it looks like a slip.
func unknownGroup(ctx context.Context, client *kgo.Client, name string) error {
	f := &clierr.Error{
		Message: fmt.Sprintf("there is no group %q", name),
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
			f.Message = fmt.Sprintf("%s speaks the consumer protocol, which the broker does not serve",
				name)
			f.Hint = "group.coordinator.rebalance.protocols must name it; Apache Kafka also needs " +
				"group.version=1, which `kafka-features.sh upgrade` sets"
			return f
		}
		if g.Name == name {
			f.Message = fmt.Sprintf("%s is a %s group, and no group of consumers", name, g.Type)
			f.Hint = "these commands show groups of the classic and the consumer protocol"
			return f
		}
		known = append(known, g.Name)
	}
	if best := cmdline.Suggest(name, known); best != "" {
		f.Hint = fmt.Sprintf("did you mean %s? Otherwise %s", best, f.Hint)
	}
	return f
}

// groupFault is the error for a request about a group that was refused.
func groupFault(
	ctx context.Context, client *kgo.Client, about, name string, err error, message string,
) error {
	if errors.Is(err, kerr.GroupIDNotFound) {
		return unknownGroup(ctx, client, name)
	}
	return clierr.WrapResponse(about, err, message)
}

// selectionFlags let a person say which partitions of a group are meant.
type selectionFlags struct {
	topics []string
	all    bool
}

func (s *selectionFlags) register(command *cobra.Command, all string) {
	flags := command.Flags()
	flags.StringArrayVarP(&s.topics, "topic", "t", nil,
		"a `TOPIC`, or some of its partitions as orders:0,2-4;\nmay be repeated")
	flags.BoolVar(&s.all, "all-topics", false, all)
}

// parse is what was meant; nil stands for all topics of the group.
func (s *selectionFlags) parse() ([]admin.TopicPartitions, error) {
	switch {
	case s.all && len(s.topics) > 0:
		return nil, clierr.Usagef("--topic and --all-topics exclude each other")
	case s.all:
		return nil, nil
	case len(s.topics) == 0:
		return nil, clierr.Usagef("say of which topics: --topic TOPIC, --topic TOPIC:0,2 or --all-topics")
	}
	return selection.ParseTopicFlags(s.topics)
}

// mustDescribe is admin.DescribeGroups for one group that must exist.
func mustDescribe(
	ctx context.Context, client *kgo.Client, adm *kadm.Client, name string,
) (*admin.Group, error) {
	described, err := admin.DescribeGroups(ctx, adm, []string{name})
	if err != nil {
		return nil, err
	}
	if err := described[name].Err; err != nil {
		return nil, groupFault(ctx, client, "ask for group "+name, name, err, "")
	}
	return described[name], nil
}
