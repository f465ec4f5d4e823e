package cluster

import (
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/client/admin/selfheal"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/safety"
	"odradek/cmd/odradek/internal/selection"
	"odradek/core/base/units"
	"odradek/core/protocol/healing"
)

// ReassignmentsCommand returns `odradek reassignments`.
func ReassignmentsCommand(c *cli.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "reassignments",
		Short: "Start, monitor, throttle and cancel partition reassignments",
		Long: `Move partitions to the brokers that you choose. To have a plan computed instead, use
"odradek cluster balance" or "odradek cluster drain".`,
		Example: cli.Examples(
			"odradek reassignments start --topic orders:0 --replicas 4,5,6",
			"odradek reassignments start --file plan.json --limit 50MiB",
			"odradek reassignments wait",
		),
	}
	k := connection.Register(c, command)
	return cli.Group(command, reassignmentsListCommand(k), reassignmentsStartCommand(k),
		reassignmentsWaitCommand(k), cancelCommand(k), throttleCommand(k))
}

const reassignmentsListHelp = "\n\nPiped output is tab-separated: topic, partition, replicas, " +
	"adding, removing."

func reassignmentsListCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "list [flags]",
		Short: "List the reassignments in progress",
		Long: `List the reassignments in progress. On a terminal and with --json, the column "healing" has
the reason of each move that the controller has started.` + reassignmentsListHelp,
		Example: cli.Examples("odradek reassignments list"),
		Args:    cli.Args(0, 0, "nothing"),
	}
	asJSON := cli.JSONFlag(command)
	command.RunE = func(command *cobra.Command, _ []string) error {
		return k.WithClients(command, func(ctx context.Context, c *kgo.Client, _ *kadm.Client) error {
			ongoing, err := admin.ListReassignments(ctx, c)
			if err != nil {
				return err
			}
			rows := reassignmentTable(ongoing)
			if len(ongoing) > 0 && (*asJSON || k.Console.OutTerminal) {
				status, err := admin.ReadHealing(ctx, c)
				if err != nil {
					fmt.Fprintln(k.Console.Err, "warning: the reasons are unknown:", clierr.Message(err))
				}
				addReasons(rows, ongoing, status)
			}
			return k.Console.Print(rows, *asJSON)
		})
	}
	return command
}

func reassignmentTable(ongoing []admin.Reassignment) *cli.Table {
	rows := &cli.Table{Columns: []string{"topic", "partition", "replicas", "adding", "removing"},
		Empty: "no reassignments in progress"}
	for _, r := range ongoing {
		rows.Add(r.Topic, r.Partition, r.Replicas, r.Adding, r.Removing)
	}
	return rows
}

// addReasons adds the reasons of the healer's moves to a table, if the cluster has a healer.
func addReasons(rows *cli.Table, ongoing []admin.Reassignment, status *healing.Status) {
	if status == nil {
		return
	}
	rows.Columns = append(rows.Columns, "healing")
	for i, r := range ongoing {
		var reason any
		if m := r.HealingMove(status); m != nil {
			reason = selfheal.DescribeReason(*m)
		}
		rows.Rows[i] = append(rows.Rows[i], reason)
	}
}

func cancelCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "cancel (--topic TOPIC[:PARTITIONS] | --all) [flags]",
		Short: "Cancel reassignments and restore the original replicas",
		Long: `Cancel reassignments, after confirmation. The partitions keep their original replicas,
possibly in a different order. If only the controller's own moves remain, or none, the replication
throttle is removed.
The controller does not repeat a cancelled move of its own until "odradek cluster healing unpin".` +
			reassignmentsListHelp,
		Example: cli.Examples(
			"odradek reassignments cancel --topic orders",
			"odradek reassignments cancel --all --yes",
		),
		Args: cli.Args(0, 0, "nothing"),
	}
	asJSON, guard := cli.JSONFlag(command), safety.New(command, k.Console)
	parseSelection, keep := selection.TopicsOrAll(command), keepThrottleFlag(command)
	command.RunE = func(command *cobra.Command, _ []string) error {
		selected, err := parseSelection()
		if err != nil {
			return err
		}
		return k.WithChange(command, guard, func(ctx context.Context, client *kgo.Client) (
			c connection.Change, err error) {
			if _, err := selection.Expand(ctx, kadm.NewClient(client), selected); err != nil {
				return c, err
			}
			ongoing, err := admin.ListReassignments(ctx, client)
			if err != nil {
				return c, err
			}
			ongoing = slices.DeleteFunc(ongoing, func(r admin.Reassignment) bool {
				return selected != nil && !selected.Contains(r.Topic, r.Partition)
			})
			if len(ongoing) == 0 {
				fmt.Fprintln(k.Console.Err, "no reassignments to cancel")
				return c, nil
			}
			c.Risks = []string{"cancelling deletes the new replicas of " + admin.Abbreviate(ongoing)}
			c.Apply = func(ctx context.Context) error {
				n, err := admin.CancelReassignments(ctx, client, ongoing)
				fmt.Fprintf(k.Console.Err, "cancelled %s\n", units.Plural(int64(n), "reassignment"))
				if err != nil || *keep {
					return err
				}
				return removeIdleThrottle(ctx, k.Console, client)
			}
			c.Basis = ongoing
			c.Show = func() error { return k.Console.Print(reassignmentTable(ongoing), *asJSON) }
			return c, nil
		})
	}
	return command
}
