package topics

import (
	"github.com/spf13/cobra"

	"odradek/cmd/odradek/internal/cli/cmdline"
	"odradek/cmd/odradek/internal/cli/connection"
	"odradek/cmd/odradek/internal/cli/console"
)

// Command returns `odradek topics`.
func Command(c *console.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "topics",
		Short: "Create, list, describe, alter and delete topics",
		Example: cmdline.Examples(
			"odradek topics create orders --partitions 3",
			"odradek topics list",
			"odradek topics describe orders",
		),
	}
	k := connection.Register(c, command)
	return cmdline.Group(command,
		createCommand(k),
		listCommand(k),
		describeCommand(k),
		alterCommand(k),
		deleteCommand(k),
	)
}
