package topics

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/selection"
	"odradek/cmd/odradek/internal/settings"
	"odradek/internal/base/units"
)

type topicsAlter struct {
	*connection.Connector
	partitions int
	settings   settings.Flags
	dryRun     bool
}

func alterCommand(k *connection.Connector) *cobra.Command {
	o := &topicsAlter{Connector: k}
	command := &cobra.Command{
		Use:   "alter TOPIC... [flags]",
		Short: "Add partitions or change topic settings",
		Example: cmdline.Examples(
			"odradek topics alter orders --partitions 6",
			"odradek topics alter orders --config retention.ms=3600000 --config segment.bytes=104857600",
			"odradek topics alter orders --unset retention.ms    # back to the broker's default",
		),
		Args: cmdline.Args(1, -1, "the topics to alter"),
		RunE: o.run,
	}
	flags := command.Flags()
	flags.IntVarP(&o.partitions, "partitions", "p", 0, "increase the partition count to `N`")
	flags.StringArrayVarP(&o.settings.Set, "config", "c", nil,
		"set a topic config (`NAME=VALUE`); may be repeated")
	flags.StringArrayVar(&o.settings.Unset, "unset", nil,
		"reset the setting `NAME` to its default")
	flags.BoolVar(&o.dryRun, "dry-run", false, "validate the request without applying it")
	return command
}

func (o *topicsAlter) run(command *cobra.Command, names []string) error {
	changes, err := o.settings.Changes()
	if err != nil {
		return err
	}
	grow := command.Flags().Changed("partitions")
	if !grow && len(changes) == 0 {
		return clierr.Usagef("specify a change: --partitions N, --config NAME=VALUE or --unset NAME")
	}
	if grow && o.partitions < 1 {
		return clierr.Usagef("--partitions must be at least 1")
	}
	return o.WithAdmin(command, func(ctx context.Context, adm *kadm.Client) error {
		if _, _, err := selection.Topics(ctx, adm, names...); err != nil {
			return err
		}
		if grow {
			if err := o.grow(ctx, adm, names); err != nil {
				return err
			}
		}
		if len(changes) == 0 {
			return nil
		}
		return o.configure(ctx, adm, changes, names)
	})
}

func (o *topicsAlter) grow(ctx context.Context, adm *kadm.Client, names []string) error {
	update, done := adm.UpdatePartitions, "has"
	if o.dryRun {
		update, done = adm.ValidateUpdatePartitions, "would have"
	}
	responses, err := update(ctx, o.partitions, names...)
	if err != nil {
		return clierr.Wrap("add partitions", err)
	}
	for _, name := range names {
		response := responses[name]
		if response.Err != nil {
			return clierr.WrapResponse("add partitions to "+name, response.Err, response.ErrMessage)
		}
		fmt.Fprintf(o.Console.Err, "%s %s %s\n", name, done,
			units.Plural(int64(o.partitions), "partition"))
	}
	return nil
}

func (o *topicsAlter) configure(
	ctx context.Context, adm *kadm.Client, changes []kadm.AlterConfig, names []string,
) error {
	alter, done := adm.AlterTopicConfigs, "changed"
	if o.dryRun {
		alter, done = adm.ValidateAlterTopicConfigs, "would be changed"
	}
	responses, err := alter(ctx, changes, names...)
	if err != nil {
		return clierr.Wrap("change settings", err)
	}
	for _, response := range responses {
		if response.Err != nil {
			return clierr.WrapResponse("change the settings of "+response.Name, response.Err,
				response.ErrMessage)
		}
	}
	for _, name := range names {
		fmt.Fprintf(o.Console.Err, "%s of %s %s\n",
			units.Plural(int64(len(changes)), "setting"), name, done)
	}
	return nil
}
