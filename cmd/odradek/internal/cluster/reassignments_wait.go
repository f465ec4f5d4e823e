package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
	"odradek/core/base/units"
)

func reassignmentsWaitCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "wait [flags]",
		Short: "Wait for reassignments to complete, then remove the throttle",
		Long: `Wait until no reassignment is in progress, then remove the replication throttle.

With --file, wait only for the partitions of that plan, including their moves between log
directories, and fail if the result differs from the plan. The throttle stays while other
reassignments are in progress, except those of self-healing. Interrupting the command does not
cancel anything.`,
		Example: cli.Examples(
			"odradek reassignments wait",
			"odradek reassignments wait --file plan.json --timeout 2h",
		),
		Args: cli.Args(0, 0, "nothing"),
	}
	file := command.Flags().String("file", "", "verify the plan in `FILE`, or in stdin for -")
	timeout := command.Flags().Duration("timeout", 0, "maximum `TIME` to wait; 0 means no limit")
	asJSON, keep := cli.JSONFlag(command), keepThrottleFlag(command)
	command.RunE = func(command *cobra.Command, _ []string) (err error) {
		w := admin.ReassignmentWait{RequestTimeout: k.Timeout}
		if *timeout < 0 {
			return cli.Usagef("--timeout must not be negative")
		}
		if *file != "" {
			if w.Plan, err = readPlan(k.Console, *file); err != nil {
				return err
			}
		}
		return k.WithClients(command, func(_ context.Context, client *kgo.Client, _ *kadm.Client) error {
			ctx, cancel := cli.WithTimeout(command.Context(), *timeout)
			defer cancel()
			if err := awaitReassignments(ctx, k.Console, client, w, *asJSON); err != nil || *keep {
				return err
			}
			ctx, cancel = context.WithTimeout(command.Context(), 3*k.Timeout)
			defer cancel()
			return removeIdleThrottle(ctx, k.Console, client)
		})
	}
	return command
}

func awaitReassignments(ctx context.Context, c *cli.Console, client *kgo.Client,
	w admin.ReassignmentWait, asJSON bool) error {
	status := cli.NewStatus(c)
	last := admin.ReassignmentProgress{Err: errors.New("the first check did not finish")}
	w.Report = func(p admin.ReassignmentProgress) {
		last = p
		status.Set("waiting: " + describeProgress(p))
	}
	err := w.Run(ctx, client)
	if status.Clear(); err == nil {
		last = admin.ReassignmentProgress{}
		fmt.Fprintln(c.Err, "the reassignments are complete")
	} else if errors.Is(err, context.DeadlineExceeded) {
		err = &cli.Error{Message: "timed out: " + describeProgress(last),
			Hint: "if there is no progress, check `odradek cluster health` and `odradek reassignments " +
				"throttle`"}
	}
	if !asJSON {
		return err
	}
	rows := &cli.Table{Columns: []string{"complete", "moving", "remaining bytes"}}
	rows.Add(err == nil, len(last.Moving), last.Bytes)
	return cmp.Or(c.Print(rows, true), err)
}

func describeProgress(p admin.ReassignmentProgress) string {
	switch {
	case p.Err != nil:
		return clierr.Message(p.Err)
	case len(p.Moving) == 0:
		return "not placed as planned: " + admin.Abbreviate(p.Misplaced)
	}
	return fmt.Sprintf("%s moving, %s to copy (%s)", units.Plural(int64(len(p.Moving)), "partition"),
		p.Bytes, admin.Abbreviate(p.Moving))
}
