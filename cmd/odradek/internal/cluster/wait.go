package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"odradek/client/admin"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/connection"
	"odradek/core/base/units"
)

const waitHelp = `Wait until the cluster has fully recovered. Run it between the steps of a rolling
restart, upgrade or migration. It succeeds when:
  - every registered broker is unfenced and responds, and has no full or failed log directory
  - every partition has a leader that serves it, and a full ISR in the metadata of every broker
  - self-healing has given the replicas that new brokers allow to topics with the default number
  - every voter has caught up, and has fetched from the quorum leader since the command started
It does not wait for any other move by self-healing whose original replicas are all in the ISR.

Connection failures are retried. After --timeout, the command lists the remaining problems and exits
with status 1. It needs Describe on the cluster, and checks only the topics that it may describe.

Use --nodes for a node that the cluster may not list: one that has not joined yet or, with Kafka
3.9, a stopped broker without replicas.`

func waitCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "wait --healthy [flags]",
		Short: "Wait until all nodes are up and all replicas are in sync",
		Long:  waitHelp,
		Example: cli.Examples(
			"odradek cluster wait --healthy -b broker1:9092,broker2:9092",
			"odradek cluster wait --healthy --nodes 4 --timeout 30m",
		),
		Args: cli.Args(0, 0, "nothing"),
	}
	flags := command.Flags()
	healthy := flags.Bool("healthy", false, "wait for a healthy cluster (required)")
	timeout := flags.Duration("timeout", 10*time.Minute, "maximum `TIME` to wait; 0 means no limit")
	request := flags.Duration("request-timeout", probeTimeout,
		"maximum `TIME` to wait for a broker to respond")
	nodes := flags.Int32Slice("nodes", nil, "also wait for the nodes with these comma-separated `IDS`")
	flags.Lookup("nodes").DefValue = "0" // hide the empty default in the help
	asJSON := cli.JSONFlag(command)
	command.Annotations = map[string]string{connection.StrictTimeout: "true"}
	command.RunE = func(command *cobra.Command, _ []string) error {
		switch {
		case !*healthy:
			return cli.Usagef("specify the condition to wait for: --healthy")
		case *timeout < 0 || *request <= 0:
			return cli.Usagef("--timeout must not be negative, and --request-timeout must be positive")
		}
		k.Timeout = *request
		if _, err := k.Load(command.Context()); err != nil {
			return err
		}
		wait := &admin.HealthWait{Connect: k.FirstResponding, Nodes: *nodes, RequestTimeout: *request}
		return waitHealthy(command.Context(), k.Console, wait, *timeout, *asJSON)
	}
	return command
}

func waitHealthy(ctx context.Context, c *cli.Console, wait *admin.HealthWait,
	timeout time.Duration, asJSON bool) error {
	ctx, cancel := cli.WithTimeout(ctx, timeout)
	defer cancel()
	status := cli.NewStatus(c)
	last := []admin.Problem{{Summary: "the first check did not finish"}}
	wait.Report = func(problems []admin.Problem) {
		last = problems
		status.Set("waiting: " + joinProblems(problems, "; "))
	}
	h, err := wait.Run(ctx)
	status.Clear()
	remaining := []string{}
	switch {
	case err == nil:
		fmt.Fprintf(c.Err, "the cluster is healthy: %s, %s, %s\n",
			units.Plural(int64(len(h.Brokers)), "broker"),
			units.Plural(int64(len(h.Quorum.State.CurrentVoters)), "voter"),
			units.Plural(int64(h.Partitions), "partition"))
	case errors.Is(err, context.Canceled):
		return cli.ErrInterrupted
	case errors.Is(err, context.DeadlineExceeded):
		for i := range last {
			remaining = append(remaining, joinProblems(last[i:i+1], ""))
		}
		err = &cli.Error{Message: fmt.Sprintf("the cluster is not healthy after %s:\n  %s", timeout,
			joinProblems(last, "\n  ")),
			Hint: "do not stop another node; check the logs of these nodes, or raise --timeout"}
	default:
		return err
	}
	if asJSON {
		rows := &cli.Table{Columns: []string{"healthy", "problems"}}
		rows.Add(err == nil, remaining)
		if err := c.Print(rows, true); err != nil {
			return err
		}
	}
	return err
}
