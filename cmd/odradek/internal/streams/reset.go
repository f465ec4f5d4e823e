package streams

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/console"
	"odradek/internal/app/admin/streamsapp"
	"odradek/internal/base/units"
)

type resetOptions struct {
	*connection.Connector
	scope           streamsapp.Scope
	execute, dryRun bool
	asJSON          *bool
}

func resetCommand(k *connection.Connector) *cobra.Command {
	o := &resetOptions{Connector: k}
	command := &cobra.Command{
		Use:   "reset APPLICATION [flags]",
		Short: "Delete an application's state and offsets, so that it reprocesses its input",
		Long: `Delete an application's changelogs, repartition topics, offsets and recorded topology. It
then starts like a new application, and discards its local state by itself. Input and output topics
are kept. To start elsewhere than at the application's start position, use
` + "`odradek groups reset-offsets`" + ` afterwards.

--input and --store reset only those parts, and keep all other state and offsets.

Without --execute this is a dry run. Stop all instances first. If a reset is interrupted, run it
again.

Piped output is tab-separated: action, object, effect.`,
		Example: cmdline.Examples(
			"odradek streams reset wordcount                            # a dry run",
			"odradek streams reset wordcount --execute",
			"odradek streams reset wordcount --input lines --execute    # after recreating the topic",
			"odradek streams reset wordcount --store counts --execute",
		),
		Args: cmdline.Args(1, 1, "the application ID"),
		RunE: func(command *cobra.Command, args []string) error {
			if o.execute && o.dryRun {
				return clierr.Usagef("--execute and --dry-run are mutually exclusive")
			}
			return withApp(k, command, args[0], o.reset)
		},
	}
	flags := command.Flags()
	flags.StringSliceVar(&o.scope.Inputs, "input", nil,
		"only read `TOPIC` again from its beginning; may be repeated")
	flags.StringSliceVar(&o.scope.Stores, "store", nil, "only empty store `NAME`; may be repeated")
	flags.BoolVar(&o.execute, "execute", false, "carry out the reset")
	flags.BoolVar(&o.dryRun, "dry-run", false, "only show the steps (the default)")
	o.asJSON = console.JSONFlag(command)
	command.PreRunE = func(*cobra.Command, []string) error {
		// An empty value, such as an unset shell variable, must not widen the reset to everything.
		for name, values := range map[string][]string{"input": o.scope.Inputs, "store": o.scope.Stores} {
			if flags.Changed(name) && len(values) == 0 {
				return clierr.Usagef("--%s is empty", name)
			}
		}
		return nil
	}
	return command
}

func (o *resetOptions) reset(ctx context.Context, app *streamsapp.App) error {
	steps, err := app.PlanReset(o.scope)
	if err != nil {
		return err
	} else if o.execute && app.Members > 0 {
		return runningError(app)
	}
	rows := &console.Table{Columns: []string{"action", "object", "effect"}}
	for _, step := range steps {
		rows.Add(step.Action, step.Object, step.Effect)
	}
	if err := o.Console.Print(rows, *o.asJSON); err != nil {
		return err
	}
	if !o.execute {
		if app.Members > 0 {
			fmt.Fprintf(o.Console.Err, "%v; stop it first\n", runningError(app))
		}
		fmt.Fprintln(o.Console.Err, "dry run: pass --execute to reset the application")
		return nil
	}
	status := console.NewStatus(o.Console)
	err = app.Reset(ctx, steps, func(s streamsapp.Step) { status.Set(s.Action + " " + s.Object) })
	if status.Clear(); errors.Is(err, streamsapp.ErrRunning) {
		return runningError(app)
	} else if err != nil {
		return clierr.Wrap("reset application "+app.ID, err)
	}
	fmt.Fprintf(o.Console.Err, "reset application %s\n", app.ID)
	return nil
}

func runningError(app *streamsapp.App) error {
	return &clierr.Error{
		Message: fmt.Sprintf("application %s is running with %s", app.ID,
			units.Plural(int64(max(app.Members, 1)), "member")),
		Hint: "stop all instances, and run the reset again. A crashed instance is removed after its " +
			"session timeout",
	}
}
