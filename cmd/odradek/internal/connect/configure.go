package connect

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"

	"github.com/spf13/cobra"

	"odradek/client/admin/impact"
	"odradek/client/connectapi"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/safety"
	"odradek/core/base/units"
)

func configCommand(c *cli.Console) *cobra.Command {
	return withRemote(c, &cobra.Command{
		Use:   "config CONNECTOR [flags]",
		Short: "Show the settings of a connector",
		Long: `Show the settings of a connector. Secrets appear as [hidden].

The output of --json can be edited and passed to "update", which keeps the hidden secrets.`,
		Example: cli.Examples("odradek connect config orders --json > orders.json"),
		Args:    cli.Args(1, 1, "the connector"),
	}, func(ctx context.Context, r *remote, args []string) error {
		settings, err := r.Config(ctx, args[0])
		if err != nil {
			return err
		}
		if *r.asJSON {
			return r.printJSON(settings)
		}
		rows := &cli.Table{Columns: []string{"setting", "value"}}
		for _, name := range slices.Sorted(maps.Keys(settings)) {
			rows.Add(name, settings[name])
		}
		return r.print(rows)
	})
}

func createCommand(c *cli.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "create FILE... [flags]",
		Short: "Create connectors on a worker group",
		Long: `Create one connector per JSON or properties file; - is standard input.

Paths and ${...} references in the settings are resolved by the workers.`,
		Example: cli.Examples("odradek connect create orders.json",
			"odradek connect create orders.json --update"),
		Args: cli.Args(1, -1, "a connector's JSON or properties file"),
	}
	update := command.Flags().Bool("update", false, "replace the settings if the connector exists")
	stopped := command.Flags().Bool("stopped", false, "create it stopped, to set its offsets first")
	guard := safety.New(command, c)
	return withRemote(c, command, func(ctx context.Context, r *remote, paths []string) error {
		return deployment{remote: r, create: true, update: *update, stopped: *stopped}.
			run(ctx, guard, paths)
	})
}

func updateCommand(c *cli.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "update FILE... [flags]",
		Short: "Replace the settings of connectors",
		Long: `Replace all settings of existing connectors. Their tasks restart from their offsets.

On a terminal, the command asks before it removes settings that a file omits.`,
		Example: cli.Examples("odradek connect update orders.json"),
		Args:    cli.Args(1, -1, "a connector's JSON or properties file"),
	}
	guard := safety.New(command, c)
	return withRemote(c, command, func(ctx context.Context, r *remote, paths []string) error {
		return deployment{remote: r, update: true}.run(ctx, guard, paths)
	})
}

func deleteCommand(c *cli.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "delete CONNECTOR [flags]",
		Short: "Delete a connector, but not its offsets",
		Long: `Delete a connector. Its topics and offsets remain, so a new connector with the same name
continues where it stopped. A PostgreSQL source's replication slot also remains, and retains WAL
until you drop it.`,
		Example: cli.Examples("odradek connect delete orders"),
		Args:    cli.Args(1, 1, "the connector"),
	}
	ifExists := command.Flags().Bool("if-exists", false, "succeed if the connector does not exist")
	guard := safety.New(command, c)
	return withRemote(c, command, func(ctx context.Context, r *remote, args []string) error {
		err := deleteConnector(ctx, r, guard, args[0])
		if *ifExists && hasStatus(err, http.StatusNotFound) {
			return r.confirm(args[0], "not found", nil)
		}
		return err
	})
}

func deleteConnector(ctx context.Context, r *remote, guard *safety.Guard, name string) error {
	shown, err := r.Config(ctx, name)
	if err != nil {
		return err
	}
	effect := fmt.Sprintf("stop and delete connector %s (%s, %s); its offsets remain", name,
		shown["connector.class"], units.Plural(int64(len(shown)), "setting"))
	if approved, err := r.approve(ctx, guard, effect); !approved {
		return err
	}
	if err := r.verify(ctx, guard, name, shown); err != nil {
		return err
	}
	return r.confirm(name, "deleted", r.Delete(ctx, name))
}

// verify fails if a connector no longer has the settings that a preview was based on.
func (r *remote) verify(ctx context.Context, guard *safety.Guard, name string,
	shown connectapi.Config) error {
	if !guard.Prompted() {
		return nil
	}
	current, err := r.Config(ctx, name)
	if err == nil && !maps.Equal(current, shown) {
		return fmt.Errorf("connector %s has new settings: %w", name, impact.ErrOutdated)
	}
	return err
}
