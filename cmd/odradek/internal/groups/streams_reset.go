package groups

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin/impact"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/safety"
	"odradek/core/base/units"
)

type streamsResetOptions struct {
	*connection.Connector
	scope  appResetScope
	guard  *safety.Guard
	asJSON *bool
}

func streamsResetCommand(k *connection.Connector) *cobra.Command {
	o := &streamsResetOptions{Connector: k}
	command := &cobra.Command{
		Use:   "reset APPLICATION [flags]",
		Short: "Delete an application's state and offsets, so that it reprocesses its input",
		Long: `Delete an application's changelogs, repartition topics, offsets and recorded topology. It
then starts like a new application, and discards its local state by itself. Input and output topics
are kept. To start elsewhere than at the application's start position, use
` + "`odradek groups reset-offsets`" + ` afterwards.

An input that the application itself writes is skipped to its end. A topic that is only named like
an internal one is kept, unless it also has the configs with which the library creates its topics.

--input and --store reset only those parts, and keep all other state and offsets.

--accept-restore deletes nothing. If an application has stopped because its restored topics and
offsets disagree, it lists the differences, and records that the application may continue.

--accept-loss deletes nothing either. If an application has stopped because retention or
DeleteRecords has removed input that it needs, it lets the application continue with what remains.

Without --execute this is a dry run. Stop all instances first. If a reset is interrupted, run it
again.

Piped output is tab-separated: action, object, effect.`,
		Example: cli.Examples(
			"odradek streams reset wordcount                            # a dry run",
			"odradek streams reset wordcount --execute",
			"odradek streams reset wordcount --input lines --execute    # after recreating the topic",
			"odradek streams reset wordcount --store counts --execute",
			"odradek streams reset wordcount --accept-restore --execute",
			"odradek streams reset wordcount --accept-loss --execute",
		),
		Args: cli.Args(1, 1, "the application ID"),
		RunE: func(command *cobra.Command, args []string) error {
			if err := o.guard.CheckExclusive(); err != nil {
				return err
			}
			return k.WithChange(command, o.guard,
				func(ctx context.Context, client *kgo.Client) (connection.Change, error) {
					return o.plan(ctx, client, args[0])
				})
		},
	}
	flags := command.Flags()
	flags.StringSliceVar(&o.scope.Inputs, "input", nil,
		"only read `TOPIC` again from its beginning; may be repeated")
	flags.StringSliceVar(&o.scope.Stores, "store", nil, "only empty store `NAME`; may be repeated")
	flags.BoolVar(&o.scope.AcceptRestore, "accept-restore", false,
		"keep all state, and accept the differences that a restore has left")
	flags.BoolVar(&o.scope.AcceptLoss, "accept-loss", false,
		"keep all state, and continue without the input that was deleted")
	o.guard = safety.New(command, o.Console, safety.Execute,
		safety.Force("delete a table even if its topic no longer has all of its rows"))
	o.asJSON = cli.JSONFlag(command)
	command.PreRunE = func(*cobra.Command, []string) error {
		partial := flags.Changed("input") || flags.Changed("store")
		if o.scope.AcceptRestore && partial {
			return cli.Usagef("--accept-restore cannot be combined with --input or --store")
		}
		if o.scope.AcceptLoss && (partial || o.scope.AcceptRestore) {
			return cli.Usagef("--accept-loss cannot be combined with --input, --store or --accept-restore")
		}
		// An empty value, such as an unset shell variable, must not widen the reset to everything.
		for name, values := range map[string][]string{"input": o.scope.Inputs, "store": o.scope.Stores} {
			if flags.Changed(name) && len(values) == 0 {
				return cli.Usagef("--%s is empty", name)
			}
		}
		return nil
	}
	return command
}

func (o *streamsResetOptions) plan(ctx context.Context, client *kgo.Client, id string) (
	change connection.Change, err error) {
	app, err := openApp(ctx, client, id)
	if err != nil {
		return change, err
	}
	defer app.Close()
	steps, err := app.PlanReset(o.scope)
	switch {
	case err != nil:
		return change, err
	case app.Members > 0 && !o.guard.DryRun():
		return change, runningError(app)
	case app.Members > 0:
		fmt.Fprintf(o.Console.Err, "%v; stop it first\n", runningError(app))
	}
	found, snapshot, err := app.Impact(ctx, client, steps)
	if err != nil {
		return change, err
	}
	change.Impact = safety.From(found)
	change.Apply = snapshot.Then(
		func(ctx context.Context) error { return o.reset(ctx, client, id, steps) })
	rows := &cli.Table{Columns: []string{"action", "object", "effect"}}
	for _, step := range steps {
		rows.Add(step.Action, step.Object, step.Effect)
	}
	return change, o.Console.Print(rows, *o.asJSON)
}

// reset reads the application again, and resets it if that takes the steps that were shown.
func (o *streamsResetOptions) reset(
	ctx context.Context, client *kgo.Client, id string, shown []appResetStep,
) error {
	app, err := openApp(ctx, client, id)
	if err != nil {
		return err
	}
	defer app.Close()
	steps, err := app.PlanReset(o.scope)
	if err != nil {
		return err
	} else if !slices.EqualFunc(steps, shown, appResetStep.Equal) {
		return fmt.Errorf("application %s has changed: %w", id, impact.ErrOutdated)
	}
	if err := app.CheckPermission(ctx, client, steps); err != nil {
		return clierr.Wrap("reset application "+app.ID, err)
	}
	status := cli.NewStatus(o.Console)
	err = app.Reset(ctx, steps, func(s appResetStep) { status.Set(s.Action + " " + s.Object) })
	if status.Clear(); errors.Is(err, errAppRunning) {
		return runningError(app)
	} else if err != nil {
		return clierr.Wrap("reset application "+app.ID, err)
	}
	if o.scope.AcceptRestore || o.scope.AcceptLoss {
		fmt.Fprintf(o.Console.Err, "application %s continues at its next start\n", app.ID)
		return nil
	}
	fmt.Fprintf(o.Console.Err, "reset application %s\n", app.ID)
	return nil
}

func runningError(app *streamsApp) error {
	return &cli.Error{
		Message: fmt.Sprintf("application %s is running with %s", app.ID,
			units.Plural(int64(max(app.Members, 1)), "member")),
		Hint: "stop all instances, and run the reset again. A crashed instance is removed after its " +
			"session timeout",
	}
}
