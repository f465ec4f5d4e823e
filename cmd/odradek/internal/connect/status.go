package connect

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"odradek/client/connectapi"
	"odradek/cmd/internal/cli"
)

func listCommand(c *cli.Console) *cobra.Command {
	return withInventory(c, &cobra.Command{
		Use:   "list [SUBSTRING] [flags]",
		Short: `List the connectors of a worker group and of "connect run"`,
		Long: `List the connectors of a worker group.

Piped output is tab-separated: connector, type, state, tasks, running, failed, class, halted,
losses, failed parts.`,
		Example: cli.Examples("odradek connect list", "odradek connect list orders --json"),
		Args:    cli.Args(0, 1, "part of a name"),
	}, list)
}

func list(_ context.Context, r *inventory, args []string) error {
	connectors := r.connectors
	rows := &cli.Table{Empty: "no connectors; create one with `odradek connect create FILE`",
		Columns: []string{"connector", "type", "state", "tasks", "running", "failed", "class",
			"halted", "losses", "failed parts"}}
	if !r.hasWorker {
		rows.Empty = "no connectors; run one with `odradek connect run FILE`"
	}
	for _, name := range slices.Sorted(maps.Keys(connectors)) {
		if !strings.Contains(name, strings.Join(args, "")) {
			continue
		}
		s, tasks := connectors[name].Status, map[string]int{}
		halted, losses := 0, int64(0)
		for _, task := range s.Tasks {
			tasks[task.State.State]++
			if losses += *cmp.Or(task.Losses, new(int64)); task.NeedsOperator() {
				halted++
			}
		}
		rows.Add(name, s.Type, s.Connector.State, len(s.Tasks), tasks[connectapi.Running],
			tasks[connectapi.Failed], connectors[name].Info.Config["connector.class"],
			halted, losses, partNames(s.Tasks...))
	}
	return r.print(rows)
}

func statusCommand(c *cli.Console) *cobra.Command {
	return withInventory(c, &cobra.Command{
		Use:   "status [CONNECTOR...] [flags]",
		Short: "Show the tasks of connectors, with their last errors",
		Long: `Show the tasks of some or all connectors. The exit status is 1 if any has failed.

A task is FAILED even if only one of its parts, such as a topic, table or file, has failed or
halted. RECORDS counts committed records, REJECTED skipped ones, and FAILURES failed attempts.
LOSSES counts how often data was lost, which does not stop the task. The counts start when a worker
receives the task or you restart it. The connector itself stays RUNNING while a task is FAILED.
A source whose files do not exist yet is RUNNING, and names their path under LAST ERROR.

Piped output is tab-separated: connector, task, state, worker, records, rejected, failures, last
error, halted, losses, failed parts.`,
		Example: cli.Examples("odradek connect status orders"),
		Args:    cli.Args(0, -1, "connectors"),
	}, status)
}

func status(ctx context.Context, r *inventory, names []string) (failed error) {
	if len(names) == 0 {
		names = slices.Sorted(maps.Keys(r.connectors))
	}
	rows := &cli.Table{Empty: "no connectors", Columns: []string{
		"connector", "task", "state", "worker", "records", "rejected", "failures", "last error",
		"halted", "losses", "failed parts"}}
	add := func(name string, id any, t connectapi.TaskState) {
		if !*r.asJSON {
			t.Trace = t.Message()
		}
		rows.Add(name, id, t.State.State, optional(t.Worker), cli.Optional(t.Records),
			cli.Optional(t.Rejected), cli.Optional(t.Failures), optional(t.Trace),
			t.NeedsOperator(), cli.Optional(t.Losses), partNames(t))
		if r.isRun[name] && (t.NeedsOperator() || t.State.State == connectapi.Failed) {
			failed = &cli.Error{Message: "connector " + name + " has a failed task",
				Hint: "follow the advice in its error, then run its file again with `connect run`"}
		} else if t.NeedsOperator() {
			failed = &cli.Error{Message: "connector " + name + " has a halted task or part",
				Hint: "follow the advice in its error, then run `odradek connect restart " + name + "`"}
		} else if t.State.State == connectapi.Failed {
			failed = &cli.Error{Message: "connector " + name + " is failing",
				Hint: "fix the cause; `odradek connect restart " + name + " --failed` retries at once"}
		}
	}
	for _, name := range names {
		s, err := r.status(ctx, name)
		if err != nil {
			return err
		}
		if len(s.Tasks) == 0 || s.Connector.State == connectapi.Failed {
			add(name, nil, connectapi.TaskState{State: s.Connector})
		}
		for _, task := range s.Tasks {
			add(name, task.ID, task)
		}
	}
	return cmp.Or(r.print(rows), failed)
}

// partNames returns the sorted names of the tasks' failed parts.
func partNames(tasks ...connectapi.TaskState) []string {
	names := []string{}
	for _, t := range tasks {
		for _, p := range t.FailedParts {
			names = append(names, p.Name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
