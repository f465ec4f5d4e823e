package healing

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"
	"github.com/twmb/franz-go/pkg/kgo"

	"odradek/cmd/odradek/internal/cli/clierr"
	"odradek/cmd/odradek/internal/cli/cmdline"
	"odradek/cmd/odradek/internal/cli/connection"
	"odradek/cmd/odradek/internal/cli/console"
	"odradek/cmd/odradek/internal/cli/safety"
	"odradek/internal/admin"
	"odradek/internal/admin/selfheal"
)

// Command returns `odradek cluster healing`.
func Command(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "healing",
		Short: "Show and control how the cluster repairs and balances itself",
		Long: `The active controller replaces lost replicas, relieves full disks, repairs rack diversity
and can balance the cluster. Without a subcommand, this runs "odradek cluster healing status".

All subcommands need Describe on the cluster. Changes also need AlterConfigs, and unpin needs Alter.
They fail for a standalone node, Apache Kafka, and Odradek 0.4 or earlier.`,
		Example: cmdline.Examples(
			"odradek cluster healing",
			"odradek cluster healing mode balance",
			"odradek cluster healing pause 2h",
		),
	}
	cmdline.Group(command, statusCommand(k), modeCommand(k), delayCommand(k), pauseCommand(k),
		resumeCommand(k), excludeCommand(k), includeCommand(k), unpinCommand(k))
	asJSON := console.JSONFlag(command)
	unknown := command.RunE
	command.RunE = func(command *cobra.Command, args []string) error {
		if len(args) > 0 {
			return unknown(command, args)
		}
		return runStatus(k, command, *asJSON)
	}
	return command
}

func open(ctx context.Context, client *kgo.Client) (*selfheal.Healer, error) {
	healer, err := selfheal.Open(ctx, admin.AnyBroker(client))
	if errors.Is(err, selfheal.ErrNoHealer) {
		return nil, &clierr.Error{Message: err.Error(),
			Hint: "`odradek cluster balance` and `odradek cluster drain` move replicas in any cluster"}
	}
	return healer, err
}

// preparation validates a change.
type preparation func(*selfheal.Healer, context.Context) (selfheal.Change, error)

// runGuarded makes a change after confirmation.
func runGuarded(k *connection.Connector, command *cobra.Command, guard *safety.Guard,
	prepare preparation) error {
	return k.WithChange(command, guard, func(ctx context.Context, client *kgo.Client) (
		connection.Change, error) {
		return prepare.change(ctx, k.Console, client)
	})
}

func (prepare preparation) change(ctx context.Context, c *console.Console, client *kgo.Client) (
	change connection.Change, err error) {
	healer, err := open(ctx, client)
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
			fmt.Fprintln(c.Err, console.Escape(result))
		}
		return err
	}
	return change, err
}
