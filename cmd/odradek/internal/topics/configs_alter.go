package topics

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/client/admin/impact"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/clierr"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/safety"
	"odradek/cmd/odradek/internal/selection"
	"odradek/core/base/units"
)

type configsAlter struct {
	*connection.Connector
	unset    []string
	append   []string
	subtract []string
	guard    *safety.Guard
}

func configsAlterCommand(k *connection.Connector) *cobra.Command {
	o := &configsAlter{Connector: k}
	command := &cobra.Command{
		Use:   "alter RESOURCE [NAME=VALUE...] [flags]",
		Short: "Change settings of a topic, group, broker or other resource",
		Long: `Change settings of a resource. The changes are applied atomically.
Other settings keep their values. On a terminal, the command asks before a change that can lose
records, such as a lower retention limit for a topic or for the brokers.

` + resourceHelp,
		Example: cli.Examples(
			"odradek configs alter topic orders retention.ms=3600000 segment.ms=600000",
			"odradek configs alter topic orders --unset retention.ms",
			"odradek configs alter topic orders --append cleanup.policy=compact",
			"odradek configs alter group billing consumer.session.timeout.ms=50000",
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
	o.guard = safety.New(command, k.Console,
		safety.Force("allow an internal topic, or an implausibly low retention limit"))
	return command
}

func (o *configsAlter) changes(set []string) ([]kadm.AlterConfig, error) {
	changes, err := selection.Settings{Set: set, Unset: o.unset}.Changes()
	if err != nil {
		return nil, err
	}
	for _, list := range []struct {
		op    kadm.IncrementalOp
		given []string
	}{{kadm.AppendConfig, o.append}, {kadm.SubtractConfig, o.subtract}} {
		given, err := cli.ParsePairs(list.given)
		if err != nil {
			return nil, err
		}
		for _, pair := range given {
			changes = append(changes, kadm.AlterConfig{Op: list.op, Name: pair[0], Value: &pair[1]})
		}
	}
	if len(changes) == 0 {
		return nil,
			cli.Usagef("specify a change: NAME=VALUE, --unset NAME, --append or --subtract NAME=VALUE")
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
	kind, op := resourceKinds[target.kind], "change the settings of "+target.String()
	update := admin.ConfigUpdate{Kind: kind.code, Names: []string{target.name}, Changes: changes,
		ValidateOnly: true}
	report := func(verb string) error {
		fmt.Fprintln(o.Console.Err, units.Plural(int64(len(changes)), "setting"), "of", target, verb)
		return nil
	}
	return o.WithChange(command, o.guard, func(
		ctx context.Context, client *kgo.Client,
	) (change connection.Change, err error) {
		if err := target.checkBroker(ctx, client); err != nil {
			return change, err
		}
		if err = update.Apply(ctx, client, op); errors.Is(err, kerr.InvalidConfig) {
			return change, &cli.Error{Message: clierr.Message(err), Hint: kind.hint, Cause: err}
		} else if err != nil {
			return change, err
		}
		update.ValidateOnly = false
		change.Preview = func() error { return report("would be changed") }
		change.Apply = func(ctx context.Context) error {
			if err := update.Apply(ctx, client, op); err != nil {
				return err
			}
			return report("changed")
		}
		change.Apply = impact.ObserveConfigs(ctx, client, kind.code, target.name).Then(change.Apply)
		change.Impact = safety.From(impact.OfConfigs(ctx, client, update, o.Console.Now()))
		return change, nil
	})
}
