package cluster

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/safety"
)

const voterChangeHelp = "\n\nPiped output is tab-separated: the resulting voters, the failures " +
	"that they tolerate."

// voterPlanner validates a change against the current quorum.
type voterPlanner func(*admin.Quorum, int32, []admin.Endpoint) (admin.VoterChange, error)

func votersAddCommand(k *connection.Connector) *cobra.Command {
	return voterChangeCommand(k, (*admin.Quorum).PlanAdd, &cobra.Command{
		Use:   "add NODE [LISTENER://]HOST:PORT... [flags]",
		Short: "Add a running controller to the voter set",
		Long: `Add a node to the voter set of a dynamic quorum. The node must have the controller role and
be running as an observer. Give the advertised address of its controller listener.

Start a new controller with --join or controller.quorum.bootstrap.servers, and wait until
"odradek voters describe" lists it. It must support the cluster's feature levels.

Confirmation is needed if the resulting quorum tolerates no failure.` + voterChangeHelp,
		Example: cli.Examples("odradek voters add 4 controller4:9093"),
		Args:    cli.Args(2, -1, "the node ID and the address of its controller listener"),
	})
}

func votersRemoveCommand(k *connection.Connector) *cobra.Command {
	plan := func(q *admin.Quorum, id int32, _ []admin.Endpoint) (admin.VoterChange, error) {
		return q.PlanRemove(id)
	}
	return voterChangeCommand(k, plan, &cobra.Command{
		Use:   "remove NODE [flags]",
		Short: "Remove a node from the voter set",
		Long: `Remove a node from the voter set of a dynamic quorum, after confirmation. The command fails
if the remaining voters would have no running majority.

A running node continues as an observer, and can become a voter again if it has --join or
controller.quorum.auto.join.enable. Once it has stopped, "odradek cluster remove" unregisters it.` +
			voterChangeHelp,
		Example: cli.Examples("odradek voters remove 3 --dry-run", "odradek voters remove 3 --yes"),
		Args:    cli.Args(1, 1, "the node ID"),
	})
}

func voterChangeCommand(k *connection.Connector, plan voterPlanner,
	command *cobra.Command) *cobra.Command {
	asJSON, guard := cli.JSONFlag(command), safety.New(command, k.Console)
	command.RunE = func(command *cobra.Command, args []string) error {
		id, err := cli.ParseNodeID(args[0])
		if err != nil {
			return err
		}
		endpoints, err := parseEndpoints(args[1:])
		if err != nil {
			return err
		}
		return k.WithChange(command, guard, func(ctx context.Context, client *kgo.Client) (
			c connection.Change, err error) {
			q, err := admin.ReadQuorum(ctx, client)
			if err != nil {
				return c, err
			}
			change, err := plan(q, int32(id), endpoints)
			if err != nil {
				return c, err
			}
			if change.Member.Voter || admin.FailuresTolerated(change.After) < 1 {
				c.Risks = []string{"the quorum will have " + votersSummary(change.After)}
			}
			if c.Basis = change.Member.Directory; change.Member.Voter {
				c.Effects = []string{fmt.Sprintf("remove node %d from the voter set", id)}
			}
			c.Preview = func() error { return k.Console.Print(voterChangeTable(change), *asJSON) }
			c.Apply = func(ctx context.Context) error {
				if err := change.Apply(ctx, client); err != nil {
					return err
				}
				return k.Console.Print(voterChangeTable(change), *asJSON)
			}
			return c, nil
		})
	}
	return command
}

func voterChangeTable(change admin.VoterChange) *cli.Table {
	var ids []int32
	for _, v := range change.After {
		ids = append(ids, v.ID)
	}
	slices.Sort(ids)
	rows := &cli.Table{Columns: []string{"voters", "failures tolerated"}}
	rows.Add(ids, admin.FailuresTolerated(change.After))
	return rows
}

func parseEndpoints(args []string) (all []admin.Endpoint, err error) {
	for _, arg := range args {
		name, address, named := strings.Cut(arg, "://")
		if !named {
			name, address = "", arg
		}
		host, text, _ := net.SplitHostPort(address) // on error both are empty, which is rejected below
		port, err := strconv.ParseUint(text, 10, 16)
		if err != nil || port == 0 || host == "" || net.ParseIP(host).IsUnspecified() {
			return nil, cli.Usagef("invalid address %q: expected the HOST:PORT at which the other "+
				"voters reach the node", arg)
		}
		all = append(all, admin.Endpoint{Name: strings.ToUpper(name), Host: host, Port: uint16(port)})
	}
	return all, nil
}
