package streams

import (
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"odradek/cmd/odradek/internal/cli/clierr"
	"odradek/cmd/odradek/internal/cli/cmdline"
	"odradek/cmd/odradek/internal/cli/connection"
	"odradek/cmd/odradek/internal/cli/console"
	"odradek/internal/admin/streamsapp"
	"odradek/internal/base/units"
)

func describeCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "describe APPLICATION [flags]",
		Short: "Show an application's inputs, stores, outputs and lag",
		Long: `Show the topology that an application has recorded: its inputs, stores, repartition topics
and outputs, with their lag and their formats. The last column shows how a topic differs from what
the application has recorded, for example because it was recreated.

The lag counts offsets, which include transaction markers. For members and single partitions, use
` + "`odradek groups describe`" + `.

Piped output is tab-separated: role, name, topic, partitions, lag, format, problem.`,
		Example: cmdline.Examples(
			"odradek streams describe wordcount",
			"odradek streams describe wordcount --json",
		),
		Args: cmdline.Args(1, 1, "the application ID"),
	}
	asJSON := console.JSONFlag(command)
	command.RunE = func(command *cobra.Command, args []string) error {
		return withApp(k, command, args[0], func(_ context.Context, app *streamsapp.App) error {
			return describe(k.Console, app, *asJSON)
		})
	}
	return command
}

func describe(c *console.Console, app *streamsapp.App, asJSON bool) error {
	parts, err := app.Parts()
	if err != nil {
		return clierr.Wrap("describe application "+app.ID, err)
	}
	rows := &console.Table{
		Columns: []string{"role", "name", "topic", "partitions", "lag", "format", "problem"}}
	for _, p := range parts {
		var partitions any
		if p.Partitions > 0 {
			partitions = p.Partitions
		}
		rows.Add(p.Role, p.Name, p.Topic, partitions, console.NonNegative(p.Lag), p.Format, p.Problem)
	}
	if !app.Recorded {
		fmt.Fprintf(c.Err, "%s has not recorded its topology yet; this is inferred from its offsets\n",
			app.ID)
	}
	if c.OutTerminal && !asJSON {
		fmt.Fprintf(c.Out, "%s: %s, deployment %d\n", console.Escape(app.ID),
			units.Plural(int64(app.Members), "member"), app.Manifest.Deployment)
		for _, d := range app.Manifest.Applied {
			fmt.Fprintf(c.Out, "declared: %s\n", console.Escape(d.String()))
		}
		fmt.Fprintln(c.Out)
		if !slices.ContainsFunc(parts, func(p streamsapp.Part) bool { return p.Problem != "" }) {
			rows.Drop("problem")
		}
	}
	return c.Print(rows, asJSON)
}
