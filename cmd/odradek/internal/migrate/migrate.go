package migrate

import (
	"cmp"
	"fmt"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/cmd/internal/serve"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
	"odradek/core/base/units"
)

// Command returns `odradek migrate`.
func Command(c *cli.Console) *cobra.Command {
	command := &cobra.Command{
		Use:     "migrate",
		Short:   "Prepare a migration from Apache Kafka",
		Example: cli.Examples("odradek migrate check -b kafka:9092 --config server.properties"),
	}
	return cli.Group(command, checkCommand(connection.Register(c, command)))
}

const checkHelp = `Check whether Odradek can replace a node of a running Apache Kafka cluster, or
join the cluster as a new node. The command changes nothing.

Run it on the node's machine, with the user and environment that "odradek serve" will have. It needs
Describe and DescribeConfigs on the cluster and all topics. Each finding has a status:
  ok          works
  note        differs from Kafka, and needs no action
  warning     causes downtime or changes behaviour
  unchecked   could not be checked, for example without permission
  blocker     must be fixed first

The exit status is 1 if there is a blocker or an unchecked item, or with --strict a warning.

Piped output is tab-separated: status, check, summary, remedy.`

func checkCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "check [--config FILE] [flags]",
		Short: "Report what works, what blocks a migration, and what to do",
		Long:  checkHelp,
		Example: cli.Examples(
			"odradek migrate check -b kafka:9092   # the cluster only",
			"odradek migrate check -b kafka:9092 --config /etc/kafka/server.properties",
		),
		Args: cli.Args(0, 0, "nothing"),
	}
	flags, asJSON := command.Flags(), cli.JSONFlag(command)
	file := flags.String("config", "", "check the node that this properties `FILE` configures")
	container := flags.Bool("container", false, "read the settings as the container image does")
	strict := flags.Bool("strict", false, "also fail if there is a warning")
	command.RunE = func(command *cobra.Command, _ []string) error {
		ctx, status := command.Context(), cli.NewStatus(k.Console)
		o := checkOptions{Connect: k.FirstResponding, Timeout: k.Timeout, Progress: status.Set,
			Explain: clierr.Message}
		if flags.Changed("config") && *file == "" {
			return cli.Usagef("--config must not be empty")
		}
		if *file != "" || *container {
			sources, err := serve.Sources(k.Console, *file, *container)
			if err != nil {
				return err
			}
			o.Sources = &sources
		}
		if _, err := k.Load(ctx); err != nil {
			return err
		}
		findings := runChecks(ctx, o)
		if status.Clear(); ctx.Err() != nil {
			return cli.ErrInterrupted
		}
		err := printFindings(k.Console, findings, *asJSON)
		return cmp.Or(conclude(k.Console, findings, *strict), err)
	}
	return command
}

func printFindings(c *cli.Console, findings []finding, asJSON bool) error {
	if asJSON || !c.OutTerminal {
		rows := &cli.Table{Columns: []string{"status", "check", "summary", "remedy"}}
		for _, f := range findings {
			rows.Add(string(f.Status), f.Check, f.Summary, f.Remedy)
		}
		return c.Print(rows, asJSON)
	}
	const line = "%-10s %-13s %s\n"
	for _, f := range findings {
		fmt.Fprintf(c.Out, line, f.Status, f.Check, cli.Escape(f.Summary))
		if f.Remedy != "" {
			fmt.Fprintf(c.Out, line, "", "", "-> "+cli.Escape(f.Remedy))
		}
	}
	return nil
}

// conclude returns an error unless the migration can proceed.
func conclude(c *cli.Console, findings []finding, strict bool) error {
	n := map[findingStatus]int64{}
	for _, f := range findings {
		n[f.Status]++
	}
	counts := fmt.Sprintf("%s, %d unchecked, %s", units.Plural(n[statusBlocker], "blocker"),
		n[statusUnchecked], units.Plural(n[statusWarning], "warning"))
	if n[statusBlocker]+n[statusUnchecked] > 0 || strict && n[statusWarning] > 0 {
		return &cli.Error{Message: "not ready to migrate: " + counts}
	}
	fmt.Fprintf(c.Err, "the check passed: %s\n", counts)
	return nil
}
