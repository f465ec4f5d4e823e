package groups

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/console"
	"odradek/core/order"
)

// The states and types of groups, as Kafka writes them.
var (
	groupStates = []string{"Empty", "PreparingRebalance", "CompletingRebalance", "Assigning",
		"Reconciling", "Stable", "NotReady", "Dead"}
	groupTypes = []string{"Classic", "Consumer", "Share", "Streams"}
)

// GroupFilter says which groups to list; nothing is all.
type GroupFilter struct {
	states []string
	types  []string
}

// listedGroup is a group as a list of groups has it.
type listedGroup struct {
	Name string
	// kind is the group's protocol: Classic or Consumer (KIP-848); "" from a broker that
	// does not tell.
	kind string
	// protocol is the type of protocol that its members named: consumer, connect ...
	protocol    string
	state       string
	coordinator int32
}

func groupsListCommand(k *connection.Connector) *cobra.Command {
	var given GroupFilter
	var lag bool
	command := &cobra.Command{
		Use:   "list [PART-OF-A-NAME] [flags]",
		Short: "List groups, with their types and states",
		Long: `List groups, with their types and states. A group's type is the protocol that its members
speak: Classic, or Consumer, where the broker divides the partitions (KIP-848). With --lag, also
show how many members each has and how many records it is behind.

In a pipe: tab-separated group, type, protocol, state, coordinator; with --lag also members, lag.`,
		Example: cmdline.Examples(
			"odradek groups list",
			"odradek groups list pay --lag                # those with pay in their name",
			"odradek groups list --state empty,stable",
			"odradek groups list --type consumer --json",
			"odradek groups list | cut -f1                # names only",
		),
		Args: cmdline.Args(0, 1, "part of a name"),
	}
	asJSON := console.JSONFlag(command)
	flags := command.Flags()
	flags.StringSliceVar(&given.states, "state", nil,
		"only groups in these `STATES`: empty, stable, preparing-rebalance,\n"+
			"completing-rebalance, assigning, reconciling, dead")
	flags.StringSliceVar(&given.types, "type", nil,
		"only groups of these `TYPES`: classic, consumer, share, streams")
	flags.BoolVar(&lag, "lag", false, "also show members and lag")
	command.RunE = func(command *cobra.Command, args []string) error {
		filter, err := given.checked()
		if err != nil {
			return err
		}
		part := strings.Join(args, "")
		return k.WithClients(command, func(ctx context.Context, client *kgo.Client, adm *kadm.Client) error {
			listed, err := ListGroups(ctx, client, filter)
			if err != nil {
				return clierr.Wrap("list groups", err)
			}
			listed = slices.DeleteFunc(listed, func(g listedGroup) bool {
				return !strings.Contains(g.Name, part)
			})
			if lag {
				return printLags(ctx, k, adm, listed, *asJSON)
			}
			rows := &console.Table{
				Columns: []string{"group", "type", "protocol", "state", "coordinator"},
				Empty:   "no groups; `odradek consume TOPIC --group NAME` makes one",
			}
			for _, g := range listed {
				rows.Add(g.Name, g.kind, g.protocol, g.state, g.coordinator)
			}
			return k.Console.Print(rows, *asJSON)
		})
	}
	return command
}

// checked is the filter in Kafka's spelling.
func (f GroupFilter) checked() (GroupFilter, error) {
	states, err := cmdline.ParseEnums("--state", f.states, groupStates)
	if err != nil {
		return f, err
	}
	types, err := cmdline.ParseEnums("--type", f.types, groupTypes)
	return GroupFilter{states, types}, err
}

// ListGroups asks every broker for the groups that it coordinates, and puts them in
// order of name.
func ListGroups(
	ctx context.Context, client *kgo.Client, filter GroupFilter,
) ([]listedGroup, error) {
	request := kmsg.NewPtrListGroupsRequest()
	request.StatesFilter = filter.states
	request.TypesFilter = filter.types
	var out []listedGroup
	var failed error
	for _, shard := range client.RequestSharded(ctx, request) {
		err := shard.Err
		if err == nil {
			err = kerr.ErrorForCode(shard.Resp.(*kmsg.ListGroupsResponse).ErrorCode)
		}
		if err != nil {
			failed = errors.Join(failed, clierr.Wrap(fmt.Sprintf("broker %d", shard.Meta.NodeID), err))
			continue
		}
		for _, g := range shard.Resp.(*kmsg.ListGroupsResponse).Groups {
			out = append(out, listedGroup{g.Group, titled(g.GroupType), g.ProtocolType, g.GroupState,
				shard.Meta.NodeID})
		}
	}
	order.Sort(out, func(a, b listedGroup) int { return strings.Compare(a.Name, b.Name) })
	return out, failed
}

// titled is a word with a capital: what brokers write in different ways.
func titled(word string) string {
	if word == "" {
		return ""
	}
	return strings.ToUpper(word[:1]) + word[1:]
}

// printLags prints a list of groups with what they are behind.
func printLags(
	ctx context.Context, k *connection.Connector, adm *kadm.Client, listed []listedGroup, asJSON bool,
) error {
	rows := &console.Table{
		Columns: []string{"group", "type", "protocol", "state", "coordinator", "members", "lag"},
		Empty:   "no groups; `odradek consume TOPIC --group NAME` makes one",
	}
	var names []string
	for _, g := range listed {
		if g.kind == "" || g.kind == "Classic" || g.kind == "Consumer" {
			names = append(names, g.Name)
		}
	}
	described, err := DescribeGroups(ctx, adm, names)
	if err != nil {
		return err
	}
	for _, g := range listed {
		var members, lag any
		if d := described[g.Name]; d != nil && d.Err == nil {
			members, lag = len(d.Members), d.lag()
		}
		rows.Add(g.Name, g.kind, g.protocol, g.state, g.coordinator, members, lag)
	}
	return k.Console.Print(rows, asJSON)
}
