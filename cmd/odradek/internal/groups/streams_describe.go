package groups

import (
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
	"odradek/core/base/units"
)

func streamsDescribeCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "describe APPLICATION [flags]",
		Short: "Show an application's inputs, stores, outputs and lag",
		Long: `Show the topology that an application has recorded: its inputs, stores, repartition topics
and outputs, with their lag and their formats. The last column shows how a topic differs from what
the application has recorded, for example because it was recreated.

For members and the lag of single partitions, use ` + "`odradek groups describe`" + `.

Piped output is tab-separated: role, name, topic, partitions, lag, format, problem.`,
		Example: cli.Examples(
			"odradek streams describe wordcount",
			"odradek streams describe wordcount --json",
		),
		Args: cli.Args(1, 1, "the application ID"),
	}
	asJSON := cli.JSONFlag(command)
	command.RunE = func(command *cobra.Command, args []string) error {
		return withApp(k, command, args[0], func(ctx context.Context, app *streamsApp) error {
			return describeApp(ctx, k.Console, app, *asJSON)
		})
	}
	return command
}

func describeApp(ctx context.Context, c *cli.Console, app *streamsApp, asJSON bool) error {
	parts, err := app.Parts(ctx)
	if err != nil {
		return clierr.Wrap("describe application "+app.ID, err)
	}
	rows := &cli.Table{
		Columns: []string{"role", "name", "topic", "partitions", "lag", "format", "problem"}}
	for _, p := range parts {
		var partitions any
		if p.Partitions > 0 {
			partitions = p.Partitions
		}
		rows.Add(p.Role, p.Name, p.Topic, partitions, cli.NonNegative(p.Lag), p.Format, p.Problem)
	}
	if !app.Recorded {
		fmt.Fprintf(c.Err, "%s has not recorded its topology yet; this is inferred from its offsets\n",
			app.ID)
	}
	if c.OutTerminal && !asJSON {
		fmt.Fprintf(c.Out, "%s: %s, deployment %d\n", cli.Escape(app.ID),
			units.Plural(int64(app.Members), "member"), app.Manifest.Deployment)
		for _, d := range app.Manifest.Applied {
			fmt.Fprintf(c.Out, "declared: %s\n", cli.Escape(d.String()))
		}
		fmt.Fprintln(c.Out)
		if !slices.ContainsFunc(parts, func(p appPart) bool { return p.Problem != "" }) {
			rows.Drop("problem")
		}
	}
	return c.Print(rows, asJSON)
}
