package configs

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/cmdline"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/settings"
	"odradek/internal/units"
)

type configsAlter struct {
	*connection.Connector
	unset    []string
	append   []string
	subtract []string
	dryRun   bool
}

func alterCommand(k *connection.Connector) *cobra.Command {
	o := &configsAlter{Connector: k}
	command := &cobra.Command{
		Use:   "alter (topic NAME | broker ID | brokers | broker-logger ID) [NAME=VALUE...] [flags]",
		Short: "Change settings of a topic, a broker or all brokers",
		Long: `Change settings of a topic, a broker or all brokers. The changes are applied atomically.
Other settings keep their values.`,
		Example: cmdline.Examples(
			"odradek configs alter topic orders retention.ms=3600000 segment.ms=600000",
			"odradek configs alter topic orders --unset retention.ms",
			"odradek configs alter topic orders --append cleanup.policy=compact",
			"odradek configs alter brokers log.retention.ms=86400000",
			"odradek configs alter broker-logger 1 root=DEBUG",
		),
		RunE: o.run,
	}
	flags := command.Flags()
	flags.StringArrayVar(&o.unset, "unset", nil, "reset the setting `NAME` to its default")
	flags.StringArrayVar(&o.append, "append", nil, "append a value to a list setting (`NAME=VALUE`)")
	flags.StringArrayVar(&o.subtract, "subtract", nil, "remove a value from a list setting "+
		"(`NAME=VALUE`)")
	flags.BoolVar(&o.dryRun, "dry-run", false, "validate the request without applying it")
	return command
}

func (o *configsAlter) changes(set []string) ([]kadm.AlterConfig, error) {
	changes, err := settings.Flags{Set: set, Unset: o.unset}.Changes()
	if err != nil {
		return nil, err
	}
	for _, list := range []struct {
		op    kadm.IncrementalOp
		given []string
	}{{kadm.AppendConfig, o.append}, {kadm.SubtractConfig, o.subtract}} {
		given, err := settings.ParsePairs(list.given)
		if err != nil {
			return nil, err
		}
		for _, pair := range given {
			changes = append(changes, kadm.AlterConfig{Op: list.op, Name: pair[0], Value: &pair[1]})
		}
	}
	if len(changes) == 0 {
		return nil,
			clierr.Usagef("specify a change: NAME=VALUE, --unset NAME, --append or --subtract NAME=VALUE")
	}
	return changes, nil
}

func (o *configsAlter) run(command *cobra.Command, args []string) error {
	target, set, err := parseResource(args)
	if err != nil {
		return err
	}
	changes, err := o.changes(set)
	if err != nil {
		return err
	}
	return o.WithClients(command,
		func(ctx context.Context, client *kgo.Client, adm *kadm.Client) error {
			if len(target.brokers) > 0 {
				if err := brokerExists(ctx, client, target.brokers[0]); err != nil {
					return err
				}
			}
			responses, err := o.alter(ctx, client, adm, target, changes)
			if err != nil {
				return clierr.Wrap("change the settings of "+target.String(), err)
			}
			for _, response := range responses {
				if response.Err != nil {
					return alterError(target, response)
				}
			}
			done := "changed"
			if o.dryRun {
				done = "would be changed"
			}
			fmt.Fprintf(o.Console.Err, "%s of %s %s\n", units.Plural(int64(len(changes)), "setting"), target,
				done)
			return nil
		})
}

func (o *configsAlter) alter(
	ctx context.Context, client *kgo.Client, adm *kadm.Client, target resource,
	changes []kadm.AlterConfig,
) (kadm.AlterConfigsResponses, error) {
	switch {
	case target.kind == loggerKind:
		return o.alterLogger(ctx, client, target.brokers[0], changes)
	case target.kind == "topic" && o.dryRun:
		return adm.ValidateAlterTopicConfigs(ctx, changes, target.topic)
	case target.kind == "topic":
		return adm.AlterTopicConfigs(ctx, changes, target.topic)
	case o.dryRun:
		return adm.ValidateAlterBrokerConfigs(ctx, changes, target.brokers...)
	}
	return adm.AlterBrokerConfigs(ctx, changes, target.brokers...)
}

// alterError wraps the broker's error with a hint for the resource type.
func alterError(target resource, response kadm.AlterConfigsResponse) error {
	err := clierr.WrapResponse("change the settings of "+target.String(), response.Err,
		response.ErrMessage)
	if target.kind == "topic" || !errors.Is(err, kerr.InvalidConfig) {
		return err
	}
	hint := "`odradek serve --settings` lists the settings of a broker"
	if target.kind == loggerKind {
		hint = "set root to DEBUG, INFO, WARN or ERROR"
	}
	return &clierr.Error{Message: err.Error(), Hint: hint, Cause: response.Err}
}
