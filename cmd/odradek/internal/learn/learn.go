package learn

import (
	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
)

// Command returns `odradek learn`.
func Command(c *cli.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "learn [flags]",
		Short: "Serve the playground, or take the course in a terminal",
		Long: `Serve the playground and print its URL. In this web page you direct a simulated cluster of
real brokers: produce, kill a node, cut a link, step one message, rewind and choose differently.
It listens on loopback only, and runs until Ctrl-C or SIGTERM.

The page includes a course on replicated logs. The subcommands present it in a terminal.`,
		Example: cli.Examples(
			"odradek learn          # serve the playground and the course",
			"odradek learn show 1   # begin the course in a terminal",
		),
	}
	cli.Group(command, studyCommands(c)...)
	addServer(c, command)
	return command
}
