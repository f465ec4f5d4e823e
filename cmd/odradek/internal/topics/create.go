package topics

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin/impact"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/safety"
	"odradek/cmd/odradek/internal/selection"
	"odradek/core/base/units"
)

type topicsCreate struct {
	*connection.Connector
	partitions  int32
	replicas    int16
	settings    selection.Settings
	ifNotExists bool
	guard       *safety.Guard
}

func createCommand(k *connection.Connector) *cobra.Command {
	o := &topicsCreate{Connector: k}
	command := &cobra.Command{
		Use:   "create TOPIC... [flags]",
		Short: "Create topics",
		Example: cli.Examples(
			"odradek topics create orders",
			"odradek topics create orders invoices --partitions 6 --replicas 3",
			"odradek topics create users --config cleanup.policy=compact --config segment.ms=3600000",
		),
		Args: cli.Args(1, -1, "the topics to create"),
		RunE: o.run,
	}
	flags := command.Flags()
	flags.Int32VarP(&o.partitions, "partitions", "p", -1, "create `N` partitions; -1 uses the "+
		"broker default")
	flags.Int16VarP(&o.replicas, "replicas", "r", -1, "replication factor `N`; -1 uses the broker "+
		"default")
	flags.StringArrayVarP(&o.settings.Set, "config", "c", nil,
		"set a topic config (`NAME=VALUE`); may be repeated")
	flags.BoolVar(&o.ifNotExists, "if-not-exists", false, "skip topics that already exist")
	o.guard = safety.New(command, k.Console,
		safety.Force("allow an internal topic, or an implausibly low retention limit"))
	return command
}

func (o *topicsCreate) run(command *cobra.Command, names []string) error {
	if o.partitions == 0 || o.partitions < -1 {
		return cli.Usagef("--partitions must be at least 1, or -1 for the broker default")
	}
	if o.replicas == 0 || o.replicas < -1 {
		return cli.Usagef("--replicas must be at least 1, or -1 for the broker default")
	}
	configs, err := o.settings.Values()
	if err != nil {
		return err
	}
	if err := o.approve(command, configs, names); err != nil {
		return err
	}
	return o.WithAdmin(command, func(ctx context.Context, adm *kadm.Client) error {
		create := adm.CreateTopics
		if o.guard.DryRun() {
			create = adm.ValidateCreateTopics
		}
		created, err := create(ctx, o.partitions, o.replicas, configs, names...)
		if err != nil {
			return clierr.Wrap("create topics", err)
		}
		var failed error
		for _, name := range names {
			failed = errors.Join(failed, o.report(created[name]))
		}
		return failed
	})
}

// approve requires --force for an implausible topic, unless --if-not-exists will skip it.
func (o *topicsCreate) approve(
	command *cobra.Command, configs map[string]*string, names []string,
) (err error) {
	if o.ifNotExists && len(impact.OfCreation(configs, names...).Objections) > 0 {
		err = o.WithClients(command, func(ctx context.Context, client *kgo.Client, _ *kadm.Client) error {
			names = impact.Absent(ctx, client, names...)
			return nil
		})
	}
	found := impact.OfCreation(configs, names...)
	if err == nil && len(names) > 0 && len(found.Objections) > 0 {
		_, err = o.Approve(command.Context(), o.guard, safety.From(found))
	}
	return err
}

// report prints the result for one topic, or returns its error.
func (o *topicsCreate) report(created kadm.CreateTopicResponse) error {
	switch {
	case o.ifNotExists && errors.Is(created.Err, kerr.TopicAlreadyExists):
		fmt.Fprintf(o.Console.Err, "%s already exists\n", created.Topic)
		return nil
	case created.Err != nil:
		return clierr.WrapResponse("create topic "+created.Topic, created.Err, created.ErrMessage)
	case o.guard.DryRun():
		fmt.Fprintf(o.Console.Err, "%s would be created\n", created.Topic)
		return nil
	}
	// Brokers before Kafka 2.4 do not return the partition count and replication factor.
	if created.NumPartitions > 0 {
		fmt.Fprintf(o.Console.Err, "created %s with %s and %s\n", created.Topic,
			units.Plural(int64(created.NumPartitions), "partition"),
			units.Plural(int64(created.ReplicationFactor), "replica"))
		return nil
	}
	fmt.Fprintf(o.Console.Err, "created %s\n", created.Topic)
	return nil
}
