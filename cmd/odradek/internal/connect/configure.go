package connect

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"

	"github.com/spf13/cobra"

	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/console"
	"odradek/internal/connectapi"
)

func configCommand(c *console.Console) *cobra.Command {
	return withRemote(c, &cobra.Command{
		Use:   "config CONNECTOR [flags]",
		Short: "Show the settings of a connector",
		Long: `Show the settings of a connector. Secrets appear as [hidden].

The output of --json can be edited and passed to "update", which keeps the hidden secrets.`,
		Example: cmdline.Examples("odradek connect config orders --json > orders.json"),
		Args:    cmdline.Args(1, 1, "the connector"),
	}, func(ctx context.Context, r *remote, args []string) error {
		settings, err := r.Config(ctx, args[0])
		if err != nil {
			return err
		}
		if *r.asJSON {
			return r.printJSON(settings)
		}
		rows := &console.Table{Columns: []string{"setting", "value"}}
		for _, name := range slices.Sorted(maps.Keys(settings)) {
			rows.Add(name, settings[name])
		}
		return r.print(rows)
	})
}

func createCommand(c *console.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "create FILE... [flags]",
		Short: "Create connectors on a worker group",
		Long: `Create one connector per JSON or properties file; - is standard input.

Paths and ${...} references in the settings are resolved by the workers.`,
		Example: cmdline.Examples("odradek connect create orders.json",
			"odradek connect create orders.json --update"),
		Args: cmdline.Args(1, -1, "a connector's JSON or properties file"),
	}
	update := command.Flags().Bool("update", false, "replace the settings if the connector exists")
	stopped := command.Flags().Bool("stopped", false, "create it stopped, to set its offsets first")
	return withRemote(c, command, eachFile(func(ctx context.Context, r *remote, d definition) error {
		if *stopped {
			d.InitialState = connectapi.Stopped
		}
		err := r.Create(ctx, d.CreateRequest)
		if *update && hasStatus(err, http.StatusConflict) {
			return replace(ctx, r, d)
		}
		return r.confirm(d.Name, "created",
			hintOn(err, http.StatusConflict, "pass --update to replace its settings"))
	}))
}

func updateCommand(c *console.Console) *cobra.Command {
	return withRemote(c, &cobra.Command{
		Use:     "update FILE... [flags]",
		Short:   "Replace the settings of connectors",
		Long:    "Replace all settings of existing connectors. Their tasks restart from their offsets.",
		Example: cmdline.Examples("odradek connect update orders.json"),
		Args:    cmdline.Args(1, -1, "a connector's JSON or properties file"),
	}, eachFile(replace))
}

func replace(ctx context.Context, r *remote, d definition) error {
	if _, err := r.Config(ctx, d.Name); err != nil {
		return err
	}
	return r.confirm(d.Name, "updated", r.Put(ctx, d.Name, d.Config))
}

// eachFile returns an action that reads all files and then applies them, up to the first failure.
func eachFile(apply func(context.Context, *remote, definition) error) action {
	return func(ctx context.Context, r *remote, paths []string) error {
		definitions, err := readDefinitions(r.console.In, paths)
		if err != nil {
			return err
		}
		for _, d := range definitions {
			if err := apply(ctx, r, d); hasStatus(err, http.StatusBadRequest) {
				return fmt.Errorf("%s: %w", d.file, err)
			} else if err != nil {
				return err
			}
			validation, _ := r.Validate(ctx, d.Config) // on failure, the worker's log has the notice
			printIgnored(r.console, d.file, validation.Ignored())
		}
		return nil
	}
}

func deleteCommand(c *console.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "delete CONNECTOR [flags]",
		Short: "Delete a connector, but not its offsets",
		Long: `Delete a connector. Its topics and offsets remain, so a new connector with the same name
continues where it stopped. A PostgreSQL source's replication slot also remains, and retains WAL
until you drop it.`,
		Example: cmdline.Examples("odradek connect delete orders"),
		Args:    cmdline.Args(1, 1, "the connector"),
	}
	ifExists := command.Flags().Bool("if-exists", false, "succeed if the connector does not exist")
	return withRemote(c, command, func(ctx context.Context, r *remote, args []string) error {
		err := r.Delete(ctx, args[0])
		if *ifExists && hasStatus(err, http.StatusNotFound) {
			return r.confirm(args[0], "not found", nil)
		}
		return r.confirm(args[0], "deleted", err)
	})
}
