package cluster

import (
	"context"

	"github.com/spf13/cobra"

	"odradek/client/admin/selfheal"
	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/connection"
	"odradek/cmd/odradek/internal/safety"
)

func modeCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "mode MODE [flags]",
		Short: "Choose what the controller moves: off, plan, repair or balance",
		Long: `Set cluster.healing.mode. Moves in flight finish in any mode.
  off      do nothing
  plan     show what balance would do, and move nothing
  repair   replace lost replicas, relieve full disks and repair rack diversity
  balance  also even out topics, bytes and leaders, which fills new nodes`,
		Example:   cli.Examples("odradek cluster healing mode balance"),
		Args:      cli.Args(1, 1, "the mode: off, plan, repair or balance"),
		ValidArgs: selfheal.Modes(),
	}
	guard := safety.New(command, k.Console)
	command.RunE = func(command *cobra.Command, args []string) error {
		mode, err := selfheal.ParseMode(args[0])
		if err != nil {
			return cli.Usagef("%v", err)
		}
		return runHealingChange(k, command, guard, withArgument((*selfheal.Healer).SetMode, mode))
	}
	return command
}

func delayCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "delay TIME [flags]",
		Short: "Set how long a broker or disk may be gone before it is replaced",
		Long: `Set cluster.healing.delay.ms, the time after which the replicas of an unavailable broker or
log directory count as lost. It must exceed the time of a restart, and also applies to brokers that
are down already.`,
		Example: cli.Examples("odradek cluster healing delay 30min"),
		Args:    cli.Args(1, 1, "the delay, such as 30min"),
	}
	guard := safety.New(command, k.Console)
	command.RunE = func(command *cobra.Command, args []string) error {
		delay, err := selfheal.ParseDelay(args[0])
		if err != nil {
			return cli.Usagef("%v", err)
		}
		return runHealingChange(k, command, guard, withArgument((*selfheal.Healer).SetDelay, delay))
	}
	return command
}

func pauseCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:   "pause TIME [flags]",
		Short: "Start no moves for a time, for maintenance",
		Long: `Keep the controller from starting moves, for at most 7 days. The pause replaces an earlier
one, and ends by itself. Moves in flight finish, and the delay continues to run. Time without an
active controller does not count towards the pause.`,
		Example: cli.Examples("odradek cluster healing pause 2h"),
		Args:    cli.Args(1, 1, "the length of the pause, such as 2h"),
	}
	guard := safety.New(command, k.Console)
	command.RunE = func(command *cobra.Command, args []string) error {
		length, err := selfheal.ParsePause(args[0])
		if err != nil {
			return cli.Usagef("%v", err)
		}
		return runHealingChange(k, command, guard, withArgument((*selfheal.Healer).Pause, length))
	}
	return command
}

func resumeCommand(k *connection.Connector) *cobra.Command {
	command := &cobra.Command{
		Use:     "resume [flags]",
		Short:   "End a maintenance pause",
		Long:    "End a maintenance pause. This does not override the pause during a mass failure.",
		Example: cli.Examples("odradek cluster healing resume"),
		Args:    cli.Args(0, 0, "nothing"),
	}
	guard := safety.New(command, k.Console)
	command.RunE = func(command *cobra.Command, _ []string) error {
		return runHealingChange(k, command, guard, (*selfheal.Healer).Resume)
	}
	return command
}

// healerOperation is a method of the healer that prepares a change from one argument.
type healerOperation[T any] func(*selfheal.Healer, context.Context, T) (selfheal.Change, error)

// withArgument binds the argument of an operation.
func withArgument[T any](prepare healerOperation[T], argument T) healingPreparation {
	return func(h *selfheal.Healer, ctx context.Context) (selfheal.Change, error) {
		return prepare(h, ctx, argument)
	}
}
