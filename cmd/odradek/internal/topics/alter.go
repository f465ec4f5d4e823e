package topics

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"odradek/client/admin"
	"odradek/client/admin/impact"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/safety"
	"odradek/cmd/odradek/internal/selection"
	"odradek/core/base/units"
)

type topicsAlter struct {
	*connection.Connector
	partitions int
	settings   selection.Settings
	guard      *safety.Guard
}

func alterCommand(k *connection.Connector) *cobra.Command {
	o := &topicsAlter{Connector: k}
	command := &cobra.Command{
		Use:   "alter TOPIC... [flags]",
		Short: "Add partitions or change topic settings",
		Long: `Add partitions or change topic settings. All changes are validated first.

On a terminal, the command asks before it adds partitions, which cannot be removed, and before a
change that can lose records, such as a lower retention limit.`,
		Example: cli.Examples(
			"odradek topics alter orders --partitions 6",
			"odradek topics alter orders --config retention.ms=3600000 --config segment.bytes=104857600",
			"odradek topics alter orders --unset retention.ms    # back to the broker's default",
		),
		Args: cli.Args(1, -1, "the topics to alter"),
		RunE: o.run,
	}
	flags := command.Flags()
	flags.IntVarP(&o.partitions, "partitions", "p", 0, "increase the partition count to `N`")
	flags.StringArrayVarP(&o.settings.Set, "config", "c", nil,
		"set a topic config (`NAME=VALUE`); may be repeated")
	flags.StringArrayVar(&o.settings.Unset, "unset", nil,
		"reset the setting `NAME` to its default")
	o.guard = safety.New(command, k.Console,
		safety.Force("allow an internal topic, or an implausibly low retention limit"))
	return command
}

func (o *topicsAlter) run(command *cobra.Command, names []string) error {
	changes, err := o.settings.Changes()
	if err != nil {
		return err
	}
	grow := command.Flags().Changed("partitions")
	if !grow && len(changes) == 0 {
		return cli.Usagef("specify a change: --partitions N, --config NAME=VALUE or --unset NAME")
	}
	if grow && o.partitions < 1 {
		return cli.Usagef("--partitions must be at least 1")
	}
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	update := admin.ConfigUpdate{Kind: kmsg.ConfigResourceTypeTopic, Names: names, Changes: changes}
	return o.WithChange(command, o.guard, func(
		ctx context.Context, client *kgo.Client,
	) (change connection.Change, err error) {
		adm := kadm.NewClient(client)
		adm.SetTimeoutMillis(int32(o.Timeout.Milliseconds()))
		_, topics, err := selection.Topics(ctx, adm, names...)
		if err != nil {
			return change, err
		}
		if err := o.grow(ctx, adm.ValidateUpdatePartitions, names); err != nil {
			return change, err
		}
		if err := configure(ctx, adm.ValidateAlterTopicConfigs, update); err != nil {
			return change, err
		}
		change.Preview = func() error {
			o.reportGrowth(names, "would have")
			o.reportConfigs(update, "would be changed")
			return nil
		}
		change.Apply = impact.ObserveConfigs(ctx, client, update.Kind, names...).Then(
			func(ctx context.Context) error { return o.apply(ctx, adm, update) })
		found := impact.OfConfigs(ctx, client, update, o.Console.Now())
		for _, topic := range topics {
			if grow {
				found.Add(impact.OfGrowth(ctx, client, topic, o.partitions))
			}
		}
		change.Impact = safety.From(found)
		return change, nil
	})
}

func (o *topicsAlter) apply(ctx context.Context, adm *kadm.Client, u admin.ConfigUpdate) error {
	if err := o.grow(ctx, adm.UpdatePartitions, u.Names); err != nil {
		return err
	}
	o.reportGrowth(u.Names, "has")
	if err := configure(ctx, adm.AlterTopicConfigs, u); err != nil {
		return err
	}
	o.reportConfigs(u, "changed")
	return nil
}

func (o *topicsAlter) grow(ctx context.Context,
	send func(context.Context, int, ...string) (kadm.CreatePartitionsResponses, error),
	names []string) error {
	if o.partitions == 0 {
		return nil
	}
	responses, err := send(ctx, o.partitions, names...)
	err = clierr.Wrap("add partitions", err)
	for _, r := range responses.Sorted() {
		err = cmp.Or(err, clierr.WrapResponse("add partitions to "+r.Topic, r.Err, r.ErrMessage))
	}
	return err
}

func configure(ctx context.Context,
	send func(context.Context, []kadm.AlterConfig, ...string) (kadm.AlterConfigsResponses, error),
	update admin.ConfigUpdate) error {
	if len(update.Changes) == 0 {
		return nil
	}
	responses, err := send(ctx, update.Changes, update.Names...)
	err = clierr.Wrap("change settings", err)
	for _, r := range responses {
		err = cmp.Or(err, clierr.WrapResponse("change the settings of "+r.Name, r.Err, r.ErrMessage))
	}
	return err
}

func (o *topicsAlter) reportGrowth(names []string, verb string) {
	for _, name := range names {
		if o.partitions > 0 {
			fmt.Fprintln(o.Console.Err, name, verb, units.Plural(int64(o.partitions), "partition"))
		}
	}
}

func (o *topicsAlter) reportConfigs(update admin.ConfigUpdate, verb string) {
	for _, name := range update.Names {
		if n := int64(len(update.Changes)); n > 0 {
			fmt.Fprintln(o.Console.Err, units.Plural(n, "setting"), "of", name, verb)
		}
	}
}
