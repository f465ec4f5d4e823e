package groups

import (
	"context"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/client/admin/lag"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
)

// The group states and types, in Kafka's spelling.
var (
	groupStates = []string{"Empty", "PreparingRebalance", "CompletingRebalance", "Assigning",
		"Reconciling", "Stable", "NotReady", "Dead"}
	groupTypes = []string{"Classic", "Consumer", "Share", "Streams"}
)

func listCommand(k *connection.Connector) *cobra.Command {
	var given admin.GroupFilter
	var withLag bool
	command := &cobra.Command{
		Use:   "list [SUBSTRING] [flags]",
		Short: "List groups, with their types and states",
		Long: `List groups with their types and states. The type is Classic, Consumer (KIP-848),
Share (a queue) or Streams. --lag adds each group's member count and total lag.

Piped output is tab-separated: group, type, protocol, state, coordinator; --lag adds members, lag.`,
		Example: cli.Examples(
			"odradek groups list",
			"odradek groups list pay --lag                # names that contain pay",
			"odradek groups list --state empty,stable",
			"odradek groups list --type consumer --json",
			"odradek groups list | cut -f1                # names only",
		),
		Args: cli.Args(0, 1, "part of a name"),
	}
	asJSON := cli.JSONFlag(command)
	flags := command.Flags()
	flags.StringSliceVar(&given.States, "state", nil,
		"only groups in these `STATES`: empty, stable, preparing-rebalance,\n"+
			"completing-rebalance, assigning, reconciling, dead")
	flags.StringSliceVar(&given.Types, "type", nil,
		"only groups of these `TYPES`: classic, consumer, share, streams")
	flags.BoolVar(&withLag, "lag", false, "also show members and lag")
	command.RunE = func(command *cobra.Command, args []string) error {
		filter, err := parseFilter(given)
		if err != nil {
			return err
		}
		part := strings.Join(args, "")
		return k.WithClients(command, func(
			ctx context.Context, client *kgo.Client, _ *kadm.Client,
		) error {
			listed, err := admin.ListGroups(ctx, client, filter)
			if err != nil {
				return clierr.Wrap("list groups", err)
			}
			listed = slices.DeleteFunc(listed, func(g admin.ListedGroup) bool {
				return !strings.Contains(g.Name, part)
			})
			if withLag {
				return printLags(ctx, k, client, listed, *asJSON)
			}
			rows := &cli.Table{
				Columns: []string{"group", "type", "protocol", "state", "coordinator"},
				Empty:   "no groups; create one with `odradek consume TOPIC --group NAME`",
			}
			for _, g := range listed {
				rows.Add(g.Name, g.Type, g.Protocol, g.State, g.Coordinator)
			}
			return k.Console.Print(rows, *asJSON)
		})
	}
	return command
}

// parseFilter validates a filter and converts it to Kafka's spelling.
func parseFilter(f admin.GroupFilter) (admin.GroupFilter, error) {
	states, err := cli.ParseEnums("--state", f.States, groupStates)
	if err != nil {
		return f, err
	}
	types, err := cli.ParseEnums("--type", f.Types, groupTypes)
	return admin.GroupFilter{States: states, Types: types}, err
}

// printLags prints groups with their member counts and lag.
func printLags(
	ctx context.Context, k *connection.Connector, client *kgo.Client, listed []admin.ListedGroup,
	asJSON bool,
) error {
	rows := &cli.Table{
		Columns: []string{"group", "type", "protocol", "state", "coordinator", "members", "lag"},
		Empty:   "no groups; create one with `odradek consume TOPIC --group NAME`",
	}
	var names []string
	for _, g := range listed {
		names = append(names, g.Name)
	}
	described, err := admin.DescribeCommitted(ctx, client, names)
	if err != nil {
		return err
	}
	var groups []*admin.Group
	for _, name := range names {
		groups = append(groups, described[name])
	}
	measured := lag.Await(ctx, client, groups...).Groups
	for i, g := range listed {
		var members, total any
		if d := measured[i]; d.Err == nil {
			members, total = len(d.Members), cli.NonNegative(totalLag(d))
			warnUnknownEnds(k.Console, d)
		}
		rows.Add(g.Name, g.Type, g.Protocol, g.State, g.Coordinator, members, total)
	}
	return k.Console.Print(rows, asJSON)
}
