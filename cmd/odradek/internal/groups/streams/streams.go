package streams

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/odradek/internal/cli/clierr"
	"odradek/cmd/odradek/internal/cli/cmdline"
	"odradek/cmd/odradek/internal/cli/connection"
	"odradek/cmd/odradek/internal/cli/console"
	"odradek/internal/admin/streamsapp"
)

// Command returns `odradek streams`.
func Command(c *console.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "streams",
		Short: "Show and reset stream-processing applications",
		Long: "Show and reset applications that are written with the Go package odradek/streams.\n\n" +
			"An application records its topology in the cluster when it first starts.",
		Example: cmdline.Examples(
			"odradek streams list",
			"odradek streams describe wordcount",
			"odradek streams reset wordcount             # a dry run",
			"odradek streams reset wordcount --execute",
		),
	}
	k := connection.Register(c, command)
	return cmdline.Group(command, listCommand(k), describeCommand(k), resetCommand(k))
}

func listCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:     "list [flags]",
		Short:   "List the applications that have recorded their topology",
		Long:    "List the applications that have recorded their topology.",
		Example: cmdline.Examples("odradek streams list"),
		Args:    cmdline.Args(0, 0, ""),
	}
	asJSON := console.JSONFlag(command)
	command.RunE = func(command *cobra.Command, _ []string) error {
		return k.WithClients(command, func(ctx context.Context, c *kgo.Client, _ *kadm.Client) error {
			ids, err := streamsapp.List(ctx, c)
			if err != nil {
				return clierr.Wrap("list topics", err)
			}
			rows := &console.Table{Columns: []string{"application"}, Empty: "no streams applications"}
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
	body func(context.Context, *streamsapp.App) error) error {
	return k.WithClients(command, func(ctx context.Context, client *kgo.Client, _ *kadm.Client) error {
		app, err := openApp(ctx, client, id)
		if err != nil {
			return err
		}
		defer app.Close()
		return body(ctx, app)
	})
}

func openApp(ctx context.Context, client *kgo.Client, id string) (*streamsapp.App, error) {
	app, err := streamsapp.Open(ctx, client, id)
	if errors.Is(err, streamsapp.ErrUnknown) {
		hint := "`odradek streams list` shows the applications"
		ids, _ := streamsapp.List(ctx, client) // only for the suggestion
		if best := cmdline.Suggest(id, ids); best != "" {
			hint = fmt.Sprintf("did you mean %s? Otherwise %s", best, hint)
		}
		return nil, &clierr.Error{Message: err.Error(), Hint: hint, Cause: err}
	} else if err != nil {
		return nil, clierr.Wrap("read application "+id, err)
	}
	return app, nil
}
