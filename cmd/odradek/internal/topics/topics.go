package topics

import (
	"github.com/spf13/cobra"

	"odradek/cmd/internal/cli"
	"odradek/cmd/odradek/internal/connection"
)

// Command returns `odradek topics`.
func Command(c *cli.Console) *cobra.Command {
	command := &cobra.Command{
		Use:   "topics",
		Short: "Create, list, describe, alter and delete topics",
		Example: cli.Examples(
			"odradek topics create orders --partitions 3",
			"odradek topics list",
			"odradek topics describe orders",
		),
	}
	k := connection.Register(c, command)
	return cli.Group(command,
		createCommand(k),
		listCommand(k),
		describeCommand(k),
		alterCommand(k),
		deleteCommand(k),
	)
}
