package connect

import (
	"context"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
)

func pauseCommand(c *cli.Console) *cobra.Command {
	return stateCommand(c, "pause", "Pause the tasks of a connector", (*remote).Pause)
}

func resumeCommand(c *cli.Console) *cobra.Command {
	return stateCommand(c, "resume", "Resume a paused or stopped connector", (*remote).Resume)
}

func stopCommand(c *cli.Console) *cobra.Command {
	return stateCommand(c, "stop", "Stop a connector, so that its offsets can be changed",
		(*remote).Stop)
}

func stateCommand(
	c *cli.Console, verb, short string, request func(*remote, context.Context, string) error,
) *cobra.Command {
	return withRemote(c, &cobra.Command{
		Use:     verb + " CONNECTOR [flags]",
		Short:   short,
		Long:    short + ".\n\nThe command returns once the request is stored; the tasks follow shortly.",
		Example: cli.Examples("odradek connect " + verb + " orders"),
		Args:    cli.Args(1, 1, "the connector"),
	}, func(ctx context.Context, r *remote, args []string) error {
		return r.confirm(args[0], verb+" requested", request(r, ctx, args[0]))
	})
}

func restartCommand(c *cli.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "restart CONNECTOR [flags]",
		Short: "Restart the tasks of a connector",
		Long: "Restart the tasks of a connector from their committed offsets. This clears a halt,\n" +
			"but the task halts again if the danger remains.",
		Example: cli.Examples("odradek connect restart orders --failed",
			"odradek connect restart orders --task 0"),
		Args: cli.Args(1, 1, "the connector"),
	}
	failed := command.Flags().Bool("failed", false, "restart only the failed tasks")
	task := command.Flags().Uint16("task", 0, "restart only task `N`")
	return withRemote(c, command, func(ctx context.Context, r *remote, args []string) (err error) {
		switch {
		case !command.Flags().Changed("task"):
			err = r.Restart(ctx, args[0], *failed)
		case *failed:
			err = cli.Usagef("pass either --task or --failed")
		default:
			err = r.RestartTask(ctx, args[0], int(*task))
		}
		return r.confirm(args[0], "restart requested", err)
	})
}
