package cluster

import (
	"context"
	"fmt"
	"net"
	"slices"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/connection"
	"odradek/core/base/units"
)

// VotersCommand returns `odradek voters`.
func VotersCommand(c *cli.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "voters",
		Short: "Show and change the voters of the controller quorum",
		Example: cli.Examples(
			"odradek voters describe",
			"odradek voters add 4 controller4:9093",
			"odradek voters remove 1",
		),
	}
	k := connection.Register(c, command)
	return cli.Group(command, votersDescribeCommand(k), votersAddCommand(k), votersRemoveCommand(k))
}

func votersDescribeCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:     "describe [flags]",
		Aliases: []string{"list"},
		Short:   "Show the quorum's leader, followers and observers",
		Long: `Show the nodes that replicate the metadata log. The leader and the followers are voters;
observers do not vote.

Piped output is tab-separated: ID, role, directory ID, log end offset, lag in records, milliseconds
since the last fetch, controller endpoints.`,
		Example: cli.Examples("odradek voters describe", "odradek voters describe --json"),
		Args:    cli.Args(0, 0, "nothing"),
	}
	asJSON := cli.JSONFlag(command)
	command.RunE = func(command *cobra.Command, _ []string) error {
		return k.WithClients(command, func(ctx context.Context, c *kgo.Client, _ *kadm.Client) error {
			q, err := admin.ReadQuorum(ctx, c)
			if err != nil {
				return err
			}
			if k.Console.OutTerminal && !*asJSON {
				kind := "static"
				if q.Dynamic() {
					kind = "dynamic"
				}
				fmt.Fprintf(k.Console.Out, "%s quorum of %s; epoch %d, high watermark %d\n\n", kind,
					votersSummary(q.Voters), q.LeaderEpoch, q.HighWatermark)
			}
			return k.Console.Print(memberTable(q), *asJSON)
		})
	}
	return command
}

func memberTable(q *admin.Quorum) *cli.Table {
	rows := &cli.Table{Columns: []string{
		"id", "role", "directory", "end offset", "lag", "fetch age ms", "endpoints"}}
	for _, m := range slices.Concat(q.Voters, q.Observers) {
		role := "observer"
		if m.Leader {
			role = "leader"
		} else if m.Voter {
			role = "follower"
		}
		var directory any
		if !m.Directory.IsZero() {
			directory = m.Directory.String()
		}
		endpoints := []string{}
		for _, e := range m.Endpoints {
			endpoints = append(endpoints, e.Name+"://"+net.JoinHostPort(e.Host, fmt.Sprint(e.Port)))
		}
		rows.Add(m.ID, role, directory, cli.NonNegative(m.LogEndOffset), cli.NonNegative(m.Lag),
			cli.NonNegative(m.FetchAgeMillis), endpoints)
	}
	return rows
}

func votersSummary(voters []admin.QuorumMember) string {
	return units.Plural(int64(len(voters)), "voter") + ", tolerating " +
		units.Plural(int64(max(0, admin.FailuresTolerated(voters))), "failure")
}
