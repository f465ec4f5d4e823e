package topics

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/settings"
	"odradek/internal/units"
)

type topicsCreate struct {
	*connection.Connector
	partitions  int32
	replicas    int16
	settings    settings.Flags
	ifNotExists bool
	dryRun      bool
}

func topicsCreateCommand(k *connection.Connector) *cobra.Command {
	o := &topicsCreate{Connector: k}
	command := &cobra.Command{
		Use:   "create TOPIC... [flags]",
		Short: "Make topics",
		Example: cmdline.Examples(
			"odradek topics create orders",
			"odradek topics create orders invoices --partitions 6 --replicas 3",
			"odradek topics create users --config cleanup.policy=compact --config segment.ms=3600000",
		),
		Args: cmdline.Args(1, -1, "the topics to make"),
		RunE: o.run,
	}
	flags := command.Flags()
	flags.Int32VarP(&o.partitions, "partitions", "p", -1, "`N` partitions; -1 is the broker's default")
	flags.Int16VarP(&o.replicas, "replicas", "r", -1, "`N` replicas; -1 is the broker's default")
	flags.StringArrayVarP(&o.settings.Set, "config", "c", nil,
		"a setting, `NAME=VALUE`; may be repeated")
	flags.BoolVar(&o.ifNotExists, "if-not-exists", false, "leave a topic that exists as it is")
	flags.BoolVar(&o.dryRun, "dry-run", false, "only ask the broker whether it would")
	return command
}

func (o *topicsCreate) run(command *cobra.Command, names []string) error {
	if o.partitions == 0 || o.partitions < -1 {
		return clierr.Usagef("--partitions is at least 1, or -1 for the broker's default")
	}
	if o.replicas == 0 || o.replicas < -1 {
		return clierr.Usagef("--replicas is at least 1, or -1 for the broker's default")
	}
	configs, err := o.settings.Values()
	if err != nil {
		return err
	}
	return o.WithAdmin(command, func(ctx context.Context, adm *kadm.Client) error {
		create := adm.CreateTopics
		if o.dryRun {
			create = adm.ValidateCreateTopics
		}
		made, err := create(ctx, o.partitions, o.replicas, configs, names...)
		if err != nil {
			return clierr.Wrap("create topics", err)
		}
		var failed error
		for _, name := range names {
			failed = errors.Join(failed, o.report(made[name]))
		}
		return failed
	})
}

// report tells about one topic; only a failure is an error.
func (o *topicsCreate) report(made kadm.CreateTopicResponse) error {
	switch {
	case o.ifNotExists && errors.Is(made.Err, kerr.TopicAlreadyExists):
		fmt.Fprintf(o.Console.Err, "%s exists already\n", made.Topic)
		return nil
	case made.Err != nil:
		return clierr.WrapResponse("create topic "+made.Topic, made.Err, made.ErrMessage)
	case o.dryRun:
		fmt.Fprintf(o.Console.Err, "%s would be created\n", made.Topic)
		return nil
	}
	// Brokers before 2.4 don't say what they made.
	if made.NumPartitions > 0 {
		fmt.Fprintf(o.Console.Err, "created %s with %s and %s\n", made.Topic,
			units.Plural(int64(made.NumPartitions), "partition"), units.Plural(int64(made.ReplicationFactor), "replica"))
		return nil
	}
	fmt.Fprintf(o.Console.Err, "created %s\n", made.Topic)
	return nil
}
