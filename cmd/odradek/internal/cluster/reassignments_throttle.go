package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/connection"
	"odradek/core/base/units"
)

func throttleCommand(k *connection.Connector) *cobra.Command {
	var limit units.ByteSize
	command := &cobra.Command{
		Use:   "throttle [--limit RATE] [flags]",
		Short: "Show, change or remove the replication throttle",
		Long: `Show the replication throttle. --limit sets it for the topics that are being reassigned,
and --limit 0 removes it from all topics and running brokers. Replicas in the ISR are not throttled.
A reassignment completes only if the limit exceeds the rate at which producers write.

Piped output is tab-separated: bytes per second (empty if the broker hides it), brokers, topics.`,
		Example: cli.Examples(
			"odradek reassignments throttle",
			"odradek reassignments throttle --limit 200MiB",
		),
		Args: cli.Args(0, 0, "nothing"),
	}
	asJSON := cli.JSONFlag(command)
	command.Flags().Var(&limit, "limit", "maximum replication `RATE` per node, such as 50MiB/s")
	command.Flags().Lookup("limit").DefValue = "0" // hide the default: omitting it differs from 0
	command.RunE = func(command *cobra.Command, _ []string) error {
		return k.WithClients(command, func(ctx context.Context, c *kgo.Client, _ *kadm.Client) error {
			if limit > 0 {
				return setThrottle(ctx, k.Console, c, limit)
			}
			throttle, err := admin.ReadThrottle(ctx, c)
			if err != nil {
				return err
			}
			if command.Flags().Changed("limit") && throttle.IsSet() {
				return removeThrottle(ctx, k.Console, c, throttle)
			}
			return k.Console.Print(throttleTable(throttle), *asJSON)
		})
	}
	return command
}

func throttleTable(t admin.Throttle) *cli.Table {
	rows := &cli.Table{Columns: []string{"limit", "brokers", "topics"},
		Empty: "replication is not throttled"}
	var rate any
	if t.Rate > 0 {
		rate = t.Rate
	}
	brokers := []string{}
	for _, id := range t.Brokers {
		brokers = append(brokers, cmp.Or(id, "all"))
	}
	if t.IsSet() {
		rows.Add(rate, brokers, append([]string{}, t.Topics...))
	}
	return rows
}

func setThrottle(ctx context.Context, c *cli.Console, client *kgo.Client,
	limit units.ByteSize) error {
	ongoing, err := admin.ListReassignments(ctx, client)
	if err != nil {
		return err
	}
	if len(ongoing) == 0 {
		return &cli.Error{Message: "no reassignments in progress",
			Hint: "pass --limit to `odradek reassignments start`"}
	}
	plan := admin.PlanOf(ongoing)
	if err := admin.SetThrottle(ctx, client, limit, plan.Topics()); err != nil {
		return err
	}
	fmt.Fprintf(c.Err, "throttled %s to %s/s\n", admin.Abbreviate(plan.Topics()), limit)
	return nil
}

func keepThrottleFlag(command *cobra.Command) *bool {
	return command.Flags().Bool("keep-throttle", false, "do not remove the replication throttle")
}

// removeIdleThrottle removes the throttle unless an operator's reassignment is in progress.
func removeIdleThrottle(ctx context.Context, c *cli.Console, client *kgo.Client) error {
	throttle, err := admin.ReadThrottle(ctx, client)
	if errors.Is(err, kerr.ClusterAuthorizationFailed) {
		fmt.Fprintln(c.Err, "odradek: note: checking for a throttle needs DescribeConfigs on the cluster")
		return nil
	}
	if err != nil || !throttle.IsSet() {
		return err
	}
	inUse, err := admin.WatchForBatch(ctx, func() (bool, error) {
		return isOperatorMoving(ctx, client)
	})
	if err != nil {
		return err
	}
	if inUse {
		fmt.Fprintln(c.Err, "odradek: note: the throttle remains for the reassignments in progress; "+
			"`odradek reassignments wait` removes it after them")
		return nil
	}
	return removeThrottle(ctx, c, client, throttle)
}

func isOperatorMoving(ctx context.Context, client *kgo.Client) (bool, error) {
	ongoing, err := admin.ListReassignments(ctx, client)
	if len(ongoing) == 0 {
		return false, err
	}
	status, _ := admin.ReadHealing(ctx, admin.AnyBroker(client)) // without it, all moves count
	isOperators := func(r admin.Reassignment) bool { return r.IsOperators(status) }
	return slices.ContainsFunc(ongoing, isOperators), err
}

func removeThrottle(ctx context.Context, c *cli.Console, client *kgo.Client,
	throttle admin.Throttle) error {
	if err := throttle.Remove(ctx, client); err != nil {
		return err
	}
	fmt.Fprintln(c.Err, "removed the replication throttle")
	return nil
}
