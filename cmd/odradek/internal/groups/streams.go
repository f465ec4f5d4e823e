package groups

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
)

// StreamsCommand returns `odradek streams`.
func StreamsCommand(c *cli.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "streams",
		Short: "Show and reset stream-processing applications",
		Long: "Show and reset applications that are written with the Go package odradek/streams.\n\n" +
			"An application records its topology in the cluster when it first starts.",
		Example: cli.Examples(
			"odradek streams list",
			"odradek streams describe wordcount",
			"odradek streams reset wordcount             # a dry run",
			"odradek streams reset wordcount --execute",
		),
	}
	k := connection.Register(c, command)
	return cli.Group(command, streamsListCommand(k), streamsDescribeCommand(k), streamsResetCommand(k))
}

func streamsListCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:     "list [flags]",
		Short:   "List the applications that have recorded their topology",
		Long:    "List the applications that have recorded their topology.",
		Example: cli.Examples("odradek streams list"),
		Args:    cli.Args(0, 0, ""),
	}
	asJSON := cli.JSONFlag(command)
	command.RunE = func(command *cobra.Command, _ []string) error {
		return k.WithClients(command, func(ctx context.Context, c *kgo.Client, _ *kadm.Client) error {
			ids, err := listStreamsApps(ctx, c)
			if err != nil {
				return clierr.Wrap("list topics", err)
			}
			rows := &cli.Table{Columns: []string{"application"}, Empty: "no streams applications"}
			for _, id := range ids {
				rows.Add(id)
			}
			return k.Console.Print(rows, *asJSON)
		})
	}
	return command
}

// withApp runs body with a snapshot of an application.
func withApp(k *connection.Connector, command *cobra.Command, id string,
	body func(context.Context, *streamsApp) error) error {
	return k.WithClients(command, func(ctx context.Context, client *kgo.Client, _ *kadm.Client) error {
		app, err := openApp(ctx, client, id)
		if err != nil {
			return err
		}
		defer app.Close()
		return body(ctx, app)
	})
}

func openApp(ctx context.Context, client *kgo.Client, id string) (*streamsApp, error) {
	app, err := openStreamsApp(ctx, client, id)
	if errors.Is(err, errUnknownApp) {
		hint := "`odradek streams list` shows the applications"
		ids, _ := listStreamsApps(ctx, client) // only for the suggestion
		if best := cli.Suggest(id, ids); best != "" {
			hint = fmt.Sprintf("did you mean %s? Otherwise %s", best, hint)
		}
		return nil, &cli.Error{Message: err.Error(), Hint: hint, Cause: err}
	} else if err != nil {
		return nil, clierr.Wrap("read application "+id, err)
	}
	return app, nil
}
