package groups

import (
	"context"
	"errors"
	"fmt"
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
	"odradek/core/base/units"
)

type describeOptions struct {
	*connection.Connector
	all      bool
	offsets  bool
	members  bool
	state    bool
	topology bool
	asJSON   *bool
}

func describeCommand(k *connection.Connector) *cobra.Command {
	o := &describeOptions{Connector: k}
	command := &cobra.Command{
		Use:   "describe GROUP... [flags]",
		Short: "Show a group's lag, members, assignments and state",
		Long: `Show a group's state, its members and their assignments, and the committed offset, end
offset and lag of each partition. --offsets, --members and --state each select one section.

Every partition of the group's topics counts, from its start if the group has not committed in it.
Deleted records do not count. The lag is 0 if only transaction markers and aborted records remain.

Groups that use the consumer protocol (KIP-848) have epochs. The group epoch increases when members
or subscriptions change. The assignment epoch follows when a new target assignment is computed, and
a member epoch follows when that member has reconciled. Until then, the member's target differs
from its current assignment.

In a share group, the committed offset is the start offset, and lag counts unfinished records. In a
streams group, a member's assignment is the input partitions of its active tasks. --topology shows
the sources, processors and sinks of a streams group instead of the other sections. The coordinator
keeps that topology only in memory, so an empty group has none after a failover or restart. An
application withholds it with topology.description.push.enabled=false.

Piped output is tab-separated:
  default    group, topic, partition, committed, end, lag, member, client, host
  --members  group, member, instance, client, host, protocol, epoch, partitions, assigned, target,
             subscribed
  --state    group, type, state, assignor, coordinator, host, port, members, epoch,
             assignment epoch, lag
  --topology group, subtopology, node, type, topics, stores, successors
Without a section flag, --json prints one object per group that contains all sections.`,
		Example: cli.Examples(
			"odradek groups describe payments",
			"odradek groups describe payments invoices --members",
			"odradek groups describe --all --state",
			"odradek groups describe payments | awk -F '\\t' '$6 > 1000'    # lag above 1000",
			"odradek groups describe payments --json",
		),
		RunE: o.run,
	}
	flags := command.Flags()
	flags.BoolVarP(&o.all, "all", "a", false, "describe all groups")
	flags.BoolVar(&o.offsets, "offsets", false, "show only offsets and lag")
	flags.BoolVar(&o.members, "members", false, "show only members and assignments")
	flags.BoolVar(&o.state, "state", false, "show only one summary line per group")
	flags.BoolVar(&o.topology, "topology", false, "show only the topology of a streams group")
	o.asJSON = cli.JSONFlag(command)
	return command
}

func (o *describeOptions) run(command *cobra.Command, names []string) error {
	if o.all == (len(names) > 0) {
		return cli.Usagef("specify either the groups to describe or --all\nusage: %s",
			command.UseLine())
	}
	if o.offsets && o.members || o.offsets && o.state || o.members && o.state {
		return cli.Usagef("--offsets, --members and --state are mutually exclusive")
	}
	if o.topology && (o.offsets || o.members || o.state) {
		return cli.Usagef("--topology cannot be combined with --offsets, --members or --state")
	}
	return o.WithClients(command, func(
		ctx context.Context, client *kgo.Client, _ *kadm.Client,
	) error {
		if o.all {
			listed, err := admin.ListGroups(ctx, client, admin.GroupFilter{})
			if err != nil {
				return clierr.Wrap("list groups", err)
			}
			for _, g := range listed {
				if !o.topology || strings.EqualFold(g.Type, "streams") {
					names = append(names, g.Name)
				}
			}
		}
		described, err := admin.DescribeCommitted(ctx, client, names)
		if err != nil {
			return err
		}
		var found []*admin.Group
		var failed error
		for _, name := range names {
			if err := described[name].Err; err != nil {
				failed = errors.Join(failed,
					groupError(ctx, client, "describe group "+name, name, err, ""))
				continue
			}
			found = append(found, described[name])
		}
		if len(found) == 0 && failed != nil {
			return failed
		}
		if o.topology {
			return errors.Join(o.printTopologies(ctx, client, found), failed)
		}
		groups := lag.Await(ctx, client, found...).Groups
		for _, g := range groups {
			warnUnknownEnds(o.Console, g)
		}
		return errors.Join(o.print(groups), failed)
	})
}

