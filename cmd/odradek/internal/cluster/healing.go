package cluster

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/client/admin"
	"odradek/client/admin/selfheal"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/safety"
)

// healingCommand returns `odradek cluster healing`.
func healingCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "healing",
		Short: "Show and control how the cluster repairs and balances itself",
		Long: `The active controller replaces lost replicas and later gives them back, relieves full
disks, repairs rack diversity and can balance the cluster. Without a subcommand, this runs
"odradek cluster healing status".

All subcommands need Describe on the cluster. Changes also need AlterConfigs, and unpin needs Alter.
They fail for a standalone node and for Apache Kafka.`,
		Example: cli.Examples(
			"odradek cluster healing",
			"odradek cluster healing mode balance",
			"odradek cluster healing pause 2h",
		),
	}
	cli.Group(command, healingStatusCommand(k), modeCommand(k), delayCommand(k), pauseCommand(k),
		resumeCommand(k), excludeCommand(k), includeCommand(k), unpinCommand(k))
	asJSON := cli.JSONFlag(command)
	unknown := command.RunE
	command.RunE = func(command *cobra.Command, args []string) error {
		if len(args) > 0 {
			return unknown(command, args)
		}
		return runHealingStatus(k, command, *asJSON)
	}
	return command
}

func openHealer(ctx context.Context, client *kgo.Client) (*selfheal.Healer, error) {
	healer, err := selfheal.Open(ctx, admin.AnyBroker(client))
	if errors.Is(err, selfheal.ErrNoHealer) {
		return nil, &cli.Error{Message: err.Error(),
			Hint: "`odradek cluster balance` and `odradek cluster drain` move replicas in any cluster"}
	}
	return healer, err
}

// healingPreparation validates a change.
type healingPreparation func(*selfheal.Healer, context.Context) (selfheal.Change, error)

// runHealingChange makes a change after confirmation.
func runHealingChange(k *connection.Connector, command *cobra.Command, guard *safety.Guard,
	prepare healingPreparation) error {
	return k.WithChange(command, guard, func(ctx context.Context, client *kgo.Client) (
		connection.Change, error) {
		return prepare.change(ctx, k.Console, client)
	})
}

func (prepare healingPreparation) change(ctx context.Context, c *cli.Console, client *kgo.Client) (
	change connection.Change, err error) {
	healer, err := openHealer(ctx, client)
	if err != nil {
		return change, err
	}
	prepared, err := prepare(healer, ctx)
	change.Effects = prepared.Effects
	change.Basis = fmt.Sprint(healer.Status.ExcludedBrokers, healer.Status.DrainedBrokers,
		healer.Status.ExcludedTopics)
	change.Apply = func(ctx context.Context) error {
		result, err := prepared.Apply(ctx)
		if err == nil {
			fmt.Fprintln(c.Err, cli.Escape(result))
		}
		return err
	}
	return change, err
}
