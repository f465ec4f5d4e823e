package jepsen

import (
	"fmt"

	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
)

// progressInterval is the number of rounds between progress lines when stderr is not a terminal.
const progressInterval = 20

// Command returns `odradek jepsen`.
func Command(c *cli.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "jepsen COMMAND",
		Short: "Inject faults into real brokers and check the clients' history",
		Long: `Inject faults into real broker processes and check the clients' history. The simulator
finds bugs faster; these tests verify the same guarantees on a real kernel and file system.`,
		Example: cli.Examples("odradek jepsen kill --rounds 200", "odradek jepsen failover"),
		PersistentPreRunE: func(command *cobra.Command, _ []string) error {
			if command.Name() == "kill" { // elsewhere, scripts rely on an empty --binary
				return cli.RejectEmpty(command, "binary", "history")
			}
			return cli.RejectEmpty(command, "history", "notes")
		},
	}
	return cli.Group(command, killCommand(c), failoverCommand(c), queueCommand(c),
		streamsCommand(c), connectCommand(c), checkCommand(c), recordCommand(c))
}

// showRound reports progress: after every round on a terminal, and periodically otherwise.
func showRound(c *cli.Console, bar *cli.Progress, round int, line string) {
	bar.Show(func() string { return line })
	if !bar.Enabled() && round%progressInterval == 0 {
		fmt.Fprintln(c.Err, line)
	}
}