// warnUnknownEnds reports the partitions whose lag is unknown because their end offset is
// unavailable.
func warnUnknownEnds(c *cli.Console, g *lag.Group) {
	unknown := kadm.TopicsSet{}
	for _, p := range g.Partitions {
		if p.Err != nil {
			unknown.Add(p.Topic, p.Partition)
		}
	}
	if len(unknown) > 0 {
		fmt.Fprintf(c.Err, "warning: the lag of group %s is unknown in %s: no end offset is available\n",
			cli.Escape(g.Name), admin.AssignmentOf(unknown))
	}
}

// totalLag returns a group's lag, or -1 if that of any partition is unknown.
func totalLag(g *lag.Group) int64 {
	total := g.Total()
	if total.Err != nil {
		return -1
	}
	return max(total.Lag, 0)
}

func (o *describeOptions) print(groups []*lag.Group) error {
	terminal := o.Console.OutTerminal && !*o.asJSON
	empty := "no groups; create one with `odradek consume TOPIC --group NAME`"
	switch {
	case o.state:
		return o.Console.Print(groupStateRows(groups, empty), *o.asJSON)
	case o.offsets || o.members || !terminal && !*o.asJSON:
		return o.printRows(groups)
	case *o.asJSON:
		return o.Console.Print(groupObjects(groups), true)
	case len(groups) == 0:
		return o.Console.Print(&cli.Table{Empty: empty}, false)
	}
	for i, g := range groups {
		if i > 0 {
			fmt.Fprintln(o.Console.Out)
		}
		fmt.Fprintf(o.Console.Out, "%s\n", groupHeading(g))
		members, partitions := memberRows(g), partitionRows(g)
		partitions.Drop("client", "host") // already in the member table
		for _, rows := range []*cli.Table{members, partitions} {
			rows.Drop("group")
			hideReconciled(rows)
			rows.DropEmptyColumns()
			if len(rows.Rows) == 0 {
				continue
			}
			fmt.Fprintln(o.Console.Out)
			if err := o.Console.Print(rows, false); err != nil {
				return err
			}
		}
	}
	return nil
}

// printRows prints one section for all groups as a single table.
func (o *describeOptions) printRows(groups []*lag.Group) error {
	section, empty := partitionRows, "no committed offsets or assigned partitions"
	if o.members {
		section, empty = memberRows, "no members"
	}
	all := section(&lag.Group{Group: &admin.Group{}})
	all.Empty = empty
	for _, g := range groups {
		all.Rows = append(all.Rows, section(g).Rows...)
	}
	if o.Console.OutTerminal && !*o.asJSON {
		hideReconciled(all)
		all.DropEmptyColumns()
	}
	return o.Console.Print(all, *o.asJSON)
}

// groupHeading returns the summary that precedes a group's tables on a terminal.
func groupHeading(g *lag.Group) string {
	kind := strings.ToLower(g.Type)
	head := fmt.Sprintf("%s: %s group, %s", cli.Escape(g.Name), kind, g.State)
	if g.Protocol != "consumer" && g.Protocol != kind && g.Protocol != "" {
		head += ", protocol " + cli.Escape(g.Protocol)
	}
	head += ", " + units.Plural(int64(len(g.Members)), "member")
	if total := totalLag(g); total >= 0 {
		head += ", lag " + units.Count(total)
	}
	head += fmt.Sprintf("\n  coordinator %d at %s:%d", g.Coordinator.NodeID, g.Coordinator.Host,
		g.Coordinator.Port)
	if g.Assignor != "" {
		head += ", assignor " + cli.Escape(g.Assignor)
	}
	if g.Epoch >= 0 {
		head += fmt.Sprintf(", group epoch %d, assignment epoch %d", g.Epoch, g.AssignmentEpoch)
	}
	return head
}

func groupStateRows(groups []*lag.Group, empty string) *cli.Table {
	rows := &cli.Table{Columns: []string{"group", "type", "state", "assignor", "coordinator",
		"host",
		"port", "members", "epoch", "assignment epoch", "lag"}, Empty: empty}
	for _, g := range groups {
		rows.Add(g.Name, g.Type, g.State, orNil(g.Assignor), g.Coordinator.NodeID, g.Coordinator.Host,
			g.Coordinator.Port, len(g.Members), cli.NonNegative(int64(g.Epoch)),
			cli.NonNegative(int64(g.AssignmentEpoch)),
			cli.NonNegative(totalLag(g)))
	}
	return rows
}

