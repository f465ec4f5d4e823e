package voters

import (
	"context"
	"fmt"
	"net"
	"slices"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/odradek/internal/cli/cmdline"
	"odradek/cmd/odradek/internal/cli/connection"
	"odradek/cmd/odradek/internal/cli/console"
	"odradek/internal/admin"
	"odradek/internal/base/units"
)

// Command returns `odradek voters`.
func Command(c *console.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "voters",
		Short: "Show and change the voters of the controller quorum",
		Example: cmdline.Examples(
			"odradek voters describe",
			"odradek voters add 4 controller4:9093",
			"odradek voters remove 1",
		),
	}
	k := connection.Register(c, command)
	return cmdline.Group(command, describeCommand(k), addCommand(k), removeCommand(k))
}

func describeCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:     "describe [flags]",
		Aliases: []string{"list"},
		Short:   "Show the quorum's leader, followers and observers",
		Long: `Show the nodes that replicate the metadata log. The leader and the followers are voters;
observers do not vote.

Piped output is tab-separated: ID, role, directory ID, log end offset, lag in records, milliseconds
since the last fetch, controller endpoints.`,
		Example: cmdline.Examples("odradek voters describe", "odradek voters describe --json"),
		Args:    cmdline.Args(0, 0, "nothing"),
	}
	asJSON := console.JSONFlag(command)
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
					summary(q.Voters), q.LeaderEpoch, q.HighWatermark)
			}
			return k.Console.Print(memberTable(q), *asJSON)
		})
	}
	return command
}

func memberTable(q *admin.Quorum) *console.Table {
	rows := &console.Table{Columns: []string{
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
		rows.Add(m.ID, role, directory, console.NonNegative(m.LogEndOffset), console.NonNegative(m.Lag),
			console.NonNegative(m.FetchAgeMillis), endpoints)
	}
	return rows
}

func summary(voters []admin.QuorumMember) string {
	return units.Plural(int64(len(voters)), "voter") + ", tolerating " +
		units.Plural(int64(max(0, admin.FailuresTolerated(voters))), "failure")
}