func orNil(text string) any {
	if text == "" {
		return nil
	}
	return text
}

func memberRows(g *lag.Group) *cli.Table {
	rows := &cli.Table{Columns: []string{"group", "member", "instance", "client", "host",
		"protocol",
		"epoch", "partitions", "assigned", "target", "subscribed"}}
	for _, m := range g.Members {
		var target any
		if m.Target != nil {
			target = m.Target
		}
		rows.Add(g.Name, m.ID, cli.Optional(m.InstanceID), m.ClientID, m.Host, m.Type,
			cli.Optional(m.Epoch), m.Assigned.Count(), m.Assigned, target, m.Subscribed)
	}
	return rows
}

// hideReconciled blanks each target that equals the current assignment, so that pending changes
// stand out.
func hideReconciled(t *cli.Table) {
	assigned, target := slices.Index(t.Columns, "assigned"), slices.Index(t.Columns, "target")
	if target < 0 {
		return
	}
	for _, row := range t.Rows {
		if cli.FormatTerminal(row[assigned]) == cli.FormatTerminal(row[target]) {
			row[target] = nil
		}
	}
}

func partitionRows(g *lag.Group) *cli.Table {
	rows := &cli.Table{Columns: []string{"group", "topic", "partition", "committed", "end", "lag",
		"member", "client", "host"}}
	for _, p := range g.Partitions {
		var member, client, host any
		if p.Member != nil {
			member, client, host = p.Member.ID, p.Member.ClientID, p.Member.Host
		}
		rows.Add(g.Name, p.Topic, p.Partition, cli.NonNegative(p.Committed),
			cli.NonNegative(p.End), cli.NonNegative(p.Lag), member, client, host)
	}
	return rows
}

// jsonMember is a member of a group in --json.
type jsonMember struct {
	Member     string           `json:"member"`
	Instance   *string          `json:"instance"`
	Client     string           `json:"client"`
	Host       string           `json:"host"`
	Rack       *string          `json:"rack"`
	Protocol   string           `json:"protocol"`
	Epoch      *int32           `json:"epoch"`
	Assigned   admin.Assignment `json:"assigned"`
	Target     admin.Assignment `json:"target"` // null in a classic group
	Subscribed []string         `json:"subscribed"`
}

// jsonGroupOffset is a partition of a group in --json.
type jsonGroupOffset struct {
	Topic       string `json:"topic"`
	Partition   int32  `json:"partition"`
	Committed   any    `json:"committed"`
	LeaderEpoch any    `json:"leaderEpoch"`
	Metadata    string `json:"metadata"`
	End         any    `json:"end"`
	Lag         any    `json:"lag"`
	Member      any    `json:"member"`
}

// groupObjects returns one row per group with all sections, for --json.
func groupObjects(groups []*lag.Group) *cli.Table {
	rows := &cli.Table{Columns: []string{"group", "type", "state", "protocol", "assignor",
		"coordinator",
		"host", "port", "epoch", "assignment epoch", "lag", "members", "offsets"}}
	for _, g := range groups {
		members, offsets := []jsonMember{}, []jsonGroupOffset{}
		for _, m := range g.Members {
			members = append(members, jsonMember{m.ID, m.InstanceID, m.ClientID, m.Host, m.Rack, m.Type,
				m.Epoch, m.Assigned, m.Target, m.Subscribed})
		}
		for _, p := range g.Partitions {
			offset := jsonGroupOffset{Topic: p.Topic, Partition: p.Partition, Metadata: p.Metadata,
				Committed:   cli.NonNegative(p.Committed),
				LeaderEpoch: cli.NonNegative(int64(p.LeaderEpoch)),
				End:         cli.NonNegative(p.End), Lag: cli.NonNegative(p.Lag)}
			if p.Member != nil {
				offset.Member = p.Member.ID
			}
			offsets = append(offsets, offset)
		}
		rows.Add(g.Name, g.Type, g.State, g.Protocol, orNil(g.Assignor), g.Coordinator.NodeID,
			g.Coordinator.Host, g.Coordinator.Port, cli.NonNegative(int64(g.Epoch)),
			cli.NonNegative(int64(g.AssignmentEpoch)), cli.NonNegative(totalLag(g)), members, offsets)
	}
	return rows
}
